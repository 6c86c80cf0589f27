import { expect, test } from 'vitest'
import { ProducerTable } from '../../../src/messaging/records/index.ts'

const batch = (baseSequence, { id = 7, epoch = 0, baseOffset = 0 } = {}) => ({
  producerId: id,
  producerEpoch: epoch,
  baseSequence,
  baseOffset,
  lastOffset: baseOffset + 1,
})

function tableOf(...batches) {
  const table = new ProducerTable()
  for (const each of batches) table.record(each)
  return ProducerTable.decode(table.encode())
}

test('answers a repetition of any of the last five batches with its first offset', () => {
  const sequences = [0, 2, 4, 6, 8, 10]
  const table = tableOf(...sequences.map((first) => batch(first, { baseOffset: 100 + first })))
  for (const first of sequences.slice(1)) {
    expect(table.check(batch(first))).toEqual({ kind: 'duplicate', baseOffset: 100 + first })
  }
  expect([0, 12, 13].map((first) => table.check(batch(first)).kind)).toEqual([
    'out-of-order',
    'new',
    'out-of-order',
  ])
})

test('an unknown producer may begin anywhere, and a raised epoch begins at 0', () => {
  const table = tableOf(batch(0, { epoch: 1 }))
  expect(table.check(batch(55, { id: 8 })).kind).toBe('new')
  expect(table.check(batch(0, { epoch: 2 })).kind).toBe('new')
  expect(table.check(batch(2, { epoch: 2 })).kind).toBe('out-of-order')
  expect(table.check(batch(2, { epoch: 0 })).kind).toBe('stale-epoch')
})

test('sequences wrap around', () => {
  expect(tableOf(batch(2 ** 31 - 1)).check(batch(1)).kind).toBe('new')
})

test('forgets the producers that have been silent longest, and fits into a value of the map', () => {
  const table = new ProducerTable()
  for (let id = 0; id < 3000; id++) {
    for (let first = 0; first < 10; first += 2) table.record(batch(first, { id }))
  }
  expect(table.check(batch(8, { id: 0 })).kind).toBe('new')
  expect(table.check(batch(8, { id: 2999 })).kind).toBe('duplicate')
  expect(table.encode().length).toBeLessThan(256 * 1024)
})
