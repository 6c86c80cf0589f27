import { type Group, READ_UNKNOWN } from './group.ts'
import type { StreamId } from './id.ts'
import type { Stream } from './stream.ts'

/**
 * How many entries there ever were up to this id, or `READ_UNKNOWN`: those that were deleted
 * between others leave only the greatest of their ids.
 */
function countUpTo({ entries, last, added, greatestDeleted }: Stream, id: StreamId): number {
  if (added === 0) return 0
  const { start, count } = entries
  if (id === last || (count === 0 && id < last)) return added
  if (id > last) return READ_UNKNOWN
  const first = entries.keyAt(start) ?? 0n
  if (greatestDeleted > first || id > first) return READ_UNKNOWN
  return added - count + (id === first ? 1 : 0)
}

/**
 * Whether the group's count goes on from the last entry that it has got: none after it was deleted.
 */
function isCounted({ read, last }: Group, stream: Stream): boolean {
  if (read === READ_UNKNOWN || hasGapFrom(stream, last)) return false
  const first = stream.entries.keyAt(stream.entries.start)
  return stream.entries.count > 0 && first !== undefined && last >= first
}

/** Whether entries from this id on were deleted one by one. */
function hasGapFrom({ greatestDeleted }: Stream, id: StreamId): boolean {
  return greatestDeleted > 0n && greatestDeleted >= id
}

/** The group has got the next entries. Save it then. */
export function advance(group: Group, stream: Stream, ids: readonly StreamId[]): void {
  let isKnown = isCounted(group, stream)
  for (const id of ids) {
    group.read = isKnown ? group.read + 1 : countUpTo(stream, id)
    isKnown = group.read !== READ_UNKNOWN && !hasGapFrom(stream, id)
    group.last = id
  }
}

/** How many entries the group has still to get; undefined when that is not known. */
export function lagOf(group: Group, stream: Stream): number | undefined {
  const read = isCounted(group, stream) ? group.read : countUpTo(stream, group.last)
  return read === READ_UNKNOWN ? undefined : stream.added - read
}
