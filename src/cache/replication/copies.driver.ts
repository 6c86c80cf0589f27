import type { Changes } from '../changes.ts'
import type { Claim } from '../claims.ts'
import type { Kind, Span } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import { type Argument, ReplyError } from '../redis/index.ts'
import type { RedisConnection } from '../redis/protocol/connection.tcp.ts'
import type { CacheDescription } from '../settings.ts'
import { SnapshotCursor, type Visitor } from '../snapshot-cursor.ts'

type Clock = { readonly nowMs: number }

/**
 * Keeps the replicas of a cache that this process leads like the original: first they get all
 * entries, then every change.
 */
export class Copies implements Changes {
  readonly #cache: NamedCache
  readonly #clock: Clock
  readonly #copies = new Map<string, Copy>()
  #epoch = 0
  /** The replicas are known. */
  #isUsed = false
  /**
   * The changes so far, and how many of them nobody waits for any more: replicas have them, or too
   * few have taken them in time.
   */
  #made = 0
  #decided = 0
  /** Called when a copy has got something. */
  readonly #progress = new Set<() => void>()

  constructor(cache: NamedCache, clock: Clock) {
    this.#cache = cache
    this.#clock = clock
    cache.changes = this
  }

  /** Whether all replicas that the table of this epoch wants have everything. */
  areCompleteIn(epoch: number): boolean {
    const areKnown = this.#isUsed && this.#epoch === epoch
    return areKnown && [...this.#copies.values()].every(({ isComplete }) => isComplete)
  }

  /** The replicas are these, over these connections; undefined for one that is not reached. */
  use(epoch: number, links: ReadonlyMap<string, RedisConnection | undefined>): void {
    this.#epoch = epoch
    this.#isUsed = true
    for (const [node, copy] of this.#copies) {
      const isWanted = links.has(node) && links.get(node) === copy.link
      if (isWanted && !copy.hasFailed) continue
      // One that is still being filled stops, since it hears of no more changes.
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

  /** Sends nothing more. */
  close(): void {
    this.#leave()
    this.#notify()
    if (this.#cache.changes === this) this.#cache.changes = undefined
  }

  /**
   * Resolves with whether `count` replicas have all that was written until now, and not only the
   * last of it. Undefined when there is nothing to wait for.
   */
  confirm(count: number): Promise<boolean> | undefined {
    const made = this.#made
    if (made === this.#decided) return undefined
    const sent = this.#sent()
    // Copies that begin later have it from their beginning.
    const has = (copy: Copy) =>
      copy.isComplete && !copy.hasFailed && copy.answered >= (sent.get(copy) ?? 0)
    const isDone = () => [...this.#copies.values()].filter(has).length >= count
    // The changes of a long script may take longer than those of others.
    const backlog = () => {
      const left = [...sent].map(([copy, wanted]) => Math.max(0, wanted - copy.answered))
      return left.sort((a, b) => a - b)[count - 1] ?? 0
    }
    return this.#wait(isDone, backlog).then((isConfirmed) => {
      this.#decided = Math.max(this.#decided, made)
      return isConfirmed
    })
  }

  /**
   * Resolves when every replica has what was written until now, also while it does not have all
   * entries yet. Goes on without one that is not reached in time.
   */
  async spread(): Promise<true> {
    const sent = this.#sent()
    const has = (copy: Copy) => {
      const wanted = sent.get(copy)
      const isThere = copy.link !== undefined && !copy.hasFailed
      return isThere && (wanted === undefined ? copy.isComplete : copy.answered >= wanted)
    }
    await this.#wait(() => [...this.#copies.values()].every(has))
    return true
  }

  #sent(): ReadonlyMap<Copy, number> {
    return new Map([...this.#copies.values()].map((copy) => [copy, copy.sent]))
  }

  /** False when it takes too long, and `backlog` has not shrunk meanwhile. */
  #wait(isDone: () => boolean, backlog = () => 0): Promise<boolean> {
    return new Promise((resolve) => {
      let before = backlog()
      const finish = (hasEnded: boolean) => {
        clearTimeout(timer)
        this.#progress.delete(poll)
        resolve(hasEnded)
      }
      const poll = () => {
        if (isDone()) finish(true)
      }
      const timer = setTimeout(() => {
        const left = backlog()
        if (left === 0 || left >= before) return finish(false)
        before = left
        timer.refresh()
      }, CONFIRM_MS)
      this.#progress.add(poll)
      poll()
    })
  }

  put(key: Span, value: Span, kind: Kind, expiryMs: number): void {
    const left = leftOf(expiryMs, this.#clock)
    this.#send('put', key, value, kind, left)
  }

  expire(key: Span, expiryMs: number): void {
    this.#send('expire', key, leftOf(expiryMs, this.#clock))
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
    this.#send('hold', key, owner, leftOf(endMs, this.#clock))
  }

  /** There may be other replicas now. */
  configured(): void {
    this.#isUsed = false
    this.#count()
    for (const copy of this.#copies.values()) copy.configure()
  }

  /** A copy that is still being filled would go on with what is over. */
  #leave(): void {
    for (const copy of this.#copies.values()) copy.hasFailed = true
    this.#copies.clear()
  }

  /** Gives the next change its epoch and number. */
  #count(): void {
    const cache = this.#cache
    this.#made++
    cache.number = cache.epoch === this.#epoch ? cache.number + 1 : 1
    cache.epoch = this.#epoch
  }

  #send(change: string, ...args: readonly Argument[]): void {
    const cache = this.#cache
    this.#count()
    for (const copy of this.#copies.values()) {
      copy.send(`aether.${change}`, cache.name, cache.epoch, cache.number, ...args)
    }
  }

  #notify(): void {
    for (const poll of this.#progress) poll()
  }
}

/** What another process has of a cache. */
export class Copy {
  readonly link: RedisConnection | undefined
  readonly #cache: NamedCache
  readonly #clock: Clock
  readonly #progress: () => void
  readonly cursor: SnapshotCursor
  sent = 0
  answered = 0
  isComplete = false
  hasFailed = false

  constructor(
    cache: NamedCache,
    clock: Clock,
    epoch: number,
    link: RedisConnection | undefined,
    progress: () => void,
  ) {
    this.link = link
    this.#cache = cache
    this.#clock = clock
    this.#progress = progress
    this.cursor = new SnapshotCursor(cache.engine)
    const { name, epoch: changed, number } = cache
    link?.request(['aether.begin', name, epoch, changed, number, aboutOf(cache)], (reply) => {
      if (reply instanceof ReplyError) this.hasFailed = true
      // The replica has the same entries already, from before the roles changed.
      else if (reply === 1) this.#complete()
      else this.#begin()
    })
  }

  readonly #visitor: Visitor = {
    put: (key, value, kind, expiryMs) => {
      const { name, epoch, number } = this.#cache
      const left = leftOf(expiryMs, this.#clock)
      this.send('aether.put', name, epoch, number, key, value, kind, left)
    },
    putItem: (key, item, value) => {
      const { name, epoch, number } = this.#cache
      this.send('aether.put-item', name, epoch, number, key, item, value)
    },
  }

  /** Sends all entries once. */
  static send(cache: NamedCache, clock: Clock, epoch: number, link: RedisConnection): void {
    new Copy(cache, clock, epoch, link, () => {})
  }

  /** Sends the settings, as the last change. */
  configure(): void {
    const cache = this.#cache
    const { name, epoch, number } = cache
    this.link?.request(['aether.configure', name, epoch, number, aboutOf(cache)], (reply) => {
      if (!(reply instanceof ReplyError)) return
      // An older version does not know the request. It drops its entries when the next sync brings
      // other settings, and must not consider itself up to date then.
      this.hasFailed = true
      cache.number++
    })
  }

  send(...args: readonly Argument[]): void {
    if (this.link === undefined || this.hasFailed) return
    if (this.link.waitingBytes > BACKLOG_BYTES_MAX) {
      this.hasFailed = true
      this.link.close()
      return
    }
    this.sent++
    this.link.request(args, (reply) => {
      this.answered++
      if (reply instanceof ReplyError) this.hasFailed = true
      this.#progress()
    })
  }

  #begin(): void {
    const { name, epoch, number, claims } = this.#cache
    for (const { key, owner, endMs } of claims.list()) {
      this.send('aether.hold', name, epoch, number, key, owner, leftOf(endMs, this.#clock))
    }
    this.#fill()
  }

  /**
   * Sends all entries as they are now, some at a time. Changes to them follow in order, so an entry
   * may be sent twice and is never out of date.
   */
  #fill(): void {
    const { link } = this
    if (link?.isOpen !== true || this.hasFailed) return
    while (link.waitingBytes < FILL_BYTES) {
      if (this.cursor.next(this.#visitor)) continue
      link.request(
        ['aether.end', this.#cache.name, this.#cache.epoch, this.#cache.number],
        (it) => {
          if (it instanceof ReplyError) this.hasFailed = true
          else this.#complete()
        },
      )
      return
    }
    setTimeout(() => this.#fill(), FILL_MS)
  }

  #complete(): void {
    this.isComplete = true
    this.#progress()
  }
}

function aboutOf({ settings, uses }: NamedCache): string {
  return JSON.stringify({ settings, uses } satisfies CacheDescription)
}

/** Milliseconds until it expires; 0 for never. Clocks of other machines differ. */
function leftOf(expiryMs: number, { nowMs }: Clock): number {
  return expiryMs === 0 ? 0 : Math.max(1, expiryMs - nowMs)
}

/** A write that has not reached its quorum by then has an unknown outcome. */
const CONFIRM_MS = 2_000

/**
 * Changes that a replica has not taken: several of the largest. One that is further behind gets all
 * entries anew.
 */
const BACKLOG_BYTES_MAX = 128 * 1_024 ** 2

/**
 * As much as a connection between machines carries in some milliseconds, so that changes are not
 * held up behind it.
 */
const FILL_BYTES = 1_024 * 1_024
const FILL_MS = 5
