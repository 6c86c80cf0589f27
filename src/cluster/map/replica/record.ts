import { BinaryReader, encodeTransient } from '../../../base/binary.ts'
import type { PartitionId, RequestId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { isSameVersion, readVersion, writeVersion } from '../../../base/write-version.ts'
import { assertFormat } from '../entry.ts'
import { entryKey, entryPrefix, keyInPartition, recordKey } from '../key.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * One write of a partition. A record names the entries that the write put or deleted; values and
 * tombstones are in the entries, so no value is stored twice. Both are one engine commit.
 *
 * A partition keeps its latest records under as many keys: a new record takes the key of the one
 * that leaves the window. The request id is in no index: opening a partition reads the window
 * anyway, and keeps a digest of each id in memory. Seq goes on across epochs, so a gap shows
 * without knowing where epochs began.
 */
export type WriteRecord = {
  readonly version: Version
  readonly requestId: RequestId
  readonly space: string
  readonly partitionKey: string
  readonly sortKeys: readonly string[]
  /** Present in a purge, which writes nothing else. */
  readonly purged?: readonly Purged[]
}

/** A tombstone that a purge removes, by the `keySuffix` of its key. */
export type Purged = { readonly suffix: Uint8Array; readonly version: Version }

/**
 * Layout: format, version, sized request id, sized space, sized partition key, count in 2 bytes,
 * sized sort keys. A purge goes on with sized suffixes and their versions; older programs ignore
 * that.
 */
export function encodeRecord(record: WriteRecord): Uint8Array {
  const { version, requestId, space, partitionKey, sortKeys } = record
  return encodeTransient((writer) => {
    writeVersion(writer.uint8(RECORD_FORMAT), version)
    writer.sizedText(requestId).sizedText(space).sizedText(partitionKey)
    writer.uint16(sortKeys.length)
    for (const sortKey of sortKeys) writer.sizedText(sortKey)
    for (const tombstone of record.purged ?? []) {
      writeVersion(writer.sizedBytes(tombstone.suffix), tombstone.version)
    }
  })
}

/** Throws `data-format-newer` when a newer Aether wrote it. */
export function decodeRecord(bytes: Uint8Array): WriteRecord {
  const reader = new BinaryReader(bytes)
  const version = readHead(reader)
  const requestId = reader.sizedText() as RequestId
  const space = reader.sizedText()
  const partitionKey = reader.sizedText()
  const sortKeys = Array.from({ length: reader.uint16() }, () => reader.sizedText())
  const record = { version, requestId, space, partitionKey, sortKeys }
  if (reader.isAtEnd) return record
  const purged: Purged[] = []
  while (!reader.isAtEnd) purged.push({ suffix: reader.sizedBytes(), version: readVersion(reader) })
  return { ...record, purged }
}

/** The engine keys of the entries that a record names. */
export function keysOf(partition: PartitionId, record: Uint8Array): readonly Uint8Array[] {
  const { space, partitionKey, sortKeys, purged } = decodeRecord(record)
  if (purged !== undefined) return purged.map(({ suffix }) => keyInPartition(partition, suffix))
  const prefix = entryPrefix(partition, space, partitionKey)
  return sortKeys.map((sortKey) => entryKey(prefix, sortKey))
}

/** The engine keys that these writes name; undefined when a record is gone or damaged. */
export function keysWrittenBy(
  view: View,
  partition: PartitionId,
  versions: readonly Version[],
  retained: number,
): Uint8Array[] | undefined {
  const keys: Uint8Array[] = []
  for (const version of versions) {
    const record = findRecord((key) => readOrEmpty(view, key), partition, version, retained)
    if (record === undefined) return undefined
    keys.push(...keysOf(partition, record))
  }
  return keys
}

/** Returns the records of these writes; undefined when a record is gone or damaged. */
export function readRecords(
  view: View,
  partition: PartitionId,
  versions: readonly Version[],
  retained: number,
): WriteRecord[] | undefined {
  const found = versions.map((version) =>
    findRecord((key) => readOrEmpty(view, key), partition, version, retained),
  )
  return found.every((record) => record !== undefined) ? found.map(decodeRecord) : undefined
}

/** The record of a write in the engine, unless a later one has overwritten it. */
export function findRecord(
  view: View,
  partition: PartitionId,
  version: Version,
  retained: number,
): Uint8Array | undefined {
  const record = view(recordKey(partition, version.seq, retained))
  if (record?.length === 0) return undefined
  return record && isSameVersion(readHead(new BinaryReader(record)), version) ? record : undefined
}

function readHead(reader: BinaryReader): Version {
  assertFormat(reader.uint8(), RECORD_FORMAT)
  return readVersion(reader)
}

export const RECORD_FORMAT = 2
