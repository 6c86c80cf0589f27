import { setTimeout as sleep } from 'node:timers/promises'

/** Whether all members know something. Right after a start they have yet to tell each other what they know. */
export async function isSoon(isKnownByAll: () => boolean): Promise<boolean> {
  const deadline = performance.now() + TOLD_MS
  while (!isKnownByAll()) {
    if (performance.now() > deadline) return false
    await sleep(LOOK_MS)
  }
  return true
}

/** Nodes that have just started tell each other within a second; a client waits five for an answer. */
const TOLD_MS = 3_000
const LOOK_MS = 50
