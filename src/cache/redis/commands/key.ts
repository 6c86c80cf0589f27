import { copyEntry } from '../../copy-entry.ts'
import { type Entry, NEVER, type Span } from '../../engine.ts'
import type { NamedCache } from '../../named-cache.ts'
import { type Commands, KEY, KEYS, TWO_KEYS } from '../command.ts'
import { NO_INTEGER, NO_KEY, SYNTAX } from '../errors.ts'
import { compileGlob } from '../glob.ts'
import { decodeLatin1, INT64_LIMIT, parseInteger } from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { HASH, LIST, SET, SORTED_SET, STREAM, STRING } from '../values.ts'

export const KEY_COMMANDS: Commands = {
  del: { arity: -2, keys: KEYS, isWrite: true, run: del },
  unlink: { arity: -2, keys: KEYS, isWrite: true, run: del },
  exists: { arity: -2, keys: KEYS, run: (client) => replyExistingCount(client, () => {}) },
  touch: {
    arity: -2,
    keys: KEYS,
    run: (client) => replyExistingCount(client, (key) => client.cache.engine.find(key)),
  },
  type: {
    arity: 2,
    keys: KEY,
    run: (client) => {
      const { engine } = client.cache
      const entry = engine.peek(client.arg(1))
      client.reply.status(entry === 0 ? 'none' : (TYPE_NAMES[engine.kindOf(entry)] as string))
    },
  },
  expire: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) => expire(client, 'expire', 1_000, client.nowMs),
  },
  pexpire: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) => expire(client, 'pexpire', 1, client.nowMs),
  },
  expireat: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) => expire(client, 'expireat', 1_000, 0),
  },
  pexpireat: {
    arity: -3,
    keys: KEY,
    isWrite: true,
    run: (client) => expire(client, 'pexpireat', 1, 0),
  },
  persist: {
    arity: 2,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const { engine } = client.cache
      const entry = engine.peek(client.arg(1))
      const hasExpiry = entry !== 0 && engine.expiryOf(entry) !== NEVER
      if (hasExpiry) client.cache.expire(client.arg(1), entry, NEVER)
      client.reply.zeroOrOne(hasExpiry)
    },
  },
  ttl: { arity: 2, keys: KEY, run: (client) => replyExpiry(client, 1_000, client.nowMs) },
  pttl: { arity: 2, keys: KEY, run: (client) => replyExpiry(client, 1, client.nowMs) },
  expiretime: { arity: 2, keys: KEY, run: (client) => replyExpiry(client, 1_000, 0) },
  pexpiretime: { arity: 2, keys: KEY, run: (client) => replyExpiry(client, 1, 0) },
  rename: {
    arity: 3,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => {
      if (rename(client)) client.reply.raw(OK)
    },
  },
  renamenx: {
    arity: 3,
    keys: TWO_KEYS,
    isWrite: true,
    run: (client) => {
      const { engine } = client.cache
      // A missing source is an error even if the target exists. `rename` reports it.
      const bothExist = engine.peek(client.arg(2)) !== 0 && engine.peek(client.arg(1)) !== 0
      if (bothExist) return client.reply.zeroOrOne(false)
      if (rename(client)) client.reply.zeroOrOne(true)
    },
  },
  move: { arity: 3, keys: KEY, isWrite: true, run: move },
  copy: { arity: -3, keys: TWO_KEYS, isWrite: true, run: copyCommand },
  keys: { arity: 2, isForScripts: true, run: keys },
  scan: { arity: -2, isForScripts: true, run: scan },
  randomkey: { arity: 1, isForScripts: true, run: randomKey },
  dbsize: {
    arity: 1,
    isForScripts: true,
    run: ({ reply, cache }) => reply.integer(cache.engine.count),
  },
  flushdb: { arity: -1, isForScripts: true, isWrite: true, run: flush },
  flushall: { arity: -1, isForScripts: true, isWrite: true, isForAll: true, run: flushAll },
}

const TYPE_NAMES: Readonly<Record<number, string>> = {
  [STRING]: 'string',
  [HASH]: 'hash',
  [LIST]: 'list',
  [SET]: 'set',
  [SORTED_SET]: 'zset',
  [STREAM]: 'stream',
}

function replyExistingCount(
  client: Client,
  onFound: (key: Span, entry: Entry) => unknown,
): undefined {
  let count = 0
  for (let at = 1; at < client.count; at++) {
    const key = client.arg(at)
    const entry = client.cache.engine.peek(key)
    if (entry === 0) continue
    onFound(key, entry)
    count++
  }
  client.reply.integer(count)
}

function del(client: Client): undefined {
  replyExistingCount(client, (key, entry) => client.cache.delete(key, entry))
}

