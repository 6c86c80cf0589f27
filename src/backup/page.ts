/**
 * A backup page: a sequence of map entries, as specified in
 * `docs/reference/details/backup-format.md`. Each entry has this layout:
 *
 *     flags (1)  sized(space)  sized(partition key)  sized(sort key)  version (10)  sized(value)
 */
import { BinaryReader, encodeBinary } from '../base/binary.ts'
import { UTF8_BYTES_PER_UNIT } from '../base/bytes.ts'
import type { Version } from '../base/port.ts'
import { compareWriteVersions, readVersion, writeVersion } from '../base/write-version.ts'

export type Entry = {
  readonly space: string
  readonly isEventual: boolean
  readonly partitionKey: string
  readonly sortKey: string
  /** Write order within a partition key. Entries that were written together have equal versions. */
  readonly version: Version
  readonly value: Uint8Array
  /** Marks a deletion, which removes the earlier entries of its key. Requires format 2. */
  readonly isDeleted?: true
}

type EntryKey = Pick<Entry, 'space' | 'partitionKey' | 'sortKey'>

const EVENTUAL = 1
const DELETED = 2

/** Size of the flags, the four length prefixes and the version. */
const ENTRY_OVERHEAD_BYTES = 27

/** Maximum size of a space name. */
const SPACE_BYTES_MAX = 64

export function deletionOf({ space, partitionKey, sortKey }: EntryKey): Entry {
  const empty = { isEventual: false, version: { epoch: 0, seq: 0 }, value: new Uint8Array() }
  return { space, partitionKey, sortKey, ...empty, isDeleted: true }
}

/** Returns a string that identifies a key uniquely, given that space names contain no slash. */
export function entryName({ space, partitionKey, sortKey }: EntryKey): string {
  return `${space}/${partitionKey.length}/${partitionKey}${sortKey}`
}

/** Returns the entry's size in a page. Slightly underestimates it if the key is not ASCII. */
export function encodedBytes({ space, partitionKey, sortKey, value }: Entry): number {
  return ENTRY_OVERHEAD_BYTES + space.length + partitionKey.length + sortKey.length + value.length
}

export function encodePage(entries: readonly Entry[]): Uint8Array {
  return encodeBinary((writer) => {
    for (const { isEventual, space, partitionKey, sortKey, version, value, isDeleted } of entries) {
      const flags = isEventual ? EVENTUAL : 0
      writer.uint8(isDeleted ? DELETED : flags)
      writer.sizedText(space).sizedText(partitionKey).sizedText(sortKey)
      writeVersion(writer, version).sizedBytes(value)
    }
  })
}

/** Decodes a page, or returns undefined if it is malformed. The values are views of `bytes`. */
export function decodePage(bytes: Uint8Array): Entry[] | undefined {
  const reader = new BinaryReader(bytes)
  const entries: Entry[] = []
  try {
    while (!reader.isAtEnd) {
      const flags = reader.uint8()
      if (flags > DELETED) return undefined
      const entry = {
        isEventual: flags === EVENTUAL,
        space: reader.sizedText(),
        partitionKey: reader.sizedText(),
        sortKey: reader.sizedText(),
        version: readVersion(reader),
        value: reader.sizedBytes(),
      }
      entries.push(flags === DELETED ? { ...entry, isDeleted: true } : entry)
    }
  } catch {
    return undefined
  }
  return entries
}

/**
 * Groups entries by partition key, and sorts each group in write order. If a key has several
 * entries, the last entry wins. Deleted keys are omitted.
 */
export function byPartitionKey(entries: readonly Entry[]): Entry[][] {
  const groups = Map.groupBy(entries, ({ space, partitionKey }) => `${space}/${partitionKey}`)
  return [...groups.values()].flatMap((group) => {
    const latest = new Map(group.map((entry) => [entry.sortKey, entry]))
    const live = [...latest.values()].filter(({ isDeleted }) => !isDeleted)
    live.sort((a, b) => compareWriteVersions(a.version, b.version))
    return live.length === 0 ? [] : [live]
  })
}

/**
 * Splits entries into batches of at most `countMax` entries and `bytesMax` bytes. Adjacent entries
 * that were written together stay in one batch even if it exceeds the limits, because readers may
 * rely on their equal versions.
 */
export function* batches(
  entries: readonly Entry[],
  { countMax, bytesMax }: { readonly countMax: number; readonly bytesMax: number },
): Generator<Entry[]> {
  let batch: Entry[] = []
  let batchBytes = 0
  for (const write of groupByWrite(entries)) {
    const writeBytes = write.reduce((sum, entry) => sum + encodedBytesMax(entry), 0)
    const isFull = batch.length + write.length > countMax || batchBytes + writeBytes > bytesMax
    if (isFull && batch.length > 0) {
      yield batch
      batch = []
      batchBytes = 0
    }
    for (const entry of write) batch.push(entry)
    batchBytes += writeBytes
  }
  if (batch.length > 0) yield batch
}

/** Yields the runs of adjacent entries that have the same version. */
function* groupByWrite(entries: readonly Entry[]): Generator<Entry[]> {
  let write: Entry[] = []
  for (const entry of entries) {
    const [first] = write
    if (first !== undefined && compareWriteVersions(first.version, entry.version) !== 0) {
      yield write
      write = []
    }
    write.push(entry)
  }
  if (write.length > 0) yield write
}

/** Returns an upper bound for an entry's encoded size. */
function encodedBytesMax({ partitionKey, sortKey, value }: Entry): number {
  const keyBytesMax = UTF8_BYTES_PER_UNIT * (partitionKey.length + sortKey.length)
  return ENTRY_OVERHEAD_BYTES + SPACE_BYTES_MAX + keyBytesMax + value.length
}
