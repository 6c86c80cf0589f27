import { setTimeout as sleep } from 'node:timers/promises'
import { backOffMs } from '../../base/back-off.ts'
import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { Caches } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import { ReplyError } from '../redis/index.ts'
import { type History, isLater, latestFirst } from './history.ts'
import type { Peer } from './peer.driver.ts'

type Taker = {
  readonly caches: Caches
  /** The node of this process. */
  readonly self: string
  /** The epoch of the table that makes it the leader. */
  readonly epoch: number
  readonly peers: readonly Peer[]
}

type Found = { readonly peer: Peer; readonly history: History }

/**
 * Gives a cache, which this process is about to lead, the most recent history that it or one of the
 * others has. Who has not answered after `ANSWER_MS` is left out.
 */
export async function adoptLatest(name: string, taker: Taker): Promise<void> {
  const { caches, self, epoch, peers } = taker
  const own = caches.find(name)
  // Of whoever led it before, nothing more is taken.
  if (own !== undefined) own.leader = undefined
  const found = await Promise.all(peers.map((peer) => historyOf(name, epoch, peer)))
  // A database that nobody has written to is opened when it is used.
  if (own === undefined && found.every((it) => (it?.history.epoch ?? 0) === 0)) return
  const cache = caches.open(name)
  const later = found.flatMap((it) => (it !== undefined && isLater(it.history, cache) ? it : []))
  for (const { peer } of later.sort((a, b) => latestFirst(a.history, b.history))) {
    if (await fetchFrom(peer, cache, self)) return
  }
}

/** Undefined when it has none, or does not answer. */
async function historyOf(name: string, epoch: number, peer: Peer): Promise<Found | undefined> {
  const endMs = performance.now() + ANSWER_MS
  for (let failures = 1; performance.now() < endMs; failures++) {
    const answer = peer.link?.ask('aether.history', name, epoch)
    const reply = await Promise.race([answer, sleep(endMs - performance.now())])
    if (reply instanceof Uint8Array) return { peer, history: JSON.parse(`${Buffer.from(reply)}`) }
    // A process of an older version does not know the request.
    if (reply instanceof ReplyError && reply.message.includes('unknown command')) return undefined
    await sleep(backOffMs(BACK_OFF, failures))
  }
  return undefined
}

/**
 * Whether this process has everything that the other one has. Waits as long as more keeps coming.
 */
async function fetchFrom(peer: Peer, cache: NamedCache, self: string): Promise<boolean> {
  const reply = await Promise.race([
    peer.link?.ask('aether.copy', cache.name, self),
    sleep(ANSWER_MS),
  ])
  if (reply === undefined || reply instanceof ReplyError) return false
  const copied = new ChangeSignal(systemClock)
  cache.onCopied = () => copied.notify()
  let count = cache.copiedCount
  let grownMs = performance.now()
  while (cache.leader === undefined || cache.isPartial) {
    if (cache.copiedCount > count) grownMs = performance.now()
    count = cache.copiedCount
    if (!peer.isReached || performance.now() - grownMs > SILENCE_MS) return false
    await copied.next(PROGRESS_CHECK_MS)
  }
  return true
}

/** All have just confirmed the table, so they are there; a pause for their collector is shorter. */
const ANSWER_MS = 2_000
/** For the largest value, over a network of 30 Mbit/s. */
const SILENCE_MS = 5_000
/** The other process may not be connected yet, or not have the table. */
const BACK_OFF = { firstMs: 5, maxMs: 100 }
const PROGRESS_CHECK_MS = 250
