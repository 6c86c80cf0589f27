import { expect, test } from 'vitest'
import { derivedFromEntries, entryAt, ParsedEntries } from '../../src/base/parsed-entries.ts'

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

test('derives a value again only when an entry under its prefix has changed', () => {
  const parsed: string[] = []
  const keysOf = derivedFromEntries(
    'b/',
    ({ value }) => parsed.push(value),
    (rows) => rows.map(({ key }) => key),
  )
  const first = keysOf([entry('a', 1), entry('b', 2), entry('b/1', 3), entry('b0', 4)])
  expect(first).toEqual(['b/1'])
  expect(keysOf([entry('b/1', 3), entry('c', 5)])).toBe(first)
  expect(keysOf([entry('b/1', 3), entry('b/é', 6)])).toEqual(['b/1', 'b/é'])
  expect(keysOf([entry('c', 5)])).toEqual([])
  expect(parsed).toEqual(['b/13', 'b/é6'])
})

test('finds an entry by its whole key', () => {
  const entries = [entry('a', 1), entry('ab', 2), entry('c', 3)]
  const revisions = ['a', 'ab', 'b', 'c', 'd'].map((key) => entryAt(entries, key)?.revision)
  expect(revisions).toEqual([1, 2, undefined, 3, undefined])
})
