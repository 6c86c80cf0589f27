import { expect, it } from 'vitest'
import { parseVersionRange } from '../../../src/maven/model/version-range.ts'

const VERSIONS = ['main', '1.0', '1.2', '1.2.7', '1.3', '2.0-SNAPSHOT', '2.0']

// What `GenericVersionScheme` of maven-resolver 2 says.
it.each([
  ['[1.0,2.0)', ['1.0', '1.2', '1.2.7', '1.3', '2.0-SNAPSHOT']],
  ['(1.0,1.3]', ['1.2', '1.2.7', '1.3']],
  ['[1.3,)', ['1.3', '2.0-SNAPSHOT', '2.0']],
  ['(,1.0]', ['main', '1.0']],
  ['[ 1 ]', ['1.0']],
  ['[1.2.*]', ['1.2', '1.2.7']],
  ['(,1.0], [1.3,2.0)', ['main', '1.0', '1.3', '2.0-SNAPSHOT']],
  ['(,)', VERSIONS],
])('%s has %j', (range, versions) => {
  expect(VERSIONS.filter(parseVersionRange(range) ?? (() => false))).toEqual(versions)
})

it.each(['', '1.0', '(1.0)', '[]', '[2.0,1.0]', '[1,2', '[1,2,3]', '[1,2]x', '[1,2],,[3,4]'])(
  '"%s" is no range',
  (text) => {
    expect(parseVersionRange(text)).toBeUndefined()
  },
)
