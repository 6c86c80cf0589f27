import { expect, test } from 'vitest'
import { bucketFaults, streamFaults } from './service-verdict.ts'

const SENT = new Map([
  ['a', 0],
  ['b', undefined],
  ['c', 2],
])

const faultsOf = (values: string) =>
  streamFaults(
    SENT,
    [...values].map((value, offset) => ({ offset, value })),
  )

test('a confirmed message is at its offset, and one without an answer may be missing', () => {
  expect(faultsOf('abc')).toEqual([])
  expect(streamFaults(new Map([['b', undefined]]), [])).toEqual([])
  expect(faultsOf('ab')).toEqual(['message c was confirmed at 2, and is at no offset'])
  expect(faultsOf('ac')).toEqual(['message c was confirmed at 2, and is at 1'])
  expect(faultsOf('abcb')).toEqual(['message b is there twice'])
  expect(faultsOf('abcx')).toEqual(['3 has a message that nobody sent'])
})

test('an object is what was confirmed last, or what was sent without an answer', () => {
  const possible = new Map([['key', new Set(['old', 'unanswered'])]])
  const holding = (digest: string) => new Map([['key', digest]])
  expect(bucketFaults(possible, holding('unanswered'), ['key'])).toEqual([])
  expect(bucketFaults(possible, new Map(), [])).toEqual(['key is lost'])
  expect(bucketFaults(possible, holding('other'), ['key'])).toEqual([
    'key is not what was confirmed last',
  ])
  expect(bucketFaults(possible, holding('old'), ['stray'])).toEqual([
    'stray is only listed',
    'key is not listed',
  ])
})
