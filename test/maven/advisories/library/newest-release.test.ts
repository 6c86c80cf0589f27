import { expect, test } from 'vitest'
import { newestRelease } from '../../../../src/maven/advisories/library/newest-release.ts'

test.each([
  ['16.0.1 33.4.8-android 33.4.8-jre', '33.4.8-jre'],
  ['2.9 2.25.1 3.0.0-alpha1 3.0.0-beta3', '2.25.1'],
  ['6.2.9 7.0.0-M7 7.0.0-RC1 7.0.0-SNAPSHOT', '6.2.9'],
  ['6.6.0.Final 7.0.0.CR1 7.0.0.Beta2 7.0b4', '6.6.0.Final'],
  ['9.4.57.v20241219 9.4.9.v20180320', '9.4.57.v20241219'],
  ['1.0 2.0-release 2.1-b3f9c1d', '2.1-b3f9c1d'],
  ['2.20.0 20030203.000550', '2.20.0'],
  ['20090211 20250517', '20250517'],
  ['1.0-beta1 1.0-beta2', '1.0-beta2'],
])('of %s, the newest release is %s', (versions, newest) => {
  expect(newestRelease(versions.split(' '))).toBe(newest)
})