/** Sets a key's expiry. The request gives it in units of `unitMs`, relative to `sinceMs`. */
function expire(client: Client, name: string, unitMs: number, sinceMs: number): undefined {
  const amount = parseInteger(client.arg(2))
  if (amount === undefined) return client.reply.error(NO_INTEGER)
  const offsetMs = Number(amount) * unitMs
  const timeMs = offsetMs + sinceMs
  if (Math.abs(offsetMs) >= INT64_LIMIT || timeMs >= INT64_LIMIT) {
    return client.reply.error(`ERR invalid expire time in '${name}' command`)
  }
  const options = new Set<string>()
  for (let at = 3; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at))
    if (!EXPIRE_OPTIONS.has(option.toLowerCase())) {
      return client.reply.error(`ERR Unsupported option ${option}`)
    }
    options.add(option.toLowerCase())
  }
  if (options.has('nx') && options.size > 1) {
    const message = 'ERR NX and XX, GT or LT options at the same time are not compatible'
    return client.reply.error(message)
  }
  if (options.has('gt') && options.has('lt')) {
    return client.reply.error('ERR GT and LT options at the same time are not compatible')
  }
  const key = client.arg(1)
  const entry = client.cache.engine.peek(key)
  if (entry === 0) return client.reply.zeroOrOne(false)
  const currentMs = client.cache.engine.expiryOf(entry)
  if (!allowsExpiry(currentMs, timeMs, options)) return client.reply.zeroOrOne(false)
  if (timeMs <= client.nowMs) client.cache.delete(key, entry)
  else client.cache.expire(key, entry, timeMs)
  client.reply.zeroOrOne(true)
}

const EXPIRE_OPTIONS = new Set(['nx', 'xx', 'gt', 'lt'])

/** Reports whether NX, XX, GT and LT allow the new expiry. No expiry counts as an infinite TTL. */
function allowsExpiry(currentMs: number, newMs: number, options: ReadonlySet<string>): boolean {
  if (currentMs === NEVER) return !options.has('xx') && !options.has('gt')
  if (options.has('nx')) return false
  if (options.has('gt')) return newMs > currentMs
  if (options.has('lt')) return newMs < currentMs
  return true
}

/**
 * Replies with the key's expiry relative to `sinceMs`, rounded to `unitMs`. The reply is -1 if the
 * key does not expire, and -2 if it is missing.
 */
function replyExpiry(client: Client, unitMs: number, sinceMs: number): undefined {
  const { engine } = client.cache
  const entry = engine.peek(client.arg(1))
  if (entry === 0) return client.reply.integer(-2)
  const expiryMs = engine.expiryOf(entry)
  if (expiryMs === NEVER) return client.reply.integer(-1)
  client.reply.integer(Math.floor((expiryMs - sinceMs + unitMs / 2) / unitMs))
}

/** Renames the request's key. Replies with an error and returns false on failure. */
function rename(client: Client): boolean {
  const { cache } = client
  const entry = cache.engine.peek(client.arg(1))
  if (entry === 0) {
    client.reply.error(NO_KEY)
    return false
  }
  if (cache.rename(client.arg(1), entry, client.arg(2))) return true
  client.reply.limitError(`ERR not enough memory in the cache '${cache.name}' to rename the key`)
  return false
}

/** Copies an entry. Replies with an error and returns false if the target has no room for it. */
function copyOrReject(client: Client, key: Span, target: NamedCache, targetKey: Span): boolean {
  // The copy may run out of memory after it has replaced an entry, which must then be restored.
  if (target.engine.peek(targetKey) !== 0) client.service.beginUndoable()
  if (copyEntry(client.cache, key, target, targetKey)) return true
  target.failForMemory()
  client.reply.limitError(`OOM not enough memory in the cache '${target.name}' to copy the key`)
  return false
}

function copyCommand(client: Client): undefined {
  let database: Span | undefined
  let isReplacing = false
  for (let at = 3; at < client.count; at++) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (option === 'replace') isReplacing = true
    else if (option === 'db' && at + 1 < client.count) database = client.arg(++at)
    else return client.reply.error(SYNTAX)
  }
  const target = targetDatabase(client, database)
  if (target === undefined) return
  const [from, to] = [client.arg(1), client.arg(2)]
  if (target === client.cache && decodeLatin1(from) === decodeLatin1(to)) {
    return client.reply.error(SAME_OBJECT)
  }
  const sourceExists = client.cache.engine.peek(from) !== 0
  const isFree = isReplacing || target.engine.peek(to) === 0
  if (!sourceExists || !isFree) return client.reply.zeroOrOne(false)
  if (!copyOrReject(client, from, target, to)) return
  target.notify('copy_to', to)
  client.reply.zeroOrOne(true)
}

