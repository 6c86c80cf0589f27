import { textOfBytes } from '../byte-text.ts'
import { errorTable } from './redis-library.ts'
import { ENTRY_STEPS, type Run, TABLE_STEPS } from './run.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

/**
 * Converts a RESP reply to a Lua value. Null becomes false in RESP2 and nil in RESP3. Simple
 * strings, errors, maps, sets and doubles become tables with one field that names the type.
 */
export class ReplyReader {
  readonly #run: Run
  readonly #bytes: Uint8Array
  #at = 0

  constructor(run: Run, bytes: Uint8Array) {
    this.#run = run
    this.#bytes = bytes
  }

  value(): Value {
    this.#run.spend(ITEM_STEPS)
    const kind = this.#bytes[this.#at++]
    const start = this.#at
    while (this.#bytes[this.#at] !== CR) this.#at++
    const line = textOfBytes(this.#bytes, start, this.#at)
    this.#at += CRLF_BYTES
    if (kind === SIMPLE_STRING) return Table.of({ ok: line })
    if (kind === ERROR) return errorTable(line)
    if (kind === NULL) return undefined
    if (kind === DOUBLE) return Table.of({ double: Number(line.replace('inf', 'Infinity')) })
    if (kind === INTEGER) return Number(line)
    const size = Number(line)
    // RESP2 writes null as a bulk string or an array of size -1.
    if (size < 0) return false
    if (kind === MAP) return Table.of({ map: this.#table(size, () => this.value()) })
    if (kind === SET) return Table.of({ set: this.#table(size, () => true) })
    return kind === BULK_STRING ? this.#text(size) : this.#list(size)
  }

  #text(size: number): string {
    this.#run.chargeString(size)
    const start = this.#at
    this.#at += size + CRLF_BYTES
    return textOfBytes(this.#bytes, start, start + size)
  }

  #table(count: number, value: () => Value): Table {
    this.#run.spend(TABLE_STEPS + count * ENTRY_STEPS)
    const table = new Table()
    for (let remaining = count; remaining > 0; remaining--) table.set(this.value(), value())
    return table
  }

  #list(count: number): Table {
    this.#run.spend(TABLE_STEPS)
    const list: Value[] = []
    for (let remaining = count; remaining > 0; remaining--) list.push(this.value())
    return new Table(list)
  }
}

/** Cost of a reply item. A short string and its list slot take about 40 bytes. */
const ITEM_STEPS = 4

const CR = 0x0d
const CRLF_BYTES = 2

// The first byte of each RESP type.
const SIMPLE_STRING = '+'.charCodeAt(0)
const ERROR = '-'.charCodeAt(0)
const INTEGER = ':'.charCodeAt(0)
const BULK_STRING = '$'.charCodeAt(0)
const NULL = '_'.charCodeAt(0)
const DOUBLE = ','.charCodeAt(0)
const MAP = '%'.charCodeAt(0)
const SET = '~'.charCodeAt(0)
