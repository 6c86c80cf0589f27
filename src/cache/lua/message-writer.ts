import type { Run } from './run.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

/** Writes values as MessagePack, a letter for each byte, as `cmsgpack.pack` does it. */
export function packed(run: Run, value: Value, depth = 0): string {
  if (typeof value === 'string') {
    run.size(value.length)
    return `${headOf(value.length, TEXT)}${value}`
  }
  if (typeof value === 'number') return Number.isInteger(value) ? integer(value) : fraction(value)
  if (typeof value === 'boolean') return value ? '\xc3' : '\xc2'
  // What is nested too deeply is lost there too, and functions are.
  if (!(value instanceof Table) || depth === DEPTH_MAX) return '\xc0'
  run.enter(TABLE_LEVELS)
  run.spend(value.places)
  const { count, isList } = shapeOf(value)
  let text = headOf(count, isList ? LIST : MAP)
  for (let place = value.nextPlace(0); place > 0; place = value.nextPlace(place)) {
    if (!isList) text = run.append(text, packed(run, value.keyAt(place), depth + 1))
    text = run.append(text, packed(run, value.valueAt(place), depth + 1))
  }
  run.leave(TABLE_LEVELS)
  return text
}

/** Keys from 1 on without gaps, in whatever order. */
function shapeOf(table: Table): { readonly count: number; readonly isList: boolean } {
  let count = 0
  for (let place = table.nextPlace(0); place > 0; place = table.nextPlace(place)) count++
  return { count, isList: table.length === count }
}

const DEPTH_MAX = 16
/** What a table in another takes of the stack. */
const TABLE_LEVELS = 4

type Heads = {
  /** Small counts are in the first byte. */
  readonly small: number
  readonly smallMax: number
  readonly byte?: number
  readonly short: number
  readonly long: number
}

const TEXT: Heads = { small: 0xa0, smallMax: 31, byte: 0xd9, short: 0xda, long: 0xdb }
const LIST: Heads = { small: 0x90, smallMax: 15, short: 0xdc, long: 0xdd }
const MAP: Heads = { small: 0x80, smallMax: 15, short: 0xde, long: 0xdf }

function headOf(count: number, { small, smallMax, byte, short, long }: Heads): string {
  if (count <= smallMax) return String.fromCharCode(small | count)
  if (byte !== undefined && count < 0x100) return String.fromCharCode(byte, count)
  return count < 0x10000 ? numbered(short, count, 2) : numbered(long, count, 4)
}

/** A first byte, and a whole number in so many others. */
function numbered(first: number, number: number, size: number): string {
  let text = String.fromCharCode(first)
  const bits = BigInt.asUintN(64, BigInt(number))
  for (let at = size - 1; at >= 0; at--) {
    text += String.fromCharCode(Number((bits >> BigInt(8 * at)) & 0xffn))
  }
  return text
}

function integer(number: number): string {
  if (number >= 0) {
    if (number < 0x80) return String.fromCharCode(number)
    if (number < 0x100) return numbered(0xcc, number, 1)
    if (number < 0x10000) return numbered(0xcd, number, 2)
    if (number < 2 ** 32) return numbered(0xce, number, 4)
    return number < 2 ** 63 ? numbered(0xcf, number, 8) : fraction(number)
  }
  if (number >= -32) return String.fromCharCode(0x100 + number)
  if (number >= -0x80) return numbered(0xd0, number, 1)
  if (number >= -0x8000) return numbered(0xd1, number, 2)
  if (number >= -(2 ** 31)) return numbered(0xd2, number, 4)
  return number >= -(2 ** 63) ? numbered(0xd3, number, 8) : fraction(number)
}

/** In four bytes if nothing is lost. */
function fraction(number: number): string {
  const isShort = Object.is(Math.fround(number), number)
  const view = new DataView(new ArrayBuffer(8))
  if (isShort) view.setFloat32(0, number)
  else view.setFloat64(0, number)
  const bytes = new Uint8Array(view.buffer, 0, isShort ? 4 : 8)
  return String.fromCharCode(isShort ? 0xca : 0xcb, ...bytes)
}
