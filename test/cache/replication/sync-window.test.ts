import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { LEASE_MS } from '../../../src/cache/replication/leadership.ts'
import { SyncWindow } from '../../../src/cache/replication/sync-window.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** Runs two endless syncs over one link for ten seconds. */
async function sync(bytesPerMs: number, roundTripMs: number) {
  const window = new SyncWindow(Date.now)
  const sentBytes = [0, 0]
  let freeAtMs = 0
  let longestQueueMs = 0
  for (const at of sentBytes.keys()) {
    window.add((sizeBytes) => {
      sentBytes[at] += sizeBytes
      freeAtMs = Math.max(freeAtMs, Date.now()) + sizeBytes / bytesPerMs
      const queueMs = freeAtMs - Date.now()
      longestQueueMs = Math.max(longestQueueMs, queueMs)
      return {
        sizeBytes,
        acknowledged: new Promise((resolve) => setTimeout(resolve, queueMs + roundTripMs)),
      }
    })
  }
  await vi.advanceTimersByTimeAsync(10_000)
  return { sentBytes, longestQueueMs }
}

test.each([
  { mbit: 4, roundTripMs: 1 },
  { mbit: 4, roundTripMs: 100 },
  { mbit: 40, roundTripMs: 50 },
])('syncs share a link of $mbit Mbit/s, and let heartbeats pass', async ({ mbit, roundTripMs }) => {
  const bytesPerMs = mbit * 125
  const { sentBytes, longestQueueMs } = await sync(bytesPerMs, roundTripMs)
  for (const bytes of sentBytes) expect(bytes).toBeGreaterThan(0.4 * bytesPerMs * 10_000)
  expect(longestQueueMs).toBeLessThan(LEASE_MS / 2)
})
