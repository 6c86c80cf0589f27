/**
 * Returns the time that `sizeBytes` may need on a slow link. A sender waits this long before it
 * repeats them, because a repeat would only delay the bytes that are still on their way.
 */
export function slowTransferMs(sizeBytes: number): number {
  return Math.floor(sizeBytes / SLOW_BYTES_PER_MS)
}

/** One connection's share of a link of 4 Mbit/s, which four peers and the clients use too. */
const SLOW_BYTES_PER_MS = 100
