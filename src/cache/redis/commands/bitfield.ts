import { type Commands, KEY } from '../command.ts'
import { INVALID_OFFSET, NO_INTEGER, SYNTAX } from '../errors.ts'
import { decodeLatin1, parseInteger } from '../protocol/number.ts'
import type { Client } from '../server/client.ts'
import { replaceValue } from './string.ts'

/** Commands that treat a string as an array of integers of arbitrary bit width. */
export const BITFIELD_COMMANDS: Commands = {
  bitfield: {
    arity: -2,
    keys: KEY,
    isWrite: true,
    run: (client) => bitfield(client, { isReadOnly: false }),
  },
  bitfield_ro: { arity: -2, keys: KEY, run: (client) => bitfield(client, { isReadOnly: true }) },
}

type Field = { readonly isSigned: boolean; readonly bits: number; readonly offset: number }

type Step = Field & {
  readonly subcommand: string
  readonly operand: bigint
  /** Overflow behavior: `wrap`, `sat` or `fail`. */
  readonly overflow: string
}

function bitfield(client: Client, { isReadOnly }: { readonly isReadOnly: boolean }): undefined {
  const steps = parseSteps(client)
  if (typeof steps === 'string') return client.reply.error(steps)
  const writes = steps.filter(({ subcommand }) => subcommand !== 'get')
  if (isReadOnly && writes.length > 0) {
    return client.reply.error('ERR BITFIELD_RO only supports the GET subcommand')
  }
  const entry = client.find(client.arg(1))
  if (entry === undefined) return
  const old = entry === 0 ? new Uint8Array(0) : client.valueOf(entry)
  const ends = writes.map(({ offset, bits }) => Math.ceil((offset + bits) / 8))
  const value = new Uint8Array(Math.max(old.length, ...ends))
  value.set(old)
  const results = steps.map((step) => applyStep(value, step))
  if (writes.length > 0 && !replaceValue(client, client.arg(1), value)) return
  client.reply.array(results.length)
  for (const result of results) {
    if (result === undefined) client.reply.null()
    else client.reply.integer(result)
  }
}

/** Parses the request's GET, SET and INCRBY steps. Returns the steps or an error. */
function parseSteps(client: Client): readonly Step[] | string {
  const steps: Step[] = []
  let overflow = 'wrap'
  for (let at = 2; at < client.count;) {
    const subcommand = decodeLatin1(client.arg(at++)).toLowerCase()
    const argCount = ARGUMENT_COUNTS.get(subcommand)
    if (argCount === undefined || at + argCount > client.count) return SYNTAX
    if (subcommand === 'overflow') {
      overflow = decodeLatin1(client.arg(at++)).toLowerCase()
      if (!OVERFLOWS.has(overflow)) return 'ERR Invalid OVERFLOW type specified'
      continue
    }
    const field = parseField(client, at)
    if (typeof field === 'string') return field
    const operand = subcommand === 'get' ? 0 : parseInteger(client.arg(at + 2))
    if (operand === undefined) return NO_INTEGER
    steps.push({ ...field, subcommand, operand: BigInt(operand), overflow })
    at += argCount
  }
  return steps
}

/** Number of arguments that each subcommand takes. */
const ARGUMENT_COUNTS = new Map([
  ['get', 2],
  ['set', 3],
  ['incrby', 3],
  ['overflow', 1],
])
const OVERFLOWS = new Set(['wrap', 'sat', 'fail'])

function parseField(client: Client, at: number): Field | string {
  const [, sign, width] = /^([iu])([1-9]\d?)$/.exec(decodeLatin1(client.arg(at))) ?? []
  const isSigned = sign === 'i'
  const bits = Number(width ?? 0)
  if (bits < 1 || bits > (isSigned ? 64 : 63)) {
    return 'ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.'
  }
  const { bytes, start, end } = client.arg(at + 1)
  // An offset that begins with `#` is multiplied by the field's width.
  const isFieldIndex = bytes[start] === HASH_SIGN
  const position = parseInteger({ bytes, start: isFieldIndex ? start + 1 : start, end })
  if (position === undefined) return INVALID_OFFSET
  const offset = Number(position) * (isFieldIndex ? bits : 1)
  const isInRange = offset >= 0 && offset + bits <= 8 * client.service.valueBytesMax
  return isInRange ? { isSigned, bits, offset } : INVALID_OFFSET
}

const HASH_SIGN = 0x23

/**
 * Applies a step to `value` in place, and returns the step's result. Returns undefined and changes
 * nothing if the number overflows under `OVERFLOW FAIL`.
 */
function applyStep(value: Uint8Array, step: Step): bigint | undefined {
  const { subcommand, operand, overflow, isSigned, bits } = step
  const before = readField(value, step)
  if (subcommand === 'get') return before
  // Redis reads a negative number for an unsigned field as a very large one.
  const valueToSet = isSigned ? operand : BigInt.asUintN(64, operand)
  const unbounded = subcommand === 'set' ? valueToSet : before + operand
  const wrapped = isSigned ? BigInt.asIntN(bits, unbounded) : BigInt.asUintN(bits, unbounded)
  if (wrapped !== unbounded && overflow === 'fail') return undefined
  const isSaturated = wrapped !== unbounded && overflow === 'sat'
  const next = isSaturated ? saturate(unbounded, step) : wrapped
  writeField(value, step, next)
  return subcommand === 'set' ? before : next
}

function saturate(unbounded: bigint, { isSigned, bits }: Field): bigint {
  const limit = 1n << BigInt(isSigned ? bits - 1 : bits)
  if (unbounded > 0n) return limit - 1n
  return isSigned ? -limit : 0n
}

function readField(value: Uint8Array, { isSigned, bits, offset }: Field): bigint {
  const end = offset + bits
  let number = 0n
  for (let byte = Math.floor(offset / 8); byte * 8 < end; byte++) {
    number = (number << 8n) | BigInt(value[byte] ?? 0)
  }
  const bitsAfterField = Math.ceil(end / 8) * 8 - end
  number >>= BigInt(bitsAfterField)
  return isSigned ? BigInt.asIntN(bits, number) : BigInt.asUintN(bits, number)
}

function writeField(value: Uint8Array, { bits, offset }: Field, number: bigint): void {
  let rest = number
  for (let at = offset + bits - 1; at >= offset; at--, rest >>= 1n) {
    const byte = Math.floor(at / 8)
    const mask = 0x80 >> (at % 8)
    const old = value[byte] as number
    value[byte] = (rest & 1n) === 1n ? old | mask : old & ~mask
  }
}
