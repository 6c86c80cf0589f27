import { expect, test } from 'vitest'
import { nearbyVersions } from '../../../src/maven/diagnosis/nearby-versions.ts'

const VERSIONS = ['1.2.0', '1.8.0', '1.9.0', '1.11.0', '2.0.0', '2.1.1']

test.each([
  ['1.10.0', ['2.0.0', '1.11.0', '1.9.0', '1.8.0']],
  ['11.2.0', ['2.1.1', '2.0.0', '1.2.0']],
  ['0', ['1.8.0', '1.2.0']],
])('offers the neighbours and the closest spelling of %s', (missing, expected) => {
  expect(nearbyVersions(missing, VERSIONS)).toEqual(expected)
})
