import { type Group, READ_UNKNOWN } from './group.ts'
import type { StreamId } from './id.ts'
import type { Stream } from './stream.ts'

/**
 * Returns the read count of a group whose last delivered id is `id`: the number of entries ever
 * added, minus the remaining entries after `id`. Returns `READ_UNKNOWN` if the stream's metadata
 * does not determine it, as for an id in the middle of the stream.
 */
function readCountAt({ entries, lastId, addedCount, maxDeletedId }: Stream, id: StreamId): number {
  if (addedCount === 0) return 0
  const { start, count } = entries
  if (id > lastId) return READ_UNKNOWN
  if (id === lastId || count === 0) return addedCount
  const firstId = entries.keyAt(start) ?? 0n
  if (maxDeletedId > firstId || id > firstId) return READ_UNKNOWN
  // All removed entries precede the first remaining entry.
  const removedCount = addedCount - count
  return id === firstId ? removedCount + 1 : removedCount
}

/**
 * Reports whether the group's read counter is known and can simply be incremented, because no entry
 * was deleted or trimmed from its last delivered id on.
 */
function hasValidReadCount({ readCount, lastId }: Group, stream: Stream): boolean {
  if (readCount === READ_UNKNOWN || hasGapFrom(stream, lastId)) return false
  const firstId = stream.entries.keyAt(stream.entries.start)
  return stream.entries.count > 0 && firstId !== undefined && lastId >= firstId
}

/** Reports whether XDEL has deleted an entry at or after `id`. */
function hasGapFrom({ maxDeletedId }: Stream, id: StreamId): boolean {
  return maxDeletedId > 0n && maxDeletedId >= id
}

/** Advances the group past newly delivered entries. The caller must save the group. */
export function advance(group: Group, stream: Stream, ids: readonly StreamId[]): void {
  let canIncrement = hasValidReadCount(group, stream)
  for (const id of ids) {
    group.readCount = canIncrement ? group.readCount + 1 : readCountAt(stream, id)
    canIncrement = group.readCount !== READ_UNKNOWN && !hasGapFrom(stream, id)
    group.lastId = id
  }
}

/** Returns the number of entries not yet delivered to the group, or undefined if unknown. */
export function lagOf(group: Group, stream: Stream): number | undefined {
  const readCount = hasValidReadCount(group, stream)
    ? group.readCount
    : readCountAt(stream, group.lastId)
  return readCount === READ_UNKNOWN ? undefined : stream.addedCount - readCount
}
