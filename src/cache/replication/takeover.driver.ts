import { setTimeout as sleep } from 'node:timers/promises'
import { backOffMs } from '../../base/back-off.ts'
import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { Caches } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import { ReplyError } from '../redis/index.ts'
import { type History, isLater, latestFirst } from './history.ts'
import { LEASE_MS } from './leadership.ts'
import type { Peer } from './peer.driver.ts'

type TakeoverContext = {
  readonly caches: Caches
  /** Id of the local node. */
  readonly self: string
  /** Epoch of the placement table that makes this process the leader. */
  readonly epoch: number
  readonly peers: readonly Peer[]
}

type PeerHistory = { readonly peer: Peer; readonly history: History }

/**
 * Prepares this process to lead a cache by fetching the most recent copy, if a peer has a later
 * copy than the local process. Skips peers that do not respond within `RESPONSE_TIMEOUT_MS`.
 */
export async function adoptLatest(name: string, context: TakeoverContext): Promise<void> {
  const { caches, self, epoch, peers } = context
  const localCopy = caches.find(name)
  // Reject further changes from the previous leader.
  if (localCopy !== undefined) localCopy.leader = undefined
  const responses = await Promise.all(peers.map((peer) => requestHistory(name, epoch, peer)))
  const histories = responses.filter((response) => response !== undefined)
  // No responding process has written to this cache, so it can be opened on first use.
  if (localCopy === undefined && histories.every(({ history }) => history.epoch === 0)) return
  const cache = caches.open(name)
  const candidates = histories
    .filter(({ history }) => isLater(history, cache))
    .sort((a, b) => latestFirst(a.history, b.history))
  for (const { peer } of candidates) {
    if (await fetchFrom(peer, cache, self)) return
  }
}

/**
 * Requests a peer's history of a cache. Returns undefined if the peer does not provide it in time.
 */
async function requestHistory(
  name: string,
  epoch: number,
  peer: Peer,
): Promise<PeerHistory | undefined> {
  const deadlineMs = performance.now() + RESPONSE_TIMEOUT_MS
  for (let failures = 1; performance.now() < deadlineMs; failures++) {
    const request = peer.link?.ask('aether.history', name, epoch)
    const reply = await Promise.race([request, sleep(deadlineMs - performance.now())])
    if (reply instanceof Uint8Array) {
      return { peer, history: JSON.parse(Buffer.from(reply).toString()) }
    }
    await sleep(backOffMs(BACK_OFF, failures))
  }
  return undefined
}

/**
 * Fetches a peer's copy of a cache, and reports whether it arrived completely. Waits as long as the
 * transfer makes progress.
 */
async function fetchFrom(peer: Peer, cache: NamedCache, self: string): Promise<boolean> {
  const reply = await Promise.race([
    peer.link?.ask('aether.copy', cache.name, self),
    sleep(RESPONSE_TIMEOUT_MS),
  ])
  if (reply === undefined || reply instanceof ReplyError) return false
  const copied = new ChangeSignal(systemClock)
  cache.onCopied = () => copied.notify()
  const hasStalled = watchProgress(cache, peer)
  // The peer becomes `cache.leader` when the transfer begins, and its end clears `isPartial`.
  while (cache.leader === undefined || cache.isPartial) {
    if (hasStalled()) return false
    await copied.next(PROGRESS_CHECK_MS)
  }
  return true
}

/**
 * Returns a function that reports whether the copy has stalled. On a slow link one value can take
 * many seconds, so its bytes count as progress too.
 */
function watchProgress(cache: NamedCache, peer: Peer): () => boolean {
  let entries = { count: cache.copiedCount, atMs: performance.now() }
  let bytes = { count: 0, atMs: entries.atMs }
  return () => {
    const atMs = performance.now()
    const receivedBytes = cache.leader?.receivedBytes() ?? 0
    if (cache.copiedCount > entries.count) entries = { count: cache.copiedCount, atMs }
    if (receivedBytes > bytes.count + PROGRESS_BYTES_MIN) bytes = { count: receivedBytes, atMs }
    const idleMs = atMs - Math.max(entries.atMs, bytes.atMs)
    const idleMsMax = peer.isReached ? STALL_TIMEOUT_MS : LEASE_MS
    return idleMs > idleMsMax || atMs - entries.atMs > ENTRY_TIMEOUT_MS
  }
}

/** Peer timeout. All peers have just confirmed the table, so it only has to outlast a GC pause. */
const RESPONSE_TIMEOUT_MS = 2_000
/** Limit on time without progress, from a peer that still answers heartbeats. */
const STALL_TIMEOUT_MS = 5_000
/** Limit on time without a complete entry, enough for the largest value at 4 Mbit/s. */
const ENTRY_TIMEOUT_MS = 60_000
/** Bytes that count as progress. Heartbeats alone carry far fewer within `STALL_TIMEOUT_MS`. */
const PROGRESS_BYTES_MIN = 16 * 1_024
/** Retry delays. The peer may not be connected yet, or may not have the new table. */
const BACK_OFF = { firstMs: 5, maxMs: 100 }
const PROGRESS_CHECK_MS = 250
