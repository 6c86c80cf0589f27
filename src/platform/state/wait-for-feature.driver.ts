import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Waits briefly until all members support a feature, and reports whether they do. Right after a
 * start, members have not exchanged their feature levels yet.
 */
export async function waitForFeature(isKnownByAll: () => boolean): Promise<boolean> {
  const deadlineMs = performance.now() + WAIT_MAX_MS
  while (!isKnownByAll()) {
    if (performance.now() > deadlineMs) return false
    await sleep(POLL_INTERVAL_MS)
  }
  return true
}

/** Maximum wait. New nodes exchange feature levels within 1 s, and clients time out after 5 s. */
const WAIT_MAX_MS = 3_000
const POLL_INTERVAL_MS = 50
