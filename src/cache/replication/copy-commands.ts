import type { CachePlacement } from '../cache-placement.ts'
import type { Caches } from '../caches.ts'
import { reportOf } from '../control/administration.ts'
import { copyInto, copyItemInto, deleteFrom, deleteItemFrom, renameIn } from '../engine.ts'
import type { NamedCache } from '../named-cache.ts'
import { wholeCacheOf } from '../partitions.ts'
import {
  type Client,
  type Command,
  type Commands,
  decodeUtf8,
  numberAt,
  OK,
} from '../redis/index.ts'
import { type CacheDescription, DEFAULT_SETTINGS } from '../settings.ts'
import type { History } from './history.ts'

export type CopyParts = {
  readonly caches: Caches
  readonly table: () => CachePlacement | undefined
  /** Returns the caches that this process leads and may serve now. */
  readonly led: () => readonly NamedCache[]
  /** Returns false while this process is cut off from the majority and may have lost leadership. */
  readonly mayAnswer: () => boolean
  /** Records another process's heartbeat and placement epoch. Returns the local epoch. */
  readonly heardFrom: (node: string, epoch: number) => number
  /**
   * Sends the local copy of a cache to another node. Returns false if there is no local copy or the
   * node is unreachable.
   */
  readonly copyTo: (cache: string, node: string) => boolean
}

type Change = (client: Client, cache: NamedCache) => unknown

/**
 * Returns the commands that caching processes send each other.
 *
 * In the replication stream from a cache's leader to a replica, `aether.begin` is followed by all
 * entries and `aether.end`, unless the replica is already up to date. The first three arguments of
 * each change are the cache, the epoch and the sequence number.
 */
export function copyCommands(parts: CopyParts): Commands {
  const change = (apply: Change) => changeHandler(parts.caches, apply)
  return {
    ...coordinationCommands(parts),
    'aether.begin': peerOnly(6, (client) => beginCopy(client, parts)),
    'aether.end': peerOnly(
      4,
      change((_, cache) => {
        cache.isPartial = false
        cache.onCopied?.()
      }),
    ),
    'aether.configure': peerOnly(
      5,
      change((client, cache) =>
        applyDescription(parts.caches, cache, JSON.parse(decodeUtf8(client.arg(4)))),
      ),
    ),
    'aether.put': peerOnly(
      8,
      change((client, { engine }) => {
        const [key, value] = [client.arg(4), client.arg(5)]
        copyInto(engine, key, value, numberAt(client, 6), expiryAt(client, 7))
      }),
    ),
    'aether.expire': peerOnly(
      6,
      change((client, { engine }) => {
        const entry = engine.peek(client.arg(4))
        if (entry !== 0) engine.expire(entry, expiryAt(client, 5))
      }),
    ),
    'aether.delete': peerOnly(
      5,
      change((client, { engine }) => deleteFrom(engine, client.arg(4))),
    ),
    'aether.rename': peerOnly(
      6,
      change((client, { engine }) => renameIn(engine, client.arg(4), client.arg(5))),
    ),
    'aether.put-item': peerOnly(
      7,
      change((client, { engine }) => {
        copyItemInto(engine, client.arg(4), client.arg(5), client.arg(6))
      }),
    ),
    'aether.delete-item': peerOnly(
      6,
      change((client, { engine }) => deleteItemFrom(engine, client.arg(4), client.arg(5))),
    ),
    'aether.hold': peerOnly(
      7,
      change((client, { claims }) => {
        const [key, owner] = [decodeUtf8(client.arg(4)), decodeUtf8(client.arg(5))]
        claims.set({ key, owner, endMs: expiryAt(client, 6) }, client.nowMs)
      }),
    ),
    'aether.clear': peerOnly(
      4,
      change((_, { engine }) => engine.clear()),
    ),
  }
}

/**
 * Returns a handler that applies a change to a replica. It rejects changes from a former leader.
 */
function changeHandler(caches: Caches, apply: Change) {
  return (client: Client): undefined => {
    const cache = caches.find(decodeUtf8(client.arg(1)))
    if (cache?.leader !== client) return client.reply.error(OUTDATED)
    apply(client, cache)
    cache.copiedCount++
    if (!cache.isPartial) {
      cache.epoch = numberAt(client, 2)
      cache.number = numberAt(client, 3)
    }
    return client.reply.raw(OK)
  }
}

function applyDescription(
  caches: Caches,
  cache: NamedCache,
  { settings, uses }: CacheDescription,
): void {
  cache.uses = uses
  caches.learnFromUses(cache.name, uses)
  caches.configure(cache, settings)
}

