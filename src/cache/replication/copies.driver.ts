import type { Changes } from '../changes.ts'
import type { Claim } from '../claims.ts'
import type { Kind, Span } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import { type Argument, ReplyError } from '../redis/index.ts'
import type { RedisConnection } from '../redis/protocol/connection.tcp.ts'
import type { CacheDescription } from '../settings.ts'
import { SnapshotCursor, type Visitor } from '../snapshot-cursor.ts'
import { SyncWindow } from './sync-window.ts'

type Clock = { readonly nowMs: number }

/**
 * Replicates a cache that this process leads. Each replica first receives all entries, and then
 * every change.
 */
export class Copies implements Changes {
  readonly #cache: NamedCache
  readonly #clock: Clock
  readonly #copies = new Map<string, Copy>()
  #epoch = 0
  /** True once the replicas have been set. Reset when the settings change. */
  #areReplicasKnown = false
  /** Number of changes made so far. */
  #changeCount = 0
  /** Number of changes that have reached their quorum or timed out. */
  #settledCount = 0
  /** Listeners that are called when a replica acknowledges a change or becomes complete. */
  readonly #progressListeners = new Set<() => void>()

  constructor(cache: NamedCache, clock: Clock) {
    this.#cache = cache
    this.#clock = clock
    cache.changes = this
  }

