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
}

const EVENTUAL = 1

export function encodePage(entries: readonly Entry[]): Uint8Array {
  return encodeBinary((writer) => {
    for (const { isEventual, space, partitionKey, sortKey, version, value } of entries) {
      writer.uint8(isEventual ? EVENTUAL : 0)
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
      if (flags > EVENTUAL) return undefined
      entries.push({
        isEventual: flags === EVENTUAL,
        space: reader.sizedText(),
        partitionKey: reader.sizedText(),
        sortKey: reader.sizedText(),
        version: readVersion(reader),
        value: reader.sizedBytes(),
      })
    }
  } catch {
    return undefined
  }
  return entries
}

/**
 * Groups entries by partition key, each group in the order in which it was written. Of several
 * entries with the same key the last one counts.
 */
export function byPartitionKey(entries: readonly Entry[]): Entry[][] {
  const groups = Map.groupBy(entries, ({ space, partitionKey }) => `${space}/${partitionKey}`)
  return Array.from(groups.values(), (group) => {
    const latest = new Map(group.map((entry) => [entry.sortKey, entry]))
    return [...latest.values()].sort((a, b) => compareWriteVersions(a.version, b.version))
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
