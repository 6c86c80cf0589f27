/**
 * Duration from which a disk sync counts as slow. A write waits for up to four syncs in a row, and
 * a deploy for many.
 */
export const SLOW_SYNC_MS = 1_000
