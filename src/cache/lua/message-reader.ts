import type { ScriptFault } from './fault.ts'
import { type Run, TABLE_STEPS } from './run.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

/** Reads MessagePack values, like `cmsgpack.unpack`. */
export class MessageReader {
  /** Offset of the next value. */
  at: number
  readonly #run: Run
  readonly #text: string

  constructor(run: Run, text: string, start = 0) {
    this.#run = run
    this.#text = text
    this.at = start
  }

  get isAtEnd(): boolean {
    return this.at >= this.#text.length
  }

  value(): Value {
    this.#run.spend(1)
    const marker = this.#unsigned(1)
    // These ranges hold a small number or size in the marker: positive fixint, fixmap, fixarray,
    // fixstr and negative fixint.
    if (marker < 0x80) return marker
    if (marker < 0x90) return this.#map(marker & 0x0f)
    if (marker < 0xa0) return this.#list(marker & 0x0f)
    if (marker < 0xc0) return this.#string(marker & 0x1f)
    if (marker >= 0xe0) return marker - 0x100
    // Unsigned and signed integers each have four markers, for 1, 2, 4 and 8 bytes.
    if (marker >= 0xcc && marker < 0xd0) return this.#unsigned(2 ** (marker - 0xcc))
    if (marker >= 0xd0 && marker < 0xd4) return this.#signed(2 ** (marker - 0xd0))
    switch (marker) {
      case 0xc0:
        return undefined
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xca:
        return this.#float(4)
      case 0xcb:
        return this.#float(8)
      case 0xc4:
      case 0xd9:
        return this.#string(this.#unsigned(1))
      case 0xc5:
      case 0xda:
        return this.#string(this.#unsigned(2))
      case 0xc6:
      case 0xdb:
        return this.#string(this.#unsigned(4))
      case 0xdc:
        return this.#list(this.#unsigned(2))
      case 0xdd:
        return this.#list(this.#unsigned(4))
      case 0xde:
        return this.#map(this.#unsigned(2))
      case 0xdf:
        return this.#map(this.#unsigned(4))
      default:
        throw this.#run.fault('Bad data format in input.')
    }
  }

  /** Consumes and returns the next `size` bytes. */
  #take(size: number): string {
    const end = this.at + size
    if (end > this.#text.length) throw this.#truncatedError()
    const text = this.#text.slice(this.at, end)
    this.at = end
    return text
  }

  #truncatedError(): ScriptFault {
    return this.#run.fault('Missing bytes in input.')
  }

  #unsigned(size: number): number {
    let number = 0
    for (const char of this.#take(size)) number = number * 0x100 + char.charCodeAt(0)
    return number
  }

  #signed(size: number): number {
    const text = this.#take(size)
    let bits = 0n
    for (const char of text) bits = (bits << 8n) | BigInt(char.charCodeAt(0))
    return Number(BigInt.asIntN(8 * size, bits))
  }

  #float(size: 4 | 8): number {
    const bytes = Uint8Array.from(this.#take(size), (char) => char.charCodeAt(0))
    const view = new DataView(bytes.buffer)
    return size === 4 ? view.getFloat32(0) : view.getFloat64(0)
  }

  #string(size: number): string {
    this.#run.chargeString(size)
    return this.#take(size)
  }

  #list(count: number): Table {
    // Each item takes at least one byte.
    if (count > this.#text.length - this.at) throw this.#truncatedError()
    const list: Value[] = []
    this.#enterTable()
    for (let remaining = count; remaining > 0; remaining--) list.push(this.value())
    this.#run.leave(TABLE_LEVELS)
    return new Table(list)
  }

  #map(count: number): Table {
    const table = new Table()
    this.#enterTable()
    for (let remaining = count; remaining > 0; remaining--) {
      const key = this.value()
      const value = this.value()
      if (key === undefined || Number.isNaN(key)) throw this.#run.fault('table index is nil')
      table.set(key, value)
    }
    this.#run.leave(TABLE_LEVELS)
    return table
  }

  #enterTable(): void {
    this.#run.spend(TABLE_STEPS)
    this.#run.enter(TABLE_LEVELS)
  }
}

/** Stack levels used by one nested table. */
const TABLE_LEVELS = 3
