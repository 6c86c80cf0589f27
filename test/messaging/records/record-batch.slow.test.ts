import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { concat, utf8 } from '../../../src/base/bytes.ts'
import { FIELD_OFFSET, headerView } from '../../../src/messaging/records/batch-header.ts'
import { COMPRESSIONS, UNPACKED_BYTES_MAX } from '../../../src/messaging/records/compression.ts'
import {
  batchHeader,
  decodeRecords,
  encodeBatch,
  filterBatch,
  setBaseOffset,
  splitBatches,
  validateBatch,
} from '../../../src/messaging/records/index.ts'
import { checksumOf } from '../../../src/messaging/records/record-batch.ts'
import { rounds } from '../../support/fixture/seed.ts'

const field = fc.option(
  fc.oneof(
    fc.uint8Array({ maxLength: 200 }),
    fc.nat(300).map((count) => utf8('again and '.repeat(count))),
  ),
)
const records = fc.array(
  fc.record({
    key: field,
    value: field,
    headers: fc.array(fc.record({ key: fc.string({ unit: 'grapheme' }), value: field }), {
      maxLength: 2,
    }),
    timestampMs: fc.integer({ min: -1, max: 2 ** 42 }),
  }),
  { minLength: 1, maxLength: 6 },
)
const compressions = fc.constantFrom(...COMPRESSIONS)

const record = (value) => ({ key: null, value, headers: [], timestampMs: 1 })
const hexOf = (bytes) => bytes && Buffer.from(bytes).toString('hex')
const plain = ({ key, value, headers, timestampMs, offset }) => ({
  fields: [key, value, ...headers.map((header) => header.value)].map(hexOf),
  names: headers.map((header) => header.key),
  timestampMs,
  offset,
})

function withChecksum(batch) {
  headerView(batch).setUint32(FIELD_OFFSET.crc, checksumOf(batch))
  return batch
}

test('a batch is valid and gives its records back, in every compression', async () => {
  await fc.assert(
    fc.property(records, compressions, fc.nat(), (given, compression, base) => {
      const batch = encodeBatch(given, { compression })
      expect(validateBatch(batch)).toMatchObject({ ok: true, value: { compression } })
      setBaseOffset(batch, base * 1000)
      expect(decodeRecords(batch).map(plain)).toEqual(
        given.map((each, index) => plain({ ...each, offset: base * 1000 + index })),
      )
    }),
    { numRuns: rounds(50, 600) },
  )
})

test('filtering keeps the offsets, the producer and a right checksum', async () => {
  await fc.assert(
    fc.property(records, compressions, fc.nat(63), (given, compression, mask) => {
      const producer = { id: 2 ** 52, epoch: 3, sequence: 9 }
      const batch = encodeBatch(given, { compression, producer })
      const keep = ({ offset }) => (mask & (1 << offset)) !== 0
      const filtered = filterBatch(batch, keep)
      expect(decodeRecords(filtered).map(plain)).toEqual(
        decodeRecords(batch).filter(keep).map(plain),
      )
      expect(batchHeader(filtered)).toMatchObject({
        lastOffset: given.length - 1,
        producerId: 2 ** 52,
        sizeBytes: filtered.length,
      })
      expect(headerView(filtered).getUint32(FIELD_OFFSET.crc)).toBe(checksumOf(filtered))
    }),
    { numRuns: rounds(30, 300) },
  )
})

test('a damaged batch with a right checksum is refused, or can be read', async () => {
  const changes = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 1, maxLength: 4 })
  await fc.assert(
    fc.property(records, compressions, changes, (given, compression, changed) => {
      const batch = encodeBatch(given, { compression })
      for (const [at, byte] of changed) batch[at % batch.length] = byte
      const checked = validateBatch(withChecksum(batch))
      if (checked.ok) expect(decodeRecords(batch)).toHaveLength(checked.value.recordCount)
      else expect(checked.error.message).not.toBe('')
    }),
    { numRuns: rounds(300, 15_000) },
  )
})

test.each(COMPRESSIONS.slice(1))('refuses a small %s batch that unpacks to too much', (name) => {
  const batch = encodeBatch([record(new Uint8Array(UNPACKED_BYTES_MAX))], { compression: name })
  expect(batch.length).toBeLessThan(2 ** 20)
  expect(validateBatch(batch).error).toMatchObject({ kind: 'too-large' })
})

test('unpacks no more batches when those of one request have used up its budget', () => {
  const batch = encodeBatch([record(new Uint8Array(1_000))], { compression: 'zstd' })
  const budget = { unpackedBytes: 1_500 }
  const kinds = [1, 2, 3].map(() => validateBatch(batch, { budget }).error?.kind)
  expect(kinds).toEqual([undefined, undefined, 'too-large'])
})

test('says why a batch is refused', () => {
  const batch = () => encodeBatch([record(utf8('a'))])
  const changed = (at, byte) => batch().fill(byte, at, at + 1)
  const kindOf = (bytes, options) => validateBatch(bytes, options).error?.kind
  expect(kindOf(changed(65, 9))).toBe('corrupt')
  expect(kindOf(changed(FIELD_OFFSET.magic, 1))).toBe('invalid')
  expect(kindOf(withChecksum(changed(FIELD_OFFSET.attributes + 1, 16)))).toBe('transactional')
  expect(kindOf(concat([batch(), batch()]))).toBe('invalid')
  expect(kindOf(batch(), { requireKeys: true })).toBe('invalid')
  expect(kindOf(batch(), { bytesMax: 60 })).toBe('too-large')
  expect(kindOf(new Uint8Array())).toBe('invalid')
})

test('fills in the latest timestamp when the client has left it out', () => {
  const batch = encodeBatch([record(null), { ...record(null), timestampMs: 77 }])
  withChecksum(batch.fill(0xff, FIELD_OFFSET.maxTimestamp, FIELD_OFFSET.producerId))
  expect(validateBatch(batch).value.maxTimestampMs).toBe(77)
  expect(validateBatch(batch).ok).toBe(true)
})

test('splits batches, and leaves out one that is cut off', () => {
  const batches = [1, 2, 3].map((size) => encodeBatch([record(new Uint8Array(size))]))
  expect(splitBatches(concat(batches).subarray(0, -1))).toEqual(batches.slice(0, 2))
})
