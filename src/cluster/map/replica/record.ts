import { BinaryReader, encodeTransient } from '../../../base/binary.ts'
import type { PartitionId, RequestId } from '../../../base/ids.ts'
import type { Version } from '../../../base/port.ts'
import { isSameVersion, readVersion, writeVersion } from '../../../base/write-version.ts'
import { assertFormat, isDamagedValue } from '../entry.ts'
import { entryKey, entryPrefix, keyInPartition, recordKey } from '../key.ts'
import { readOrEmpty, type View } from './view.ts'

/**
 * The log record of one write to a partition. It lists the keys that the write put or deleted.
 * Values and tombstones are in the entries, so no value is stored twice. A record and its entries
 * are written in one engine commit.
 *
 * A partition keeps its latest records in a fixed set of keys: a new record overwrites the oldest
 * record. Request ids are not indexed, because opening a partition reads all its records anyway and
 * keeps a digest of each id in memory. Seq continues across epochs, so gaps are detectable without
 * knowing where each epoch began.
 */
export type WriteRecord = {
  readonly version: Version
  readonly requestId: RequestId
  readonly space: string
  readonly partitionKey: string
  readonly sortKeys: readonly string[]
  /** The tombstones that a purge removes. Present only in a purge, which writes nothing else. */
  readonly purged?: readonly PurgedTombstone[]
}

/** A tombstone that a purge removes, identified by its `keySuffix`. */
export type PurgedTombstone = { readonly suffix: Uint8Array; readonly version: Version }

/**
 * Encodes a record. Layout: format, version, sized request id, sized space, sized partition key,
 * count (2 bytes), sized sort keys. A purge appends sized key suffixes with their versions, which
 * older releases ignore.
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

/** Decodes a record. Throws `data-format-newer` if a newer Aether wrote it. */
export function decodeRecord(bytes: Uint8Array): WriteRecord {
  const reader = new BinaryReader(bytes)
  const version = readHead(reader)
  const requestId = reader.sizedText() as RequestId
  const space = reader.sizedText()
  const partitionKey = reader.sizedText()
  const sortKeys = Array.from({ length: reader.uint16() }, () => reader.sizedText())
  const record = { version, requestId, space, partitionKey, sortKeys }
  if (reader.isAtEnd) return record
  const purged: PurgedTombstone[] = []
  while (!reader.isAtEnd) purged.push({ suffix: reader.sizedBytes(), version: readVersion(reader) })
  return { ...record, purged }
}

/** Returns the engine keys of the entries that a record lists. */
export function decodeEntryKeys(partition: PartitionId, record: Uint8Array): readonly Uint8Array[] {
  const { space, partitionKey, sortKeys, purged } = decodeRecord(record)
  if (purged !== undefined) return purged.map(({ suffix }) => keyInPartition(partition, suffix))
  const prefix = entryPrefix(partition, space, partitionKey)
  return sortKeys.map((sortKey) => entryKey(prefix, sortKey))
}

/** Returns the engine keys that these writes changed; undefined if a record is gone or damaged. */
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
    keys.push(...decodeEntryKeys(partition, record))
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

/**
 * Returns a write's record from the engine. Returns undefined if it is missing or was overwritten,
 * or if `view` returns it as damaged.
 */
export function findRecord(
  view: View,
  partition: PartitionId,
  version: Version,
  retained: number,
): Uint8Array | undefined {
  const record = view(recordKey(partition, version.seq, retained))
  if (record === undefined || isDamagedValue(record)) return undefined
  const storedVersion = readHead(new BinaryReader(record))
  return isSameVersion(storedVersion, version) ? record : undefined
}

function readHead(reader: BinaryReader): Version {
  assertFormat(reader.uint8(), RECORD_FORMAT)
  return readVersion(reader)
}

export const RECORD_FORMAT = 2
