import type { Run } from './run.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

/** Encodes a value as MessagePack, like `cmsgpack.pack`. The result has one character per byte. */
export function packValue(run: Run, value: Value, depth = 0): string {
  if (typeof value === 'string') {
    run.chargeString(value.length)
    return `${packHeader(value.length, STRING_MARKERS)}${value}`
  }
  if (typeof value === 'number') {
    return Number.isInteger(value) ? packInteger(value) : packFloat(value)
  }
  if (typeof value === 'boolean') return value ? '\xc3' : '\xc2'
  // As in Redis, functions and tables that are nested too deeply are encoded as nil.
  if (!(value instanceof Table) || depth === DEPTH_MAX) return '\xc0'
  run.enter(TABLE_LEVELS)
  run.spend(value.positionCount)
  const { count, isList } = shapeOf(value)
  let text = packHeader(count, isList ? LIST_MARKERS : MAP_MARKERS)
  for (
    let position = value.nextPosition(0);
    position > 0;
    position = value.nextPosition(position)
  ) {
    if (!isList) text = run.append(text, packValue(run, value.keyAt(position), depth + 1))
    text = run.append(text, packValue(run, value.valueAt(position), depth + 1))
  }
  run.leave(TABLE_LEVELS)
  return text
}

/** Counts a table's entries. The table is a list if its keys run from 1 without gaps. */
function shapeOf(table: Table): { readonly count: number; readonly isList: boolean } {
  let count = 0
  let isList = true
  for (
    let position = table.nextPosition(0);
    position > 0;
    position = table.nextPosition(position)
  ) {
    count++
    if (table.keyAt(position) !== count) isList = false
  }
  return { count, isList }
}

const DEPTH_MAX = 16
/** Stack levels used by one nested table. */
const TABLE_LEVELS = 4

type Markers = {
  /** Marker of the fixed format, which stores counts up to `smallMax` in the marker byte. */
  readonly small: number
  readonly smallMax: number
  /** Markers of the formats with a count of one, two and four bytes. */
  readonly byte?: number
  readonly short: number
  readonly long: number
}

const STRING_MARKERS: Markers = { small: 0xa0, smallMax: 31, byte: 0xd9, short: 0xda, long: 0xdb }
const LIST_MARKERS: Markers = { small: 0x90, smallMax: 15, short: 0xdc, long: 0xdd }
const MAP_MARKERS: Markers = { small: 0x80, smallMax: 15, short: 0xde, long: 0xdf }

function packHeader(count: number, { small, smallMax, byte, short, long }: Markers): string {
  if (count <= smallMax) return String.fromCharCode(small | count)
  if (byte !== undefined && count < 0x100) return String.fromCharCode(byte, count)
  return count < 0x10000 ? packMarked(short, count, 2) : packMarked(long, count, 4)
}

/** Encodes a marker byte, followed by a big-endian integer of `size` bytes. */
function packMarked(marker: number, number: number, size: number): string {
  let text = String.fromCharCode(marker)
  const bits = BigInt.asUintN(64, BigInt(number))
  for (let at = size - 1; at >= 0; at--) {
    text += String.fromCharCode(Number((bits >> BigInt(8 * at)) & 0xffn))
  }
  return text
}

function packInteger(number: number): string {
  if (number >= 0) {
    if (number < 0x80) return String.fromCharCode(number)
    if (number < 0x100) return packMarked(0xcc, number, 1)
    if (number < 0x10000) return packMarked(0xcd, number, 2)
    if (number < 2 ** 32) return packMarked(0xce, number, 4)
    return number < 2 ** 63 ? packMarked(0xcf, number, 8) : packFloat(number)
  }
  if (number >= -32) return String.fromCharCode(0x100 + number)
  if (number >= -0x80) return packMarked(0xd0, number, 1)
  if (number >= -0x8000) return packMarked(0xd1, number, 2)
  if (number >= -(2 ** 31)) return packMarked(0xd2, number, 4)
  return number >= -(2 ** 63) ? packMarked(0xd3, number, 8) : packFloat(number)
}

/** Encodes a float, in four bytes if that loses no precision, and otherwise in eight. */
function packFloat(number: number): string {
  const isFloat32 = Object.is(Math.fround(number), number)
  const view = new DataView(new ArrayBuffer(8))
  if (isFloat32) view.setFloat32(0, number)
  else view.setFloat64(0, number)
  const bytes = new Uint8Array(view.buffer, 0, isFloat32 ? 4 : 8)
  const marker = isFloat32 ? 0xca : 0xcb
  return String.fromCharCode(marker, ...bytes)
}
