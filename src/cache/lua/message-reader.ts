import type { ScriptFault } from './fault.ts'
import { type Run, TABLE_STEPS } from './run.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

/** Reads values in MessagePack, as `cmsgpack.unpack` does it. */
export class MessageReader {
  /** Where the next value begins. */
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
    const first = this.#number(1)
    if (first < 0x80) return first
    if (first < 0x90) return this.#map(first & 0x0f)
    if (first < 0xa0) return this.#list(first & 0x0f)
    if (first < 0xc0) return this.#string(first & 0x1f)
    if (first >= 0xe0) return first - 0x100
    if (first >= 0xcc && first < 0xd0) return this.#number(2 ** (first - 0xcc))
    if (first >= 0xd0 && first < 0xd4) return this.#signed(2 ** (first - 0xd0))
    switch (first) {
      case 0xc0:
        return undefined
      case 0xc2:
        return false
      case 0xc3:
        return true
      case 0xca:
        return this.#fraction(4)
      case 0xcb:
        return this.#fraction(8)
      case 0xc4:
      case 0xd9:
        return this.#string(this.#number(1))
      case 0xc5:
      case 0xda:
        return this.#string(this.#number(2))
      case 0xc6:
      case 0xdb:
        return this.#string(this.#number(4))
      case 0xdc:
        return this.#list(this.#number(2))
      case 0xdd:
        return this.#list(this.#number(4))
      case 0xde:
        return this.#map(this.#number(2))
      case 0xdf:
        return this.#map(this.#number(4))
      default:
        throw this.#run.fault('Bad data format in input.')
    }
  }

  /** The next bytes. */
  #take(size: number): string {
    const end = this.at + size
    if (end > this.#text.length) throw this.#missing()
    const text = this.#text.slice(this.at, end)
    this.at = end
    return text
  }

  #missing(): ScriptFault {
    return this.#run.fault('Missing bytes in input.')
  }

  #number(size: number): number {
    let number = 0
    for (const letter of this.#take(size)) number = number * 0x100 + letter.charCodeAt(0)
    return number
  }

  #signed(size: number): number {
    const text = this.#take(size)
    let bits = 0n
    for (const letter of text) bits = (bits << 8n) | BigInt(letter.charCodeAt(0))
    return Number(BigInt.asIntN(8 * size, bits))
  }

  #fraction(size: 4 | 8): number {
    const bytes = Uint8Array.from(this.#take(size), (letter) => letter.charCodeAt(0))
    const view = new DataView(bytes.buffer)
    return size === 4 ? view.getFloat32(0) : view.getFloat64(0)
  }

  #string(size: number): string {
    this.#run.size(size)
    return this.#take(size)
  }

  #list(count: number): Table {
    // Each item has a byte at least.
    if (count > this.#text.length - this.at) throw this.#missing()
    const list: Value[] = []
    this.#begin()
    for (let left = count; left > 0; left--) list.push(this.value())
    this.#run.leave(TABLE_LEVELS)
    return new Table(list)
  }

  #map(count: number): Table {
    const table = new Table()
    this.#begin()
    for (let left = count; left > 0; left--) {
      const key = this.value()
      const value = this.value()
      if (key === undefined || Number.isNaN(key)) throw this.#run.fault('table index is nil')
      table.set(key, value)
    }
    this.#run.leave(TABLE_LEVELS)
    return table
  }

  #begin(): void {
    this.#run.spend(TABLE_STEPS)
    this.#run.enter(TABLE_LEVELS)
  }
}

/** What a table in another takes of the stack. */
const TABLE_LEVELS = 3
