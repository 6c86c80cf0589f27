import { expect, test } from 'vitest'
import { visibleRows } from '../../src/console/developer/tree/tree-rows.ts'

const entryOf = (line) => ({
  depth: line.search(/\w/),
  groupId: 'g',
  artifactId: line.trim(),
  version: '1',
})
const ENTRIES = ['a', ' b', '  c', ' d', '  e', 'f', ' b'].map(entryOf)
const namesOf = (rows) => rows.map(({ entry }) => entry.artifactId).join('')

test.each([
  ['', undefined, [], 'abcdefb'],
  ['', undefined, [[1, false]], 'abdefb'],
  ['', false, [[0, true]], 'abdf'],
  [' G:B ', undefined, [], 'abfb'],
  ['b', undefined, [[1, true]], 'abcfb'],
  ['e:1', true, [], 'ade'],
  ['z', true, [], ''],
])('the filter %j with the folds %s and %j shows %j', (filter, all, single, expected) => {
  expect(namesOf(visibleRows(ENTRIES, filter, { all, single: new Map(single) }))).toBe(expected)
})

test('a large tree opens only the paths to its marks', () => {
  const entries = [
    ...ENTRIES.with(4, { ...ENTRIES[4], gap: 'missing' }),
    ...Array(30).fill(entryOf(' x')),
  ]
  expect(namesOf(visibleRows(entries, '', { single: new Map() }))).toBe('abdef')
})