function move(client: Client): undefined {
  const target = targetDatabase(client, client.arg(2))
  if (target === undefined) return
  if (target === client.cache) return client.reply.error(SAME_OBJECT)
  const key = client.arg(1)
  const { cache } = client
  const entry = cache.engine.peek(key)
  if (entry === 0 || target.engine.peek(key) !== 0) return client.reply.zeroOrOne(false)
  if (!copyOrReject(client, key, target, key)) return
  // Look the source up again: making room for the copy may have evicted it.
  const old = cache.engine.peek(key)
  if (old !== 0) cache.remove(key, old)
  cache.notify('move_from', key)
  target.notify('move_to', key)
  client.reply.zeroOrOne(true)
}

/**
 * Returns the target database of COPY or MOVE, by default the selected database. Replies with an
 * error and returns undefined if the database is invalid or on another node.
 */
function targetDatabase(client: Client, databaseArg: Span | undefined): NamedCache | undefined {
  if (databaseArg === undefined) return client.cache
  const database = decodeLatin1(databaseArg)
  const target = client.cacheOf(database)
  if (parseInteger(databaseArg) === undefined) return client.reply.error(NO_INTEGER)
  if (!client.canSelect(database)) return client.reply.error('ERR DB index is out of range')
  if (target === undefined) {
    return client.reply.error(
      `ERR database ${database} is on another node: read the entry, then write it to that database`,
    )
  }
  return target
}

const SAME_OBJECT = 'ERR source and destination objects are the same'

function keys(client: Client): undefined {
  const { engine } = client.cache
  const matches = compileGlob(client.arg(1))
  const found: Uint8Array[] = []
  let cursor = 0
  do {
    cursor = engine.scan(cursor, (entry) => {
      const key = engine.keyOf(entry)
      if (matches(key)) found.push(key)
    })
  } while (cursor !== 0)
  client.reply.array(found.length)
  for (const key of found) client.reply.bulk(key)
}

function scan(client: Client): undefined {
  const start = parseInteger(client.arg(1))
  if (start === undefined || start < 0) return client.reply.error('ERR invalid cursor')
  let count = DEFAULT_SCAN_COUNT
  let matches = (_key: Uint8Array) => true
  let type: string | undefined
  for (let at = 2; at < client.count; at += 2) {
    const option = decodeLatin1(client.arg(at)).toLowerCase()
    if (at + 1 === client.count) return client.reply.error(SYNTAX)
    const value = client.arg(at + 1)
    if (option === 'count') {
      const requestedCount = parseInteger(value)
      if (requestedCount === undefined) return client.reply.error(NO_INTEGER)
      if (requestedCount < 1) return client.reply.error(SYNTAX)
      count = Number(requestedCount)
    } else if (option === 'match') matches = compileGlob(value)
    else if (option === 'type') type = decodeLatin1(value).toLowerCase()
    else return client.reply.error(SYNTAX)
  }
  const { engine } = client.cache
  const found: Uint8Array[] = []
  // The engine's cursors have 32 bits.
  let cursor = Number(start) % 2 ** 32
  let scannedCount = 0
  let steps = 0
  do {
    steps++
    cursor = engine.scan(cursor, (entry) => {
      scannedCount++
      const key = engine.keyOf(entry)
      const matchesType = type === undefined || TYPE_NAMES[engine.kindOf(entry)] === type
      if (matchesType && matches(key)) found.push(key)
    })
  } while (cursor !== 0 && scannedCount < count && steps <= SCAN_STEPS_MAX)
  client.reply.array(2)
  client.reply.text(`${cursor}`)
  client.reply.array(found.length)
  for (const key of found) client.reply.bulk(key)
}

const DEFAULT_SCAN_COUNT = 10
/**
 * Limits one SCAN to about 100 µs. Many entries of other caches may lie between this cache's
 * entries.
 */
const SCAN_STEPS_MAX = 10_000

function randomKey(client: Client): undefined {
  const { engine } = client.cache
  if (engine.count === 0) return client.reply.null()
  let cursor = client.service.random()
  let found: Uint8Array | undefined
  // Allow a second pass, since the random cursor may start after the last entry.
  for (let passes = 0; found === undefined && passes < 2;) {
    cursor = engine.scan(cursor, (entry) => {
      found ??= engine.keyOf(entry)
    })
    if (cursor === 0) passes++
  }
  if (found === undefined) client.reply.null()
  else client.reply.bulk(found)
}

function flush(client: Client): undefined {
  if (!hasValidFlushOptions(client)) return client.reply.error(SYNTAX)
  client.cache.clear()
  client.reply.raw(OK)
}

function flushAll(client: Client): undefined {
  if (!hasValidFlushOptions(client)) return client.reply.error(SYNTAX)
  const caches = client.allDatabases()
  if (caches === undefined) {
    return client.reply.error('TRYAGAIN some databases are not served by this node at the moment')
  }
  for (const cache of caches) cache.clear()
  client.reply.raw(OK)
}

function hasValidFlushOptions(client: Client): boolean {
  if (client.count === 1) return true
  return client.count === 2 && /^(a?sync)$/i.test(decodeLatin1(client.arg(1)))
}
