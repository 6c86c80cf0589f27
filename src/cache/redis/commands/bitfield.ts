import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX } from '../errors.ts'
import { integerIn, textOf } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { replace } from './string.ts'

const KEY = [1, 1, 1] as const

/** Strings as rows of whole numbers of any width. */
export const BITFIELD_COMMANDS: Commands = {
  bitfield: { arity: -2, keys: KEY, isWrite: true, run: (client) => bitfield(client, false) },
  bitfield_ro: { arity: -2, keys: KEY, run: (client) => bitfield(client, true) },
}

type Field = { readonly isSigned: boolean; readonly bits: number; readonly place: number }

type Step = Field & {
  readonly word: string
  readonly given: bigint
  /** What becomes of a number that does not fit. */
  readonly overflow: string
}

function bitfield(client: Client, isReading: boolean): undefined {
  const steps = stepsIn(client)
  if (typeof steps === 'string') return client.reply.error(steps)
  const writes = steps.filter(({ word }) => word !== 'get')
  if (isReading && writes.length > 0) {
    return client.reply.error('ERR BITFIELD_RO only supports the GET subcommand')
  }
  const entry = client.find(client.arg(1))
  if (entry === undefined) return
  const old = entry === 0 ? new Uint8Array(0) : client.valueOf(entry)
  const ends = writes.map(({ place, bits }) => Math.ceil((place + bits) / 8))
  const value = new Uint8Array(Math.max(old.length, ...ends))
  value.set(old)
  const results = steps.map((step) => take(value, step))
  if (writes.length > 0 && !replace(client, client.arg(1), value)) return
  client.reply.array(results.length)
  for (const result of results) {
    if (result === undefined) client.reply.null()
    else client.reply.integer(result)
  }
}

/** What the request wants, or why that is nothing. */
function stepsIn(client: Client): readonly Step[] | string {
  const steps: Step[] = []
  let overflow = 'wrap'
  for (let at = 2; at < client.count; ) {
    const word = textOf(client.arg(at++)).toLowerCase()
    const argCount = word === 'overflow' ? 1 : word === 'get' ? 2 : 3
    if (!WORDS.has(word) || at + argCount > client.count) return SYNTAX
    if (word === 'overflow') {
      overflow = textOf(client.arg(at++)).toLowerCase()
      if (!OVERFLOWS.has(overflow)) return 'ERR Invalid OVERFLOW type specified'
      continue
    }
    const field = fieldIn(client, at)
    if (typeof field === 'string') return field
    const given = word === 'get' ? 0 : integerIn(client.arg(at + 2))
    if (given === undefined) return NO_INTEGER
    steps.push({ ...field, word, given: BigInt(given), overflow })
    at += argCount
  }
  return steps
}

const WORDS = new Set(['get', 'set', 'incrby', 'overflow'])
const OVERFLOWS = new Set(['wrap', 'sat', 'fail'])

function fieldIn(client: Client, at: number): Field | string {
  const [, sign, width] = /^([iu])([1-9]\d?)$/.exec(textOf(client.arg(at))) ?? []
  const isSigned = sign === 'i'
  const bits = Number(width ?? 0)
  if (bits < 1 || bits > (isSigned ? 64 : 63)) {
    return 'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.'
  }
  const { bytes, start, end } = client.arg(at + 1)
  // In steps of its own width.
  const isCounted = bytes[start] === HASH_SIGN
  const given = integerIn({ bytes, start: isCounted ? start + 1 : start, end })
  const place = Number(given ?? -1) * (isCounted ? bits : 1)
  if (place >= 0 && place + bits <= 8 * client.service.valueBytesMax)
    return { isSigned, bits, place }
  return 'ERR bit offset is not an integer or out of range'
}

const HASH_SIGN = 0x23

/**
 * Changes the value, and returns the answer; undefined, with nothing changed, when a number does
 * not fit and has to.
 */
function take(value: Uint8Array, step: Step): bigint | undefined {
  const { word, given, overflow, isSigned, bits } = step
  const before = numberAt(value, step)
  if (word === 'get') return before
  // Redis reads a negative number for an unsigned field as a very large one.
  const asked = isSigned ? given : BigInt.asUintN(64, given)
  const wanted = word === 'set' ? asked : before + given
  const wrapped = isSigned ? BigInt.asIntN(bits, wanted) : BigInt.asUintN(bits, wanted)
  if (wrapped !== wanted && overflow === 'fail') return undefined
  const isSaturated = wrapped !== wanted && overflow === 'sat'
  const next = isSaturated ? nearestTo(wanted, step) : wrapped
  write(value, step, next)
  return word === 'set' ? before : next
}

function nearestTo(wanted: bigint, { isSigned, bits }: Field): bigint {
  const size = 1n << BigInt(isSigned ? bits - 1 : bits)
  if (wanted > 0n) return size - 1n
  return isSigned ? -size : 0n
}

function numberAt(value: Uint8Array, { isSigned, bits, place }: Field): bigint {
  const end = place + bits
  let number = 0n
  for (let byte = Math.floor(place / 8); byte * 8 < end; byte++) {
    number = (number << 8n) | BigInt(value[byte] ?? 0)
  }
  number >>= BigInt(-end & 7)
  return isSigned ? BigInt.asIntN(bits, number) : BigInt.asUintN(bits, number)
}

function write(value: Uint8Array, { bits, place }: Field, number: bigint): void {
  let rest = number
  for (let at = place + bits - 1; at >= place; at--, rest >>= 1n) {
    const byte = Math.floor(at / 8)
    const mask = 0x80 >> (at % 8)
    const old = value[byte] as number
    value[byte] = (rest & 1n) === 1n ? old | mask : old & ~mask
  }
}
