import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { hex, utf8 } from '../../../src/base/bytes.ts'
import type { RequestId } from '../../../src/base/ids.ts'
import { decodeEntry, encodeEntry } from '../../../src/cluster/map/entry.ts'
import { decodeRecord, encodeRecord } from '../../../src/cluster/map/replica/record.ts'

test('an entry comes back as it was written', async () => {
  const version = fc.record({ epoch: fc.nat(), seq: fc.nat({ max: 2 ** 48 - 1 }) })
  await fc.assert(
    fc.property(version, fc.option(fc.uint8Array(), { nil: undefined }), (at, value) => {
      expect(decodeEntry(encodeEntry({ version: at, value }))).toEqual({ version: at, value })
    }),
  )
})

test('a record comes back as it was written', async () => {
  const version = { epoch: 7, seq: 2 ** 40 }
  const name = fc.string({ unit: 'grapheme' })
  await fc.assert(
    fc.property(name, name, name, fc.array(name), (id, space, partitionKey, sortKeys) => {
      const record = { version, requestId: id as RequestId, space, partitionKey, sortKeys }
      expect(decodeRecord(encodeRecord(record))).toEqual(record)
    }),
  )
})

test('the bytes of entries are those of format 1, of records those of format 2', () => {
  const version = { epoch: 2, seq: 3 }
  expect(hex(encodeEntry({ version, value: utf8('hi') }))).toBe('0101000000020000000000036869')
  expect(hex(encodeEntry({ version, value: undefined }))).toBe('010000000002000000000003')
  const names = { requestId: 'r' as RequestId, space: 's', partitionKey: 'p', sortKeys: ['k'] }
  expect(hex(encodeRecord({ version, ...names }))).toBe(
    '0200000002000000000003' + '0000000172000000017300000001700001000000016b',
  )
})

test('what a newer Aether wrote is refused', () => {
  const newer = { code: 'data-format-newer' }
  expect(() => decodeEntry(Uint8Array.of(2, 1))).toThrow(expect.objectContaining(newer))
  expect(() => decodeRecord(Uint8Array.of(3))).toThrow(expect.objectContaining(newer))
})