  /** Reports whether the replicas are set for this placement epoch, and all have a full copy. */
  areCompleteIn(epoch: number): boolean {
    const areKnown = this.#areReplicasKnown && this.#epoch === epoch
    return areKnown && [...this.#copies.values()].every(({ isComplete }) => isComplete)
  }

  /** Sets the replicas and their connections by node. Undefined marks an unreachable replica. */
  setReplicas(epoch: number, links: ReadonlyMap<string, RedisConnection | undefined>): void {
    this.#epoch = epoch
    this.#areReplicasKnown = true
    for (const [node, copy] of this.#copies) {
      const isWanted = links.has(node) && links.get(node) === copy.link
      if (isWanted && !copy.hasFailed) continue
      // Stops an initial sync in progress, since this replica receives no further changes.
      copy.hasFailed = true
      this.#copies.delete(node)
    }
    for (const [node, link] of links) {
      if (!this.#copies.has(node)) {
        this.#copies.set(
          node,
          new Copy(this.#cache, this.#clock, epoch, link, () => this.#notify()),
        )
      }
    }
  }

  /** Stops replicating the cache. */
  close(): void {
    this.#removeAll()
    this.#notify()
    if (this.#cache.changes === this) this.#cache.changes = undefined
  }

  /**
   * Resolves with whether `replicaCount` complete replicas have acknowledged every write so far,
   * not just the latest. Returns undefined if there is nothing to wait for.
   */
  confirm(replicaCount: number): Promise<boolean> | undefined {
    const changeCount = this.#changeCount
    if (changeCount === this.#settledCount) return undefined
    const sentCounts = this.#sentCounts()
    // A replica added after this call receives these writes with its initial sync.
    const isCaughtUp = (copy: Copy) =>
      copy.isComplete && !copy.hasFailed && copy.replyCount >= (sentCounts.get(copy) ?? 0)
    const isDone = () => [...this.#copies.values()].filter(isCaughtUp).length >= replicaCount
    // The wait is extended while this backlog shrinks, because a long script can make more changes
    // than replicas apply within one timeout.
    const backlog = () => {
      const backlogs = [...sentCounts].map(([copy, sentCount]) =>
        Math.max(0, sentCount - copy.replyCount),
      )
      backlogs.sort((a, b) => a - b)
      // The quorum depends on the slowest of the `replicaCount` fastest replicas.
      return backlogs[replicaCount - 1] ?? 0
    }
    return this.#wait(isDone, backlog).then((isConfirmed) => {
      this.#settledCount = Math.max(this.#settledCount, changeCount)
      return isConfirmed
    })
  }

  /**
   * Waits until every replica has acknowledged all writes so far, even during its initial sync.
   * Resolves anyway if a replica does not respond in time.
   */
  async waitForAll(): Promise<true> {
    const sentCounts = this.#sentCounts()
    const isCaughtUp = (copy: Copy) => {
      if (copy.link === undefined || copy.hasFailed) return false
      const sentCount = sentCounts.get(copy)
      return sentCount === undefined ? copy.isComplete : copy.replyCount >= sentCount
    }
    await this.#wait(() => [...this.#copies.values()].every(isCaughtUp))
    return true
  }

  #sentCounts(): ReadonlyMap<Copy, number> {
    return new Map([...this.#copies.values()].map((copy) => [copy, copy.sentCount]))
  }

  /** Waits for `isDone`. Resolves with false once `CONFIRM_MS` pass without `backlog` shrinking. */
  #wait(isDone: () => boolean, backlog = () => 0): Promise<boolean> {
    return new Promise((resolve) => {
      let previousBacklog = backlog()
      const finish = (isSuccess: boolean) => {
        clearTimeout(timer)
        this.#progressListeners.delete(checkDone)
        resolve(isSuccess)
      }
      const checkDone = () => {
        if (isDone()) finish(true)
      }
      const timer = setTimeout(() => {
        const currentBacklog = backlog()
        if (currentBacklog === 0 || currentBacklog >= previousBacklog) return finish(false)
        previousBacklog = currentBacklog
        timer.refresh()
      }, CONFIRM_MS)
      this.#progressListeners.add(checkDone)
      checkDone()
    })
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    const ttlMs = remainingMs(expiryMs, this.#clock)
    this.#send('put', key, value, kind, ttlMs)
  }

  expire(key: Span, expiryMs: number): void {
    this.#send('expire', key, remainingMs(expiryMs, this.#clock))
  }

  delete(key: Span): void {
    this.#send('delete', key)
  }

  rename(key: Span, next: Span): void {
    this.#send('rename', key, next)
    for (const { cursor } of this.#copies.values()) cursor.renamed(next)
  }

  putItem(key: Span, item: Span, value: Span): void {
    this.#send('put-item', key, item, value)
  }

  deleteItem(key: Span, item: Span): void {
    this.#send('delete-item', key, item)
  }

  clear(): void {
    this.#send('clear')
  }

  claim({ key, owner, endMs }: Claim): void {
    this.#send('hold', key, owner, remainingMs(endMs, this.#clock))
  }

  /** Replicates changed settings, which may call for a different set of replicas. */
  configured(): void {
    this.#areReplicasKnown = false
    this.#numberNextChange()
    for (const copy of this.#copies.values()) copy.configure()
  }

  /** Removes all replicas. Marking them as failed stops any initial sync in progress. */
  #removeAll(): void {
    for (const copy of this.#copies.values()) copy.hasFailed = true
    this.#copies.clear()
  }

  /** Assigns the epoch and sequence number of the next change. */
  #numberNextChange(): void {
    const cache = this.#cache
    this.#changeCount++
    cache.number = cache.epoch === this.#epoch ? cache.number + 1 : 1
    cache.epoch = this.#epoch
  }

  #send(change: string, ...args: readonly Argument[]): void {
    const cache = this.#cache
    this.#numberNextChange()
    for (const copy of this.#copies.values()) {
      copy.send(`aether.${change}`, cache.name, cache.epoch, cache.number, ...args)
    }
  }

  #notify(): void {
    for (const checkDone of this.#progressListeners) checkDone()
  }
}

/** The replication stream of one cache to one other process. */
export class Copy {
  readonly link: RedisConnection | undefined
  readonly #cache: NamedCache
  readonly #clock: Clock
  readonly #onProgress: () => void
  readonly cursor: SnapshotCursor
  /** Number of requests sent through `send`: the changes, and the data of the initial sync. */
  sentCount = 0
  /** Number of the requests in `sentCount` that the replica has responded to. */
  replyCount = 0
  isComplete = false
  hasFailed = false
  #hasSentAll = false
  /** For each unacknowledged batch of the initial sync, by the `sentCount` at its end. */
  readonly #batchEnds = new Map<number, () => void>()

  constructor(
    cache: NamedCache,
    clock: Clock,
    epoch: number,
    link: RedisConnection | undefined,
    onProgress: () => void,
  ) {
    this.link = link
    this.#cache = cache
    this.#clock = clock
    this.#onProgress = onProgress
    this.cursor = new SnapshotCursor(cache.engine)
    const { name, epoch: lastChangeEpoch, number } = cache
    link?.request(
      ['aether.begin', name, epoch, lastChangeEpoch, number, descriptionJson(cache)],
      (reply) => {
        if (reply instanceof ReplyError) this.hasFailed = true
        // A reply of 1 means that the replica is already up to date.
        else if (reply === 1) this.#complete()
        else this.#beginSync(link)
      },
    )
  }

  readonly #visitor: Visitor = {
    put: (key, value, kind, expiryMs) => {
      const { name, epoch, number } = this.#cache
      const ttlMs = remainingMs(expiryMs, this.#clock)
      this.send('aether.put', name, epoch, number, key, value, kind, ttlMs)
    },
    putItem: (key, item, value) => {
      const { name, epoch, number } = this.#cache
      this.send('aether.put-item', name, epoch, number, key, item, value)
    },
  }

  /** Sends a one-time snapshot of the cache, without later changes. */
  static send(cache: NamedCache, clock: Clock, epoch: number, link: RedisConnection): void {
    new Copy(cache, clock, epoch, link, () => {})
  }

  /** Sends the cache's settings, numbered as its latest change. */
  configure(): void {
    const cache = this.#cache
    const { name, epoch, number } = cache
    this.link?.request(
      ['aether.configure', name, epoch, number, descriptionJson(cache)],
      (reply) => {
        if (!(reply instanceof ReplyError)) return
        // A replica that has rejected the settings drops its entries when the next sync brings
        // them, so advance the change number to keep it from appearing up to date in that sync.
        this.hasFailed = true
        cache.number++
      },
    )
  }

  send(...args: readonly Argument[]): void {
    if (this.link === undefined || this.hasFailed) return
    if (this.link.waitingBytes > BACKLOG_BYTES_MAX) {
      this.hasFailed = true
      this.link.close()
      return
    }
    this.sentCount++
    this.link.request(args, (reply) => {
      this.replyCount++
      this.#batchEnds.get(this.replyCount)?.()
      this.#batchEnds.delete(this.replyCount)
      if (reply instanceof ReplyError) this.hasFailed = true
      this.#onProgress()
    })
  }

  #beginSync(link: RedisConnection): void {
    const { name, epoch, number, claims } = this.#cache
    for (const { key, owner, endMs } of claims.list()) {
      this.send('aether.hold', name, epoch, number, key, owner, remainingMs(endMs, this.#clock))
    }
    const window = syncWindows.get(link) ?? new SyncWindow(() => performance.now())
    syncWindows.set(link, window)
    window.add((batchBytes) => this.#sendEntries(link, batchBytes))
  }

  /**
   * Sends the next entries, or the end of the sync. Changes follow in order on the same connection,
   * so an entry may be sent twice but is never stale.
   */
  #sendEntries(link: RedisConnection, batchBytes: number) {
    if (!link.isOpen || this.hasFailed || this.#hasSentAll) return undefined
    const startBytes = link.waitingBytes
    const sentBytes = () => link.waitingBytes - startBytes
    while (sentBytes() < batchBytes && !this.hasFailed) {
      if (this.cursor.next(this.#visitor)) continue
      this.#hasSentAll = true
      const acknowledged = this.#sendEnd(link)
      return { sizeBytes: sentBytes(), acknowledged }
    }
    if (this.hasFailed) return undefined
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#batchEnds.set(this.sentCount, resolve)
    return { sizeBytes: sentBytes(), acknowledged: promise }
  }

  #sendEnd(link: RedisConnection): Promise<void> {
    const { name, epoch, number } = this.#cache
    return new Promise((resolve) => {
      link.request(['aether.end', name, epoch, number], (reply) => {
        if (reply instanceof ReplyError) this.hasFailed = true
        else this.#complete()
        resolve()
      })
    })
  }

  #complete(): void {
    this.isComplete = true
    this.#onProgress()
  }
}

function descriptionJson({ settings, uses }: NamedCache): string {
  return JSON.stringify({ settings, uses } satisfies CacheDescription)
}

/**
 * Returns the milliseconds until expiry, or 0 for no expiry. Relative times are sent because clocks
 * differ between machines.
 */
function remainingMs(expiryMs: number, { nowMs }: Clock): number {
  return expiryMs === 0 ? 0 : Math.max(1, expiryMs - nowMs)
}

/**
 * Time that a write waits for its replicas. The wait for a quorum is extended by this time while
 * the backlog shrinks. A write that misses its quorum has an unknown outcome.
 */
const CONFIRM_MS = 2_000

/**
 * Limit on the bytes queued for one replica, enough for several of the largest changes. A replica
 * that falls further behind is disconnected and synced again.
 */
const BACKLOG_BYTES_MAX = 128 * 1_024 ** 2

/** The window of each connection, which the syncs of all caches share. */
const syncWindows = new WeakMap<RedisConnection, SyncWindow>()
