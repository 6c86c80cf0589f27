/** What a process has of a cache: everything up to this change, or some entries of that time. */
export type History = {
  readonly epoch: number
  readonly number: number
  readonly isPartial: boolean
}

/**
 * Whether to take over `other` in place of `own`. A write that was promised is on whole copies, so
 * one of them is better than some entries, unless it is from an earlier epoch.
 */
export function isLater(other: History, own: History): boolean {
  if (other.isPartial) return false
  return own.isPartial ? other.epoch >= own.epoch : latestFirst(other, own) < 0
}

export function latestFirst(a: History, b: History): number {
  return b.epoch - a.epoch || b.number - a.number
}
