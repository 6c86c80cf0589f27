import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { rangeOf } from '../../../src/maven/dependencies/needs.ts'
import { VersionChoice } from '../../../src/maven/dependencies/version-choice.ts'
import { isSnapshot, sortVersions } from '../../../src/maven/model/version.ts'

const number = fc.integer({ min: 0, max: 3 })
const version = fc
  .tuple(
    fc.array(number, { minLength: 1, maxLength: 3 }),
    fc.constantFrom('', '', '-SNAPSHOT', '-rc1', '.Final', '-jre', '-1', '-sp1'),
  )
  .map(([numbers, ending]) => numbers.join('.') + ending)
const end = fc.oneof(fc.constant(''), version)
const interval = fc.oneof(
  fc
    .tuple(fc.constantFrom('[', '('), end, end, fc.constantFrom(']', ')'))
    .map(([opening, low, high, closing]) => `${opening}${low},${high}${closing}`),
  version.map((it) => `[${it}]`),
  number.map((it) => `[${it}.*]`),
)
const wanted = fc.oneof(
  fc.array(interval, { minLength: 1, maxLength: 3 }).map((all) => all.join(',')),
  number.map((it) => `${it}.+`),
  fc.constant('LATEST'),
  version,
)

test('chooses the highest version and the highest release of all that are within', async () => {
  await fc.assert(
    fc.property(fc.array(version, { maxLength: 40, size: 'max' }), wanted, (versions, text) => {
      const within = sortVersions(versions).filter(rangeOf(text) ?? ((it) => it === text))
      const highest = [within.at(-1), within.findLast((it) => !isSnapshot(it))]
      const expected = [...new Set(highest)].filter(Boolean)
      expect(new VersionChoice(versions).chosenFor(text)).toEqual(expected)
    }),
    { numRuns: 2_000 },
  )
})
