import { ownValue } from '../../../base/own-value.ts'
import { spanOf } from '../../engine.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { STRING } from '../values.ts'
import { replace } from './string.ts'

const KEY = [1, 1, 1] as const

/** Strings as rows of bits, the highest of the first byte before all others. */
export const BIT_COMMANDS: Commands = {
  setbit: { arity: 4, keys: KEY, isWrite: true, run: setbit },
  getbit: {
    arity: 3,
    keys: KEY,
    run: (client) => {
      const place = placeIn(client)
      if (place === undefined) return client.reply.error(NO_PLACE)
      const value = valueAt(client, 1)
      if (value !== undefined) client.reply.integer(bitAt(value, place))
    },
  },
  bitcount: { arity: -2, keys: KEY, run: bitcount },
  bitpos: { arity: -3, keys: KEY, run: bitpos },
  bitop: { arity: -4, keys: [2, -1, 1], isWrite: true, run: bitop },
}

const NO_PLACE = 'ERR bit offset is not an integer or out of range'

/** The number of the bit that the request names. */
function placeIn(client: Client): number | undefined {
  const place = integerIn(client.arg(2))
  const isPossible = place !== undefined && place >= 0 && place < 8 * client.service.valueBytesMax
  return isPossible ? Number(place) : undefined
}

/**
 * A copy of a string, without bytes if there is none. Undefined, and answered, when it is something
 * else.
 */
function valueAt(client: Client, arg: number): Uint8Array | undefined {
  const entry = client.find(client.arg(arg))
  if (entry === undefined) return undefined
  return entry === 0 ? new Uint8Array(0) : client.valueOf(entry)
}

function bitAt(value: Uint8Array, place: number): number {
  return ((value[place >>> 3] ?? 0) >> (7 - (place & 7))) & 1
}

function setbit(client: Client): undefined {
  const place = placeIn(client)
  if (place === undefined) return client.reply.error(NO_PLACE)
  const bit = integerIn(client.arg(3))
  if (bit !== 0 && bit !== 1) {
    return client.reply.error('ERR bit is not an integer or out of range')
  }
  const value = valueAt(client, 1)
  if (value === undefined) return
  const changed = new Uint8Array(Math.max(value.length, (place >>> 3) + 1))
  changed.set(value)
  const mask = 0x80 >> (place & 7)
  const byte = changed[place >>> 3] as number
  changed[place >>> 3] = bit === 1 ? byte | mask : byte & ~mask
  if (replace(client, client.arg(1), changed)) client.reply.integer(bitAt(value, place))
}

/** The bits from `start` to before `end`. */
type Range = { readonly start: number; readonly end: number }

/** What the arguments from `first` on choose, or why they do not. */
function rangeIn(client: Client, first: number, bytes: number): Range | string {
  const unit = client.count > first + 2 ? textOf(client.arg(first + 2)).toLowerCase() : 'byte'
  if (client.count > first + 3 || (unit !== 'byte' && unit !== 'bit')) return SYNTAX
  const given = [first, first + 1].map((at) => (at < client.count ? integerIn(client.arg(at)) : -1))
  const [from, to] = given
  if (from === undefined || to === undefined) return NO_INTEGER
  const bits = unit === 'bit' ? 1 : 8
  const size = (bytes * 8) / bits
  const place = (at: number | bigint) =>
    Math.max(0, Number(at) < 0 ? size + Number(at) : Number(at))
  const isBackwards = from < 0 && to < 0 && from > to
  return { start: place(from) * bits, end: isBackwards ? 0 : Math.min(place(to) + 1, size) * bits }
}

function bitcount(client: Client): undefined {
  if (client.count === 3) return client.reply.error(SYNTAX)
  const value = valueAt(client, 1)
  if (value === undefined) return
  const whole = { start: 0, end: value.length * 8 }
  const range = client.count === 2 ? whole : rangeIn(client, 2, value.length)
  if (typeof range === 'string') return client.reply.error(range)
  let count = 0
  for (let place = range.start; place < range.end; place++) {
    if (place % 8 !== 0 || place + 8 > range.end) {
      count += bitAt(value, place)
      continue
    }
    for (let byte = value[place >>> 3] as number; byte !== 0; byte &= byte - 1) count++
    place += 7
  }
  client.reply.integer(count)
}

function bitpos(client: Client): undefined {
  const bit = integerIn(client.arg(2))
  if (bit !== 0 && bit !== 1) return client.reply.error('ERR The bit argument must be 1 or 0.')
  if (client.cache.engine.peek(client.arg(1)) === 0) return client.reply.integer(-bit)
  const value = valueAt(client, 1)
  if (value === undefined) return
  const range =
    client.count === 3 ? { start: 0, end: value.length * 8 } : rangeIn(client, 3, value.length)
  if (typeof range === 'string') return client.reply.error(range)
  const plain = bit === 1 ? 0 : 0xff
  for (let place = range.start; place < range.end; place++) {
    if (place % 8 === 0 && value[place >>> 3] === plain) place += 7
    else if (bitAt(value, place) === bit) return client.reply.integer(place)
  }
  // Without an end a string goes on with zeros.
  const isFound = bit === 0 && client.count < 5 && range.start < range.end
  client.reply.integer(isFound ? value.length * 8 : -1)
}

const OPERATIONS: Readonly<Record<string, (a: number, b: number) => number>> = {
  and: (a, b) => a & b,
  or: (a, b) => a | b,
  xor: (a, b) => a ^ b,
}

function bitop(client: Client): undefined {
  const name = textOf(client.arg(1)).toLowerCase()
  const operation = ownValue(OPERATIONS, name)
  if (operation === undefined && name !== 'not') return client.reply.error(SYNTAX)
  if (name === 'not' && client.count !== 4) {
    return client.reply.error('ERR BITOP NOT must be called with a single source key.')
  }
  const sources: Uint8Array[] = []
  for (let at = 3; at < client.count; at++) {
    const source = valueAt(client, at)
    if (source === undefined) return
    sources.push(source)
  }
  const size = Math.max(...sources.map(({ length }) => length))
  const [first = new Uint8Array(0), ...others] = sources
  const result = new Uint8Array(size)
  result.set(first)
  if (operation === undefined)
    for (let at = 0; at < size; at++) result[at] = ~(result[at] as number)
  else {
    for (const other of others) {
      for (let at = 0; at < size; at++) result[at] = operation(result[at] as number, other[at] ?? 0)
    }
  }
  const key = client.arg(2)
  const old = client.cache.engine.peek(key)
  if (size > 0) {
    if (!client.put(key, spanOf(result), STRING, client.cache.expiryFrom(client.nowMs))) return
  } else if (old !== 0) {
    client.cache.delete(key, old)
  }
  client.reply.integer(size)
}
