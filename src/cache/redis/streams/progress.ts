import { type Group, READ_UNKNOWN } from './group.ts'
import type { StreamId } from './id.ts'
import type { Stream } from './stream.ts'

/**
 * Returns the number of entries ever added up to and including `id`, or `READ_UNKNOWN`. It cannot
 * always be determined, because only the greatest deleted id is recorded.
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
 * Reports whether the group's read counter is known and can simply be incremented, because no entry
 * was deleted or trimmed from its last delivered id on.
 */
function hasValidReadCount({ read, last }: Group, stream: Stream): boolean {
  if (read === READ_UNKNOWN || hasGapFrom(stream, last)) return false
  const first = stream.entries.keyAt(stream.entries.start)
  return stream.entries.count > 0 && first !== undefined && last >= first
}

/** Reports whether XDEL has deleted an entry at or after `id`. */
function hasGapFrom({ greatestDeleted }: Stream, id: StreamId): boolean {
  return greatestDeleted > 0n && greatestDeleted >= id
}

/** Advances the group past newly delivered entries. The caller must save the group. */
export function advance(group: Group, stream: Stream, ids: readonly StreamId[]): void {
  let isKnown = hasValidReadCount(group, stream)
  for (const id of ids) {
    group.read = isKnown ? group.read + 1 : countUpTo(stream, id)
    isKnown = group.read !== READ_UNKNOWN && !hasGapFrom(stream, id)
    group.last = id
  }
}

/** Returns the number of entries not yet delivered to the group, or undefined if unknown. */
export function lagOf(group: Group, stream: Stream): number | undefined {
  const read = hasValidReadCount(group, stream) ? group.read : countUpTo(stream, group.last)
  return read === READ_UNKNOWN ? undefined : stream.added - read
}
