/**
 * Replication position of one process's copy of a cache. The copy contains every change up to this
 * epoch and sequence number, or only some entries if `isPartial` is set.
 */
export type History = {
  readonly epoch: number
  readonly number: number
  readonly isPartial: boolean
}

/**
 * Reports whether `other` should replace `own` in a takeover. Acknowledged writes are on complete
 * copies, so a complete copy wins over a partial copy unless it is from an earlier epoch.
 */
export function isLater(other: History, own: History): boolean {
  if (other.isPartial) return false
  if (own.isPartial) return other.epoch >= own.epoch
  return latestFirst(other, own) < 0
}

/** Compares two histories for sorting, so that the most recent history comes first. */
export function latestFirst(a: History, b: History): number {
  return b.epoch - a.epoch || b.number - a.number
}
