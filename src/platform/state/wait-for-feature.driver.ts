import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Whether all members support a feature. Right after a start they have yet to exchange their
 * levels.
 */
export async function waitForFeature(isKnownByAll: () => boolean): Promise<boolean> {
  const deadline = performance.now() + REPORT_WAIT_MS
  while (!isKnownByAll()) {
    if (performance.now() > deadline) return false
    await sleep(POLL_INTERVAL_MS)
  }
  return true
}

/**
 * Nodes that have just started exchange their levels within a second; a client waits five for an
 * answer.
 */
const REPORT_WAIT_MS = 3_000
const POLL_INTERVAL_MS = 50
