import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { listBlobs } from '../../src/backup/blob-list.ts'
import {
  batches,
  byPartitionKey,
  decodePage,
  deletionOf,
  encodePage,
} from '../../src/backup/page.ts'
import { hex, utf8 } from '../../src/base/bytes.ts'

const anyEntry = fc.record({
  space: fc.constantFrom('a', 'b'),
  isEventual: fc.boolean(),
  partitionKey: fc.string({ unit: 'grapheme', maxLength: 2 }),
  sortKey: fc.string({ unit: 'grapheme' }),
  version: fc.record({ epoch: fc.nat(1), seq: fc.nat(3) }),
  value: fc.uint8Array(),
})

function entry(sortKey: string, seq: number, value = '', partitionKey = 'p') {
  const version = { epoch: 1, seq }
  return { space: 's', isEventual: false, partitionKey, sortKey, version, value: utf8(value) }
}

test('a page has the documented bytes', () => {
  const documented = '00 0000000173 0000000170 000000016b 00000001 000000000002 0000000176'
  expect(hex(encodePage([entry('k', 2, 'v')]))).toBe(documented.replaceAll(' ', ''))
})

test('entries come back from their page, and a page that is cut inside one is refused', async () => {
  await fc.assert(
    fc.property(fc.array(anyEntry, { minLength: 1 }), (entries) => {
      const page = encodePage(entries)
      expect(decodePage(page)).toEqual(entries)
      expect(decodePage(page.subarray(0, -1))).toBeUndefined()
    }),
  )
})

test('any other bytes are a page or are refused', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ max: 3 }), (bytes) => {
      const entries = decodePage(bytes)
      if (entries !== undefined) expect(encodePage(entries)).toEqual(bytes)
    }),
  )
})

test('the last entry of a key counts, and entries follow in the order of their writes', () => {
  const entries = [entry('a', 1), entry('b', 2), entry('x', 1, '', 'q'), entry('a', 3)]
  expect(byPartitionKey(entries)).toEqual([[entries[1], entries[3]], [entries[2]]])
})

test('a deletion has the documented bytes, and removes the earlier entries of its key', () => {
  const deletion = deletionOf(entry('k', 2))
  const documented = '02 0000000173 0000000170 000000016b 00000000 000000000000 00000000'
  expect(hex(encodePage([deletion]))).toBe(documented.replaceAll(' ', ''))
  expect(byPartitionKey(decodePage(encodePage([entry('k', 1), deletion])))).toEqual([])
  expect(byPartitionKey([entry('k', 1), deletion, entry('k', 3)])).toEqual([[entry('k', 3)]])
})

test('batches never part entries that were written together', () => {
  const entries = [1, 2, 2, 2, 3, 4].map((seq, at) => entry(`${at}`, seq))
  const sizes = (countMax: number, bytesMax: number) =>
    Array.from(batches(entries, { countMax, bytesMax }), ({ length }) => length)
  expect(sizes(2, Infinity)).toEqual([1, 3, 2])
  expect(sizes(64, 1)).toEqual([1, 3, 1, 1])
  expect(sizes(64, Infinity)).toEqual([6])
})

test('the chunks of a blob follow in the order of their sort keys', () => {
  const [blob, a, b] = ['0', 'a', 'b'].map((digit) => digit.repeat(64))
  const described = (key: string, value: object) => entry(key, 1, JSON.stringify(value), blob)
  const entries = [
    described('0001', { chunks: [[b, 3]] }),
    described('references', { references: ['c'.repeat(32)] }),
    described('0000', { chunks: [[a, 5]] }),
  ]
  const chunks = [
    { digest: a, start: 0, sizeBytes: 5 },
    { digest: b, start: 5, sizeBytes: 3 },
  ]
  expect(listBlobs(entries)).toEqual([
    { digest: blob, sizeBytes: 8, chunks, references: ['c'.repeat(32)] },
  ])
  expect(listBlobs([described('0000', { chunks: [['../../etc/passwd', 1]] })])).toBeUndefined()
})
