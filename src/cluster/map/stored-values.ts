import type { PartitionId } from '../../base/ids.ts'
import type { Engine } from '../../storage/index.ts'
import { decodeEntry } from './entry.ts'
import { entryKey, entryPrefix, keyAfter, parseEntryKey, prefixEnd, spacePrefix } from './key.ts'
import { PARTITIONS_MAX, partitionOf } from './partitioning.ts'

/** Values held in memory at a time; of the largest ones that is 16 MiB. */
const VALUES_STEP = 64

/** A live entry of this node's engine, committed or not. */
export type StoredEntry = {
  readonly partitionKey: string
  readonly sortKey: string
  readonly value: Uint8Array
}

/** The engine key of an entry of a strong space. */
export function entryKeyOf(name: ReturnType<typeof parseEntryKey>): Uint8Array {
  const { space, partitionKey, sortKey } = name
  return entryKey(entryPrefix(partitionOf(space, partitionKey), space, partitionKey), sortKey)
}

/** The value of a live entry in the engine. */
export function storedValue(engine: Engine, key: Uint8Array): Uint8Array | undefined {
  const bytes = engine.get(key)
  return bytes && decodeEntry(bytes).value
}

/**
 * The entries of a space in one partition of the engine, or of one partition key, by key. Not one
 * state under writes.
 */
export async function* entriesIn(
  engine: Engine,
  partition: PartitionId,
  space: string,
  onlyOf?: string,
): AsyncGenerator<StoredEntry> {
  const prefix =
    onlyOf === undefined ? spacePrefix(partition, space) : entryPrefix(partition, space, onlyOf)
  const lt = prefixEnd(prefix)
  for (let gte = prefix; ; ) {
    const found = await engine.scan({ gte, lt, limit: VALUES_STEP })
    for (const { key, value: bytes } of found) {
      const { value } = decodeEntry(bytes)
      if (value === undefined) continue
      const { partitionKey, sortKey } = parseEntryKey(key)
      yield { partitionKey, sortKey, value }
    }
    const last = found.at(-1)
    if (last === undefined || found.length < VALUES_STEP) return
    gte = keyAfter(last.key)
  }
}

/** The partitions that have entries or tombstones of a space. Empty partitions cost no read. */
export async function partitionsWith(engine: Engine, space: string): Promise<PartitionId[]> {
  const partitions: PartitionId[] = []
  const lt = spacePrefix(PARTITIONS_MAX as PartitionId, space)
  for (let next = 0; next < PARTITIONS_MAX; ) {
    const gte = spacePrefix(next as PartitionId, space)
    const [first] = await engine.scan({ gte, lt, limit: 1, keysOnly: true })
    if (first === undefined) break
    const { key } = first
    const partition = new DataView(key.buffer, key.byteOffset).getUint16(1) as PartitionId
    const isOfSpace = parseEntryKey(key).space === space
    if (isOfSpace) partitions.push(partition)
    // In a later partition the scan may have stopped at a space that sorts before this one.
    next = isOfSpace || partition === next ? partition + 1 : partition
  }
  return partitions
}
