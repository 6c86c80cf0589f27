/**
 * A page of a backup: entries of the map, one after the other. `docs/extend/backup-format.md` specifies it.
 *
 *     flags (1)  sized(space)  sized(partition key)  sized(sort key)  version (10)  sized(value)
 */
import { BinaryReader, encodeBinary } from '../base/binary.ts'
import type { Version } from '../base/port.ts'
import { compareWriteVersions, readVersion, writeVersion } from '../base/write-version.ts'

export type Entry = {
  readonly space: string
  readonly isEventual: boolean
  readonly partitionKey: string
  readonly sortKey: string
  /** Orders the entries of one partition key. Equal for those that were written together. */
  readonly version: Version
  readonly value: Uint8Array
  /** The entry only removes the earlier entries of its key. Format 2. */
  readonly isDeleted?: true
}

type EntryKey = Pick<Entry, 'space' | 'partitionKey' | 'sortKey'>

const EVENTUAL = 1
const DELETED = 2

/** The flags, four sizes and the version. */
const ENTRY_OVERHEAD_BYTES = 27

export function deletionOf({ space, partitionKey, sortKey }: EntryKey): Entry {
  const empty = { isEventual: false, version: { epoch: 0, seq: 0 }, value: new Uint8Array() }
  return { space, partitionKey, sortKey, ...empty, isDeleted: true }
}

/** Returns a text that differs for any two keys. Space names have no slash. */
export function entryName({ space, partitionKey, sortKey }: EntryKey): string {
  return `${space}/${partitionKey.length}/${partitionKey}${sortKey}`
}

/** Returns the entry's size in a page; a little less if its key is not ASCII. */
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

/** The values are views of `bytes`. Undefined for bytes that are no page. */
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
 * Groups entries by partition key, each group in the order in which it was written. Of several
 * entries with the same key the last one counts, and deleted keys are left out.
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
 * Cuts a list into batches of at most `countMax` entries and `bytesMax` bytes. Neighbours that were
 * written together stay together, even beyond the limits: readers may rely on their equal versions.
 */
export function* batches(
  entries: readonly Entry[],
  { countMax, bytesMax }: { readonly countMax: number; readonly bytesMax: number },
): Generator<Entry[]> {
  let batch: Entry[] = []
  let batchBytes = 0
  for (const write of writesOf(entries)) {
    const writeBytes = write.reduce((sum, entry) => sum + bytesAtMost(entry), 0)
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

function* writesOf(entries: readonly Entry[]): Generator<Entry[]> {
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

/** A UTF-16 unit takes up to three bytes; flags, sizes, version and space take up to 91. */
function bytesAtMost({ partitionKey, sortKey, value }: Entry): number {
  return 91 + 3 * (partitionKey.length + sortKey.length) + value.length
}