/**
 * Accepts the client as the cache's leader, unless its placement epoch is outdated. Replies 1 if
 * the local copy is up to date. Otherwise clears the copy and replies 0.
 */
function beginCopy(client: Client, { caches, table }: CopyParts): undefined {
  const name = decodeUtf8(client.arg(1))
  if (numberAt(client, 2) < (table()?.epoch ?? 0)) return client.reply.error(OUTDATED)
  const description: CacheDescription = JSON.parse(decodeUtf8(client.arg(5)))
  const cache = caches.open(name, description.settings)
  applyDescription(caches, cache, description)
  const [epoch, number] = [numberAt(client, 3), numberAt(client, 4)]
  const isUpToDate = cache.epoch === epoch && cache.number === number && !cache.isPartial
  cache.leader = client
  if (isUpToDate) {
    cache.onCopied?.()
    return client.reply.integer(1)
  }
  cache.engine.clear()
  cache.isPartial = true
  cache.epoch = epoch
  cache.number = number
  return client.reply.integer(0)
}

/** Returns the commands that processes send each other for coordination and administration. */
function coordinationCommands({
  caches,
  table,
  led,
  mayAnswer,
  heardFrom,
  copyTo,
}: CopyParts): Commands {
  return {
    /**
     * Returns this copy's replication position to the next leader, and rejects the old leader's
     * writes from then on.
     */
    'aether.history': peerOnly(3, (client) => {
      if (numberAt(client, 2) < (table()?.epoch ?? 0)) return client.reply.error(OUTDATED)
      const cache = caches.find(decodeUtf8(client.arg(1)))
      if (cache !== undefined) cache.leader = undefined
      const { epoch = 0, number = 0, isPartial = false } = cache ?? {}
      client.reply.text(JSON.stringify({ epoch, number, isPartial } satisfies History))
    }),
    /**
     * Opens a cache that the sender holds and this process should lead, so that this process takes
     * it over.
     */
    'aether.held': peerOnly(2, (client) => {
      caches.open(decodeUtf8(client.arg(1)))
      return client.reply.raw(OK)
    }),
    'aether.copy': peerOnly(3, (client) => {
      const isSent = copyTo(decodeUtf8(client.arg(1)), decodeUtf8(client.arg(2)))
      return isSent ? client.reply.raw(OK) : client.reply.error('ERR there is nothing to copy')
    }),
    /**
     * Drops the local copy. The leader sends this once all of the cache's replicas are complete.
     */
    'aether.release': peerOnly(3, (client) => {
      const cache = caches.find(decodeUtf8(client.arg(1)))
      if (numberAt(client, 2) !== table()?.epoch) return client.reply.error(OUTDATED)
      if (cache !== undefined) {
        cache.leader = undefined
        cache.engine.clear()
        // Resetting the settings also deletes the cache's file.
        caches.configure(cache, DEFAULT_SETTINGS)
        Object.assign(cache, { epoch: 0, number: 0, isPartial: false } satisfies History)
      }
      return client.reply.raw(OK)
    }),
    'aether.beat': peerOnly(3, (client) =>
      client.reply.integer(heardFrom(decodeUtf8(client.arg(1)), numberAt(client, 2))),
    ),
    'aether.table': peerOnly(1, (client) => client.reply.text(JSON.stringify(table() ?? null))),
    'aether.reports': peerOnly(1, (client) =>
      mayAnswer()
        ? client.reply.text(JSON.stringify(led().map(reportOf)))
        : client.reply.error('TRYAGAIN this node cannot reach a majority'),
    ),
    'aether.purge': peerOnly(2, (client) => {
      caches.purge(decodeUtf8(client.arg(1)))
      return client.reply.raw(OK)
    }),
    'aether.empty': peerOnly(2, (client) => {
      const name = decodeUtf8(client.arg(1))
      for (const cache of led()) if (wholeCacheOf(cache.name) === name) cache.clear()
      return client.reply.raw(OK)
    }),
  }
}

function peerOnly(arity: number, run: (client: Client) => undefined): Command {
  return { arity, isPeerOnly: true, isLocal: true, run }
}

/** Converts the time-to-live argument at `index` to a local expiry time. 0 means no expiry. */
function expiryAt(client: Client, index: number): number {
  const ttlMs = numberAt(client, index)
  return ttlMs === 0 ? 0 : client.nowMs + ttlMs
}

export const OUTDATED = 'ERR another process leads this cache now'
