/**
 * Layout of the engine keys. The first byte is the kind and the next two are the partition, so a
 * partition's entries and its records each form one range that can be scanned, moved and deleted.
 *
 *     entry   01 partition sized(space) sized(partitionKey) sortKey    → entry.ts
 *             02                                                       → record-upgrade.ts
 *             03 and 04                                                → promise.ts
 *     record  05 partition slot                                        → record.ts
 *
 * Every part except the last has a fixed size or a length prefix, so the encoding is unambiguous.
 * The sort key comes last and has no length prefix, so entries are ordered by its UTF-8 bytes.
 */
import { assert } from '../../base/assert.ts'
import { BinaryReader, encodeBinary, encodeTransient } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
import type { PartitionId } from '../../base/ids.ts'

/** The first byte of an entry's key. */
export const ENTRY = 0x01
/** The first byte of a record's key. */
export const RECORD = 0x05

/** Length of the kind and the partition at the start of a key. */
const KEY_HEAD_BYTES = 3

/** Returns the key prefix of all entries of a partition key. */
export function entryPrefix(
  partition: PartitionId,
  space: string,
  partitionKey: string,
): Uint8Array {
  return encodeBinary((writer) =>
    writer.uint8(ENTRY).uint16(partition).sizedText(space).sizedText(partitionKey),
  )
}

/** Returns the key prefix of all entries of a space in one partition. */
export function spacePrefix(partition: PartitionId, space: string): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ENTRY).uint16(partition).sizedText(space))
}

/** Returns the key prefix of all entries of a partition. */
export function partitionPrefix(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(ENTRY).uint16(partition))
}

/** A range of engine keys, from `start` (inclusive) to `end` (exclusive). */
export type KeyRange = { readonly start: Uint8Array; readonly end: Uint8Array }

/** Returns the key range of all entries of a partition. */
export function partitionRange(partition: PartitionId): KeyRange {
  const start = partitionPrefix(partition)
  return { start, end: prefixEnd(start) }
}

/** Reports whether the key belongs to an entry or a record of the partition. */
export function isKeyOf(partition: PartitionId, key: Uint8Array): boolean {
  const [kind, partitionHighByte, partitionLowByte] = key
  if (kind !== ENTRY && kind !== RECORD) return false
  return partitionHighByte === partition >> 8 && partitionLowByte === (partition & 0xff)
}

/** Returns an entry's engine key, for short-lived use. `prefix` is its `entryPrefix`. */
export function entryKey(prefix: Uint8Array, sortKey: string): Uint8Array {
  return encodeTransient((writer) => writer.bytes(prefix).text(sortKey))
}

/** Extracts the sort key from an engine key. `prefix` is the key's `entryPrefix`. */
export function sortKeyOf(prefix: Uint8Array, key: Uint8Array): string {
  return text(key.subarray(prefix.length))
}

/** Returns an entry's engine key without its kind and partition. */
export function keySuffix(key: Uint8Array): Uint8Array {
  return key.subarray(KEY_HEAD_BYTES)
}

/** Rebuilds an entry's engine key from its `keySuffix`. */
export function keyInPartition(partition: PartitionId, suffix: Uint8Array): Uint8Array {
  return concat([partitionPrefix(partition), suffix])
}

/** Splits an entry's engine key into its parts. */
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

/** Like `parseEntryKey`, but returns undefined for a record key or a damaged key. */
export function tryParseEntryKey(key: Uint8Array): ReturnType<typeof parseEntryKey> | undefined {
  try {
    return key[0] === ENTRY ? parseEntryKey(key) : undefined
  } catch {
    return undefined
  }
}

/**
 * Returns a unique string for an entry, for use as a key of in-memory maps. It is unambiguous,
 * because space names contain no slash and the partition key's length is included.
 */
export function entryName(space: string, partitionKey: string, sortKey: string): string {
  return `${space}/${partitionKey.length}/${partitionKey}${sortKey}`
}

/**
 * Returns the engine key of a write's record, for short-lived use. A partition keeps its latest
 * `retained` records: each record overwrites the record that is `retained` writes older.
 */
export function recordKey(partition: PartitionId, seq: number, retained: number): Uint8Array {
  return encodeTransient((writer) =>
    writer
      .uint8(RECORD)
      .uint16(partition)
      .uint16(seq % retained),
  )
}

/** Returns the engine keys of the retained records after `afterSeq` and up to `lastSeq`. */
export function recordKeys(
  partition: PartitionId,
  afterSeq: number,
  lastSeq: number,
  retained: number,
): Uint8Array[] {
  const length = Math.min(lastSeq - afterSeq, retained)
  return Array.from({ length }, (_, age) => recordKey(partition, lastSeq - age, retained))
}

/** Returns the key prefix of all records of a partition. */
export function recordPrefix(partition: PartitionId): Uint8Array {
  return encodeBinary((writer) => writer.uint8(RECORD).uint16(partition))
}

/** Returns the smallest key that is greater than all keys with this prefix. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte !== 0xff)
  assert(last !== -1, 'a key prefix of only 0xff bytes has no upper bound')
  const end = prefix.slice(0, last + 1)
  end[last] = (end[last] as number) + 1
  return end
}
