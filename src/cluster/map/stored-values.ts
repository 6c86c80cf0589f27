import { keyAfter } from '../../base/bytes.ts'
import type { PartitionId } from '../../base/ids.ts'
import type { Engine } from '../../storage/index.ts'
import { decodeEntry } from './entry.ts'
import { entryKey, entryPrefix, parseEntryKey, prefixEnd, spacePrefix } from './key.ts'
import { PARTITIONS_MAX, partitionOf } from './partitioning.ts'

/** Number of values held in memory at a time, which is at most 16 MiB. */
const BATCH_VALUES = 64

/** A live entry in this node's engine, whether or not it is committed. */
export type StoredEntry = {
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array
}

/** Returns the engine key of an entry in a strong space. */
export function entryKeyOf(name: ReturnType<typeof parseEntryKey>): Uint8Array {
  const { space, partitionKey, sortKey } = name
  return entryKey(entryPrefix(partitionOf(space, partitionKey), space, partitionKey), sortKey)
}

/** Returns the value of a live entry in the engine, or undefined if it is missing or deleted. */
export function storedValue(engine: Engine, key: Uint8Array): Uint8Array | undefined {
  const bytes = engine.get(key)
  return bytes && decodeEntry(bytes).value
}

/**
 * Yields the entries of a space in one partition in key order, optionally only for one partition
 * key. Concurrent writes may or may not be included.
 */
export async function* entriesIn(
  engine: Engine,
  partition: PartitionId,
  space: string,
  onlyPartitionKey?: string,
): AsyncGenerator<StoredEntry> {
  const prefix =
    onlyPartitionKey === undefined
      ? spacePrefix(partition, space)
      : entryPrefix(partition, space, onlyPartitionKey)
  const lt = prefixEnd(prefix)
  for (let gte = prefix; ;) {
    const found = await engine.scan({ gte, lt, limit: BATCH_VALUES })
    for (const { key, value: bytes } of found) {
      const { value } = decodeEntry(bytes)
      if (value === undefined) continue
      const { partitionKey, sortKey } = parseEntryKey(key)
      yield { partitionKey, sortKey, value }
    }
    const last = found.at(-1)
    if (last === undefined || found.length < BATCH_VALUES) return
    gte = keyAfter(last.key)
  }
}

/** Returns the partitions with entries or tombstones of a space. Empty partitions cost no read. */
export async function partitionsWith(engine: Engine, space: string): Promise<PartitionId[]> {
  const partitions: PartitionId[] = []
  const lt = spacePrefix(PARTITIONS_MAX as PartitionId, space)
  for (let next = 0; next < PARTITIONS_MAX;) {
    const gte = spacePrefix(next as PartitionId, space)
    const [first] = await engine.scan({ gte, lt, limit: 1, keysOnly: true })
    if (first === undefined) break
    const { key } = first
    const partition = decodePartition(key)
    const isOfSpace = parseEntryKey(key).space === space
    if (isOfSpace) partitions.push(partition)
    // In a later partition the scan may have stopped at a space that sorts before this one.
    const mustRescan = !isOfSpace && partition !== next
    next = mustRescan ? partition : partition + 1
  }
  return partitions
}

/** Reads the partition of an engine key: the two bytes after its kind. See `key.ts`. */
function decodePartition(key: Uint8Array): PartitionId {
  return new DataView(key.buffer, key.byteOffset).getUint16(1) as PartitionId
}
