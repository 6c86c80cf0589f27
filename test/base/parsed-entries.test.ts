import { expect, test } from 'vitest'
import { ParsedEntries } from '../../src/base/parsed-entries.ts'

const entry = (key: string, revision: number) => ({ key, revision, value: `${key}${revision}` })

test('parses only the entries that have changed', () => {
  const parsed: string[] = []
  const entries = new ParsedEntries(({ value }) => parsed.push(value) && { value })
  const first = entries.of([entry('a', 1), entry('b', 2), entry('c', 3)])
  expect(entries.of([entry('a', 1), entry('b', 2), entry('c', 3)])).toBe(first)
  const second = entries.of([entry('a', 1), entry('c', 4), entry('d', 5)])
  expect(parsed).toEqual(['a1', 'b2', 'c3', 'c4', 'd5'])
  expect(second.map(({ value }) => value.value)).toEqual(['a1', 'c4', 'd5'])
  expect(second[0]).toBe(first[0])
})

test('leaves out an entry that cannot be parsed', () => {
  const entries = new ParsedEntries(({ key }) => (key === 'newer' ? undefined : key))
  expect(entries.of([entry('a', 1), entry('newer', 2)]).map(({ key }) => key)).toEqual(['a'])
})
