import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compareBytes, hex, keyAfter, utf8 } from '../../../src/base/bytes.ts'
import type { PartitionId } from '../../../src/base/ids.ts'
import {
  entryKey,
  entryName,
  entryPrefix,
  prefixEnd,
  recordKey,
  recordPrefix,
  sortKeyOf,
} from '../../../src/cluster/map/key.ts'

const partition = 5 as PartitionId
/**
 * Few characters, so that parts of different keys often look alike; among them what lengths are
 * written with.
 */
const part = fc.string({ unit: fc.constantFrom('a', '/', '0', '1', '\0', 'é', '\u{1f600}') })
const space = fc.constantFrom('a', 'a-a', 'aa', '1')
const place = fc.tuple(space, part, part)

function keyOf([spaceName, partitionKey, sortKey]: [string, string, string]): Uint8Array {
  return entryKey(entryPrefix(partition, spaceName, partitionKey), sortKey)
}

test('different entries have different keys and names', async () => {
  await fc.assert(
    fc.property(place, place, (a, b) => {
      const isSame = a.every((value, index) => value === b[index])
      expect(hex(keyOf(a)) === hex(keyOf(b))).toBe(isSame)
      expect(entryName(...a) === entryName(...b)).toBe(isSame)
    }),
    { numRuns: 2_000 },
  )
})

test('an entry lies within the prefix of its own partition key only', async () => {
  await fc.assert(
    fc.property(place, place, (a, b) => {
      const prefix = entryPrefix(partition, a[0], a[1])
      const key = keyOf(b)
      const isWithin = compareBytes(key, prefix) >= 0 && compareBytes(key, prefixEnd(prefix)) < 0
      expect(isWithin).toBe(a[0] === b[0] && a[1] === b[1])
      if (isWithin) expect(sortKeyOf(prefix, key)).toBe(b[2])
    }),
    { numRuns: 2_000 },
  )
})

test('entries of a partition key lie in the order of the UTF-8 bytes of their sort keys', async () => {
  await fc.assert(
    fc.property(part, part, (a, b) => {
      const prefix = entryPrefix(partition, 'space', 'key')
      const order = compareBytes(entryKey(prefix, a), entryKey(prefix, b))
      expect(Math.sign(order)).toBe(Math.sign(compareBytes(utf8(a), utf8(b))))
    }),
  )
})

test('a record takes the place of the one that the partition does not keep any more', async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 2 ** 48 - 200 }), fc.integer({ min: 1, max: 127 }), (seq, later) => {
      const key = recordKey(partition, seq, 128)
      expect(recordKey(partition, seq + 128, 128)).toEqual(key)
      expect(recordKey(partition, seq + later, 128)).not.toEqual(key)
      expect(compareBytes(key, recordPrefix(partition))).toBeGreaterThan(0)
      expect(compareBytes(key, prefixEnd(recordPrefix(partition)))).toBeLessThan(0)
    }),
  )
})

test('prefixEnd is the least key after all that begin with the prefix', () => {
  expect(hex(prefixEnd(Uint8Array.of(1, 2)))).toBe('0103')
  expect(hex(prefixEnd(Uint8Array.of(1, 0xff, 0xff)))).toBe('02')
  expect(() => prefixEnd(Uint8Array.of(0xff))).toThrow('no upper bound')
  expect(hex(keyAfter(Uint8Array.of(1, 2)))).toBe('010200')
})
