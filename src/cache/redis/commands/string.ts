import { NEVER, type Span, spanOf } from '../../engine.ts'
import { type Commands, KEY, KEYS } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { parseExpiry } from '../expiry-option.ts'
import {
  decimalText,
  decodeLatin1,
  INT64_MIN,
  parseDecimal,
  parseInteger,
  sumOf,
} from '../protocol/number.ts'
import { OK } from '../protocol/reply.ts'
import type { Client } from '../server/client.ts'
import { STRING } from '../values.ts'

const PAIRS = [1, -1, 2] as const

export const STRING_COMMANDS: Commands = {
  get: { arity: 2, keys: KEY, run: get },
  set: { arity: -3, keys: KEY, isWrite: true, run: set },
  setnx: {
    arity: 3,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const exists = client.cache.engine.peek(client.arg(1)) !== 0
      if (exists) return client.reply.zeroOrOne(false)
      if (store(client, client.arg(1), client.arg(2))) client.reply.zeroOrOne(true)
    },
  },
  setex: { arity: 4, keys: KEY, isWrite: true, run: (client) => setWithTtl(client, 'ex') },
  psetex: { arity: 4, keys: KEY, isWrite: true, run: (client) => setWithTtl(client, 'px') },
  getset: {
    arity: 3,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const replyStart = client.reply.size
      if (replyValue(client) === undefined) return
      const replyEnd = client.reply.size
      const isStored = store(client, client.arg(1), client.arg(2))
      // Remove the old value from the reply, so that only the error remains.
      if (!isStored) client.reply.remove(replyStart, replyEnd)
    },
  },
  getdel: {
    arity: 2,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const entry = replyValue(client)
      if (entry) client.cache.delete(client.arg(1), entry)
    },
  },
  getex: { arity: -2, keys: KEY, isWrite: true, run: getex },
  mget: {
    arity: -2,
    keys: KEYS,
    run: (client) => {
      const { engine } = client.cache
      client.reply.array(client.count - 1)
      for (let at = 1; at < client.count; at++) {
        const entry = engine.find(client.arg(at))
        if (entry === 0 || engine.kindOf(entry) !== STRING) client.reply.null()
        else client.reply.value(engine, entry)
      }
    },
  },
  mset: { arity: -3, keys: PAIRS, isWrite: true, run: mset },
  msetnx: {
    arity: -3,
    keys: PAIRS,
    isWrite: true,
    run: (client) => {
      if (client.count % 2 === 0) return client.reply.error(arityError('msetnx'))
      for (let at = 1; at < client.count; at += 2) {
        if (client.cache.engine.peek(client.arg(at)) !== 0) return client.reply.zeroOrOne(false)
      }
      if (storeAll(client)) client.reply.zeroOrOne(true)
    },
  },
  strlen: { arity: 2, keys: KEY, run: strlen },
  append: {
    arity: 3,
    keys: KEY,
    isWrite: true,
    run: (client) => {
      const { bytes, start, end } = client.arg(2)
      updateValue(client, (value) => {
        const longer = new Uint8Array(value.length + end - start)
        longer.set(value)
        longer.set(bytes.subarray(start, end), value.length)
        return longer
      })
    },
  },
  setrange: { arity: 4, keys: KEY, isWrite: true, run: setrange },
  getrange: { arity: 4, keys: KEY, run: getrange },
  substr: { arity: 4, keys: KEY, run: getrange },
  incr: { arity: 2, keys: KEY, isWrite: true, run: (client) => incrementBy(client, 1) },
  decr: { arity: 2, keys: KEY, isWrite: true, run: (client) => incrementBy(client, -1) },
  incrby: { arity: 3, keys: KEY, isWrite: true, run: (client) => incrementByArgument(client, 1) },
  decrby: { arity: 3, keys: KEY, isWrite: true, run: (client) => incrementByArgument(client, -1) },
  incrbyfloat: { arity: 3, keys: KEY, isWrite: true, run: incrbyfloat },
}

function strlen(client: Client): undefined {
  const entry = client.find(client.arg(1))
  if (entry === undefined) return
  client.reply.integer(entry === 0 ? 0 : client.cache.engine.valueSizeOf(entry))
}

function get(client: Client): undefined {
  replyValue(client)
}

/**
 * Replies with the value of the first key, or null. Returns the entry, 0 if the key is missing, or
 * undefined after an error reply. This is a read, even if the command also writes.
 */
function replyValue(client: Client): number | undefined {
  const entry = client.find(client.arg(1), STRING, true)
  if (entry === undefined) return undefined
  if (entry === 0) client.reply.null()
  else client.reply.value(client.cache.engine, entry)
  return entry
}

