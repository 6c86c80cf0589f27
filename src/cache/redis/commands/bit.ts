import { ownValue } from '../../../base/own-value.ts'
import { spanOf } from '../../engine.ts'
import { type Commands, KEY } from '../command.ts'
import { INVALID_OFFSET, NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { STRING } from '../values.ts'
import { replaceValue } from './string.ts'

/** Commands that treat a string as a bitmap. Bit 0 is the highest bit of the first byte. */
export const BIT_COMMANDS: Commands = {
  setbit: { arity: 4, keys: KEY, isWrite: true, run: setbit },
  getbit: {
    arity: 3,
    keys: KEY,
    run: (client) => {
      const offset = parseOffset(client)
      if (offset === undefined) return client.reply.error(INVALID_OFFSET)
      const value = readString(client, 1)
      if (value !== undefined) client.reply.integer(bitAt(value, offset))
    },
  },
  bitcount: { arity: -2, keys: KEY, run: bitcount },
  bitpos: { arity: -3, keys: KEY, run: bitpos },
  bitop: { arity: -4, keys: [2, -1, 1], isWrite: true, run: bitop },
}

/** Parses the request's bit offset. Returns undefined if it is malformed or out of range. */
function parseOffset(client: Client): number | undefined {
  const offset = parseInteger(client.arg(2))
  const isValid = offset !== undefined && offset >= 0 && offset < 8 * client.service.valueBytesMax
  return isValid ? Number(offset) : undefined
}

/**
 * Returns a copy of the string whose key is argument `keyIndex`, or no bytes if the key is missing.
 * Replies with an error and returns undefined if the key holds another type.
 */
function readString(client: Client, keyIndex: number): Uint8Array | undefined {
  const entry = client.find(client.arg(keyIndex))
  if (entry === undefined) return undefined
  return entry === 0 ? new Uint8Array(0) : client.valueOf(entry)
}

function bitAt(value: Uint8Array, offset: number): number {
  const byte = value[byteIndexOf(offset)] ?? 0
  return (byte & maskOf(offset)) === 0 ? 0 : 1
}

function byteIndexOf(offset: number): number {
  return offset >>> 3
}

/** Returns the mask that selects a bit within its byte. */
function maskOf(offset: number): number {
  return 0x80 >> (offset & 7)
}

function setbit(client: Client): undefined {
  const offset = parseOffset(client)
  if (offset === undefined) return client.reply.error(INVALID_OFFSET)
  const bit = parseInteger(client.arg(3))
  if (bit !== 0 && bit !== 1) {
    return client.reply.error('ERR bit is not an integer or out of range')
  }
  const value = readString(client, 1)
  if (value === undefined) return
  const byteIndex = byteIndexOf(offset)
  const changed = new Uint8Array(Math.max(value.length, byteIndex + 1))
  changed.set(value)
  const mask = maskOf(offset)
  const byte = changed[byteIndex] as number
  changed[byteIndex] = bit === 1 ? byte | mask : byte & ~mask
  if (replaceValue(client, client.arg(1), changed)) client.reply.integer(bitAt(value, offset))
}

/** A range of bit offsets, from `start` up to but excluding `end`. */
type Range = { readonly start: number; readonly end: number }

/**
 * Parses `start [end [BYTE|BIT]]` from argument `first` on, for a string of `sizeBytes` bytes.
 * Returns the range or an error.
 */
function parseRange(client: Client, first: number, sizeBytes: number): Range | string {
  const unit = client.count > first + 2 ? decodeLatin1(client.arg(first + 2)).toLowerCase() : 'byte'
  if (client.count > first + 3 || (unit !== 'byte' && unit !== 'bit')) return SYNTAX
  const boundAt = (at: number) => (at < client.count ? parseInteger(client.arg(at)) : -1)
  const from = boundAt(first)
  const to = boundAt(first + 1)
  if (from === undefined || to === undefined) return NO_INTEGER
  const bitsPerUnit = unit === 'bit' ? 1 : 8
  const size = (sizeBytes * 8) / bitsPerUnit
  // A negative index counts from the end.
  const resolve = (index: number) => (index < 0 ? Math.max(0, size + index) : index)
  const isBackwards = from < 0 && to < 0 && from > to
  const start = resolve(Number(from)) * bitsPerUnit
  const end = isBackwards ? 0 : Math.min(resolve(Number(to)) + 1, size) * bitsPerUnit
  return { start, end }
}

function bitcount(client: Client): undefined {
  if (client.count === 3) return client.reply.error(SYNTAX)
  const value = readString(client, 1)
  if (value === undefined) return
  const whole = { start: 0, end: value.length * 8 }
  const range = client.count === 2 ? whole : parseRange(client, 2, value.length)
  if (typeof range === 'string') return client.reply.error(range)
  let count = 0
  let offset = range.start
  while (offset < range.end) {
    const isWholeByte = offset % 8 === 0 && offset + 8 <= range.end
    if (isWholeByte) {
      count += countSetBits(value[byteIndexOf(offset)] as number)
      offset += 8
    } else {
      count += bitAt(value, offset)
      offset++
    }
  }
  client.reply.integer(count)
}

function countSetBits(byte: number): number {
  let count = 0
  // Each step clears the lowest set bit.
  for (let rest = byte; rest !== 0; rest &= rest - 1) count++
  return count
}

function bitpos(client: Client): undefined {
  const bit = parseInteger(client.arg(2))
  if (bit !== 0 && bit !== 1) return client.reply.error('ERR The bit argument must be 1 or 0.')
  // A missing key counts as an endless string of zero bits.
  if (client.cache.engine.peek(client.arg(1)) === 0) return client.reply.integer(bit === 0 ? 0 : -1)
  const value = readString(client, 1)
  if (value === undefined) return
  const range =
    client.count === 3 ? { start: 0, end: value.length * 8 } : parseRange(client, 3, value.length)
  if (typeof range === 'string') return client.reply.error(range)
  const byteWithoutBit = bit === 1 ? 0 : 0xff
  let offset = range.start
  while (offset < range.end) {
    if (bitAt(value, offset) === bit) return client.reply.integer(offset)
    const canSkipByte = offset % 8 === 0 && value[byteIndexOf(offset)] === byteWithoutBit
    offset += canSkipByte ? 8 : 1
  }
  const hasExplicitEnd = client.count >= 5
  // Without an explicit end, the string counts as padded with zeros, so a zero bit follows it.
  const isFound = bit === 0 && !hasExplicitEnd && range.start < range.end
  client.reply.integer(isFound ? value.length * 8 : -1)
}

const OPERATIONS: Readonly<Record<string, (a: number, b: number) => number>> = {
  and: (a, b) => a & b,
  or: (a, b) => a | b,
  xor: (a, b) => a ^ b,
}

function bitop(client: Client): undefined {
  const name = decodeLatin1(client.arg(1)).toLowerCase()
  const operation = ownValue(OPERATIONS, name)
  if (operation === undefined && name !== 'not') return client.reply.error(SYNTAX)
  if (name === 'not' && client.count !== 4) {
    return client.reply.error('ERR BITOP NOT must be called with a single source key.')
  }
  const sources: Uint8Array[] = []
  for (let at = 3; at < client.count; at++) {
    const source = readString(client, at)
    if (source === undefined) return
    sources.push(source)
  }
  const size = Math.max(...sources.map(({ length }) => length))
  const [first = new Uint8Array(0), ...others] = sources
  const result = new Uint8Array(size)
  result.set(first)
  if (operation === undefined) {
    // NOT is the only unary operation.
    for (let at = 0; at < size; at++) result[at] = ~(result[at] as number)
  } else {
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
