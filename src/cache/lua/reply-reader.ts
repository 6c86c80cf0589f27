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
    this.#at += 2
    if (kind === PLUS) return Table.of({ ok: line })
    if (kind === MINUS) return errorTable(line)
    if (kind === UNDERSCORE) return undefined
    if (kind === COMMA) return Table.of({ double: Number(line.replace('inf', 'Infinity')) })
    const number = Number(line)
    if (kind === COLON) return number
    if (number < 0) return false
    if (kind === PERCENT) return Table.of({ map: this.#pairs(number, () => this.value()) })
    if (kind === TILDE) return Table.of({ set: this.#pairs(number, () => true) })
    return kind === DOLLAR ? this.#text(number) : this.#list(number)
  }

  #text(size: number): string {
    this.#run.chargeString(size)
    const start = this.#at
    this.#at += size + 2
    return textOfBytes(this.#bytes, start, start + size)
  }

  #pairs(count: number, value: () => Value): Table {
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
const PLUS = 0x2b
const MINUS = 0x2d
const COLON = 0x3a
const DOLLAR = 0x24
const UNDERSCORE = 0x5f
const COMMA = 0x2c
const PERCENT = 0x25
const TILDE = 0x7e