/**
 * Stores a string with the default TTL. Replies with an error and returns false if it is too large,
 * or there is no room.
 */
function store(client: Client, key: Span, value: Span): boolean {
  return client.put(key, value, STRING, client.cache.expiryFrom(client.nowMs))
}

function set(client: Client): undefined {
  const key = client.arg(1)
  if (client.count === 3) {
    if (store(client, key, client.arg(2))) client.reply.raw(OK)
    return
  }
  const options = parseSetOptions(client)
  if (typeof options === 'string') return client.reply.error(options)
  const entry = client.cache.engine.peek(key)
  const satisfiedCondition = entry === 0 ? 'nx' : 'xx'
  const shouldSet = options.condition === undefined || options.condition === satisfiedCondition
  const replyStart = client.reply.size
  if (options.returnsOld) {
    const hasWrongType = replyValue(client) === undefined
    if (hasWrongType) return
  }
  const replyEnd = client.reply.size
  if (shouldSet) {
    const expiryMs = expiryAfterSet(client, entry, options)
    if (!client.put(key, client.arg(2), STRING, expiryMs)) {
      // Remove the old value from the reply, so that only the error remains.
      client.reply.remove(replyStart, replyEnd)
      return
    }
    if (options.expiryMs !== undefined) client.cache.notify('expire', key)
  }
  if (options.returnsOld) return
  if (shouldSet) client.reply.raw(OK)
  else client.reply.null()
}

/** Returns the expiry that SET gives a key. `entry` is 0 if the key is missing. */
function expiryAfterSet({ cache, nowMs }: Client, entry: number, options: SetOptions): number {
  if (options.keepsTtl && entry !== 0) return cache.engine.expiryOf(entry)
  return options.expiryMs ?? cache.expiryFrom(nowMs)
}

type SetOptions = {
  condition: 'nx' | 'xx' | undefined
  returnsOld: boolean
  keepsTtl: boolean
  expiryMs: number | undefined
}

/** Parses the options of SET. Returns them or an error. */
function parseSetOptions(client: Client): SetOptions | string {
  const options: SetOptions = {
    condition: undefined,
    returnsOld: false,
    keepsTtl: false,
    expiryMs: undefined,
  }
  for (let at = 3; at < client.count; at++) {
    const word = decodeLatin1(client.arg(at)).toLowerCase()
    const hasExpiry = options.keepsTtl || options.expiryMs !== undefined
    const hasOtherCondition = options.condition !== undefined && options.condition !== word
    if (word === 'get') {
      options.returnsOld = true
    } else if ((word === 'nx' || word === 'xx') && !hasOtherCondition) {
      options.condition = word
    } else if (word === 'keepttl' && !hasExpiry) {
      options.keepsTtl = true
    } else if (!hasExpiry && at + 1 < client.count) {
      const expiry = parseExpiry(word, client.arg(++at), client.nowMs, 'set')
      if (typeof expiry === 'string') return expiry
      options.expiryMs = expiry
    } else {
      return SYNTAX
    }
  }
  return options
}

function setWithTtl(client: Client, unit: 'ex' | 'px'): undefined {
  const name = unit === 'ex' ? 'setex' : 'psetex'
  const expiry = parseExpiry(unit, client.arg(2), client.nowMs, name)
  if (typeof expiry === 'string') return client.reply.error(expiry)
  if (!client.put(client.arg(1), client.arg(3), STRING, expiry)) return
  client.cache.notify('expire', client.arg(1))
  client.reply.raw(OK)
}

function getex(client: Client): undefined {
  if (client.count === 2) return get(client)
  const expiry = parseGetexOption(client)
  if (typeof expiry === 'string') return client.reply.error(expiry)
  const entry = replyValue(client)
  if (entry) client.cache.expire(client.arg(1), entry, expiry)
}

/** Parses the option of GETEX. Returns the new expiry or an error. */
function parseGetexOption(client: Client): number | string {
  const option = decodeLatin1(client.arg(2)).toLowerCase()
  if (option === 'persist' && client.count === 3) return NEVER
  if (client.count !== 4) return SYNTAX
  return parseExpiry(option, client.arg(3), client.nowMs, 'getex')
}

function mset(client: Client): undefined {
  if (client.count % 2 === 0) return client.reply.error(arityError('mset'))
  if (storeAll(client)) client.reply.raw(OK)
}

/**
 * Stores all pairs of MSET. On failure, replies with an error and returns false. If any pair is too
 * large, nothing is stored.
 */
