/**
 * The keys in the engine. The first byte is the kind, the next two are the partition, so that a
 * partition's entries and records are two ranges that can be scanned, moved and deleted whole.
 *
 *     entry   01 partition sized(space) sized(partitionKey) sortKey    → entry.ts
 *             02                                                       → record-upgrade.ts
 *             03 and 04                                                → promise.ts
 *     record  05 partition slot                                        → record.ts
 *
 * Every part but the last has a known size or carries it, so no two keys encode alike; the sort key
 * is last and bare, so that entries lie in the order of its UTF-8 bytes.
 */
import { assert } from '../../base/assert.ts'
import { BinaryReader, encodeBinary, encodeTransient } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
import type { PartitionId } from '../../base/ids.ts'

/** The first byte of an entry's key. */
export const ENTRY = 0x01
/** The first byte of a record's key. */
export const RECORD = 0x05

/** The kind and the partition. */
const KEY_HEAD_BYTES = 3

/** What the keys of all entries of one partition key begin with. */
export function entryPrefix(
  partition: PartitionId,
  space: string,
  partitionKey: string,
): Uint8Array {
  return encodeBinary((writer) =>
    writer.uint8(ENTRY).uint16(partition).sizedText(space).sizedText(partitionKey),
  )
}

/** What the keys of all entries of a space in one partition begin with. */
export function spacePrefix(partition: PartitionId, space: string): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ENTRY).uint16(partition).sizedText(space))
}

/** What the keys of all entries of a partition begin with. */
export function partitionPrefix(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ENTRY).uint16(partition))
}

/** Engine keys from `start` up to and without `end`. */
export type KeyRange = { readonly start: Uint8Array; readonly end: Uint8Array }

/** The keys of all entries of a partition. */
export function partitionRange(partition: PartitionId): KeyRange {
  const start = partitionPrefix(partition)
  return { start, end: prefixEnd(start) }
}

/** Whether the key is that of an entry or a record of the partition. */
export function isKeyOf(partition: PartitionId, key: Uint8Array): boolean {
  const [kind, high, low] = key
  return (kind === ENTRY || kind === RECORD) && high === partition >> 8 && low === (partition & 255)
}

/** The engine key of an entry, `prefix` being its `entryPrefix`. In `transientBytes`. */
export function entryKey(prefix: Uint8Array, sortKey: string): Uint8Array {
  return encodeTransient((writer) => writer.bytes(prefix).text(sortKey))
}

/** The sort key within an engine key that begins with the `entryPrefix` `prefix`. */
export function sortKeyOf(prefix: Uint8Array, key: Uint8Array): string {
  return text(key.subarray(prefix.length))
}

/** An entry's engine key without its kind and partition. */
export function keySuffix(key: Uint8Array): Uint8Array {
  return key.subarray(KEY_HEAD_BYTES)
}

/** The inverse of `keySuffix`. */
export function keyInPartition(partition: PartitionId, suffix: Uint8Array): Uint8Array {
  return concat([partitionPrefix(partition), suffix])
}

/** The parts of an entry's engine key. */
export function parseEntryKey(key: Uint8Array): {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
} {
  const reader = new BinaryReader(keySuffix(key))
  const space = reader.sizedText()
  const partitionKey = reader.sizedText()
  return { space, partitionKey, sortKey: text(reader.rest()) }
}

/** The same; undefined for the key of a record, and for a key that is damaged. */
export function tryParseEntryKey(key: Uint8Array): ReturnType<typeof parseEntryKey> | undefined {
  try {
    return key[0] === ENTRY ? parseEntryKey(key) : undefined
  } catch {
    return undefined
  }
}

/**
 * A unique name of an entry, for tables in memory. Space names have no slash and the length ends at
 * the next one, so the parts cannot run into each other.
 */
export function entryName(space: string, partitionKey: string, sortKey: string): string {
  return `${space}/${partitionKey.length}/${partitionKey}${sortKey}`
}

/**
 * The engine key of the record of a write. A partition keeps the latest `retained` records: each
 * overwrites the one that is `retained` writes older. In `transientBytes`.
 */
export function recordKey(partition: PartitionId, seq: number, retained: number): Uint8Array {
  return encodeTransient((writer) =>
    writer
      .uint8(RECORD)
      .uint16(partition)
      .uint16(seq % retained),
  )
}

/** What the keys of all records of a partition begin with. */
export function recordPrefix(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(RECORD).uint16(partition))
}

/** The least key greater than all that begin with `prefix`. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff)
  assert(last !== -1, 'a key prefix of only 0xff bytes has no upper bound')
  const end = prefix.slice(0, last + 1)
  end[last] = (end[last] as number) + 1
  return end
}

/** The least key greater than `key`. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concat([key, Uint8Array.of(0)])
}