function storeAll(client: Client): boolean {
  for (let at = 1; at < client.count; at += 2) {
    const [key, value] = [client.arg(at), client.arg(at + 1)]
    const fits = client.cache.engine.canHold(key.end - key.start, value.end - value.start)
    // Storing this pair fails, and sends the error.
    if (!fits) return store(client, key, value)
  }
  for (let at = 1; at < client.count; at += 2) {
    if (!store(client, client.arg(at), client.arg(at + 1))) return false
  }
  return true
}

function arityError(name: string): string {
  return `ERR wrong number of arguments for '${name}' command`
}

/** Transforms the first key's value, keeps its expiry, and replies with the new length. */
function updateValue(client: Client, transform: (value: Uint8Array) => Uint8Array): undefined {
  const key = client.arg(1)
  const entry = client.find(key)
  if (entry === undefined) return
  const value = transform(entry === 0 ? new Uint8Array(0) : client.valueOf(entry))
  if (replaceValue(client, key, value)) client.reply.integer(value.length)
}

/**
 * Stores a new value and keeps the key's expiry; a new key gets the default TTL. Replies with an
 * error and returns false if the value is too large, or there is no room.
 */
export function replaceValue(client: Client, key: Span, value: Uint8Array): boolean {
  const { cache, nowMs } = client
  const entry = cache.engine.peek(key)
  const expiryMs = entry === 0 ? cache.expiryFrom(nowMs) : cache.engine.expiryOf(entry)
  return client.put(key, spanOf(value), STRING, expiryMs)
}

function setrange(client: Client): undefined {
  const offset = parseInteger(client.arg(2))
  if (offset === undefined) return client.reply.error(NO_INTEGER)
  if (offset < 0) return client.reply.error('ERR offset is out of range')
  const { bytes, start, end } = client.arg(3)
  if (end === start) return strlen(client)
  const neededBytes = Number(offset) + end - start
  if (neededBytes > client.service.valueBytesMax) {
    return client.reply.limitError('ERR string exceeds maximum allowed size (proto-max-bulk-len)')
  }
  updateValue(client, (value) => {
    const changed = new Uint8Array(Math.max(value.length, neededBytes))
    changed.set(value)
    changed.set(bytes.subarray(start, end), Number(offset))
    return changed
  })
}

function getrange(client: Client): undefined {
  const from = parseInteger(client.arg(2))
  const to = parseInteger(client.arg(3))
  if (from === undefined || to === undefined) return client.reply.error(NO_INTEGER)
  const entry = client.find(client.arg(1))
  if (entry === undefined) return
  const value = entry === 0 ? new Uint8Array(0) : client.valueOf(entry)
  const resolveIndex = (at: number) => (at < 0 ? Math.max(0, value.length + at) : at)
  const isBackwards = from < 0 && to < 0 && from > to
  const endsBeforeValue = to < 0 && Number(to) + value.length < 0
  const start = resolveIndex(Number(from))
  const end = endsBeforeValue ? 0 : resolveIndex(Number(to)) + 1
  client.reply.bulk(isBackwards ? value.subarray(0, 0) : value.subarray(start, end))
}

function incrementByArgument(client: Client, sign: 1 | -1): undefined {
  const amount = parseInteger(client.arg(2))
  if (amount === undefined) return client.reply.error(NO_INTEGER)
  if (sign === -1 && amount === INT64_MIN) {
    return client.reply.error('ERR decrement would overflow')
  }
  incrementBy(client, sign === 1 ? amount : -amount)
}

function incrementBy(client: Client, increment: number | bigint): undefined {
  const key = client.arg(1)
  const entry = client.find(key)
  if (entry === undefined) return
  const value = entry === 0 ? 0 : parseInteger(spanOf(client.valueOf(entry)))
  if (value === undefined) return client.reply.error(NO_INTEGER)
  const sum = sumOf(value, increment)
  if (sum === undefined) return client.reply.error('ERR increment or decrement would overflow')
  if (replaceValue(client, key, encoder.encode(`${sum}`))) client.reply.integer(sum)
}

function incrbyfloat(client: Client): undefined {
  const key = client.arg(1)
  const entry = client.find(key)
  if (entry === undefined) return
  const value = entry === 0 ? 0 : parseDecimal(spanOf(client.valueOf(entry)))
  const increment = parseDecimal(client.arg(2))
  if (value === undefined || increment === undefined) {
    return client.reply.error('ERR value is not a valid float')
  }
  const sum = value + increment
  if (!Number.isFinite(sum)) {
    return client.reply.error('ERR increment would produce NaN or Infinity')
  }
  const text = encoder.encode(decimalText(sum))
  if (replaceValue(client, key, text)) client.reply.bulk(text)
}

const encoder = new TextEncoder()
