import type { ScriptFault } from './fault.ts'
import { DEFAULT_DIGITS, generalText, textOfNumber } from './number-text.ts'
import type { JsonSettings, Run } from './run.ts'
import { Table } from './table.ts'
import { NULL, typeOf, type Value } from './values.ts'

/** Serializes a value as JSON, like `cjson.encode`. */
export class JsonWriter {
  readonly #run: Run
  readonly #settings: JsonSettings
  #text = ''

  constructor(run: Run) {
    this.#run = run
    this.#settings = run.json
  }

  write(value: Value, depth = 0): string {
    this.#run.spend(VALUE_STEPS)
    if (typeof value === 'string') this.#string(value)
    else if (typeof value === 'number') this.#number(value)
    else if (typeof value === 'boolean') this.#put(`${value}`)
    else if (value === undefined || value === NULL) this.#put('null')
    else if (value instanceof Table) this.#table(value, depth + 1)
    else throw this.#serializeError(typeOf(value), 'type not supported')
    return this.#text
  }

  #put(text: string): void {
    this.#text = this.#run.append(this.#text, text)
  }

  #serializeError(type: string, reason: string): ScriptFault {
    return this.#run.fault(`Cannot serialise ${type}: ${reason}`)
  }

  #string(text: string): void {
    this.#run.chargeRead(text)
    const isPlain = !NEEDS_ESCAPE.test(text)
    const content = isPlain ? text : text.replace(new RegExp(NEEDS_ESCAPE, 'g'), escapeChar)
    this.#put(`"${content}"`)
  }

  #number(number: number): void {
    if (!Number.isFinite(number)) throw this.#serializeError('number', 'must not be NaN or Inf')
    this.#put(this.#numberText(number))
  }

  #numberText(number: number): string {
    const { digits } = this.#settings
    // `textOfNumber` has a fast path for the default precision.
    return digits === DEFAULT_DIGITS ? textOfNumber(number) : generalText(number, digits)
  }

  #table(table: Table, depth: number): void {
    if (depth > this.#settings.encodeDepth) {
      throw this.#run.fault(`Cannot serialise, excessive nesting (${depth})`)
    }
    this.#run.enter(TABLE_LEVELS)
    const length = this.#listLength(table)
    // An empty table is written as an object.
    if (length > 0) this.#list(table, length, depth)
    else this.#object(table, depth)
    this.#run.leave(TABLE_LEVELS)
  }

  /** Returns the table's length if it is written as an array, and otherwise 0. */
  #listLength(table: Table): number {
    this.#run.spend(table.positionCount)
    let length = 0
    let count = 0
    for (
      let position = table.nextPosition(0);
      position > 0;
      position = table.nextPosition(position)
    ) {
      const key = table.keyAt(position)
      if (typeof key !== 'number' || key < 1 || !Number.isInteger(key)) return 0
      length = Math.max(length, key)
      count++
    }
    const { sparseRatio, sparseSafe, convertsSparse } = this.#settings
    const isDenseEnough = sparseRatio <= 0 || length <= count * sparseRatio || length <= sparseSafe
    if (isDenseEnough) return length
    if (convertsSparse) return 0
    throw this.#serializeError('table', 'excessively sparse array')
  }

  #list(table: Table, length: number, depth: number): void {
    for (let position = 1; position <= length; position++) {
      this.#put(position === 1 ? '[' : ',')
      this.write(table.get(position), depth)
    }
    this.#put(']')
  }

  #object(table: Table, depth: number): void {
    this.#put('{')
    const first = table.nextPosition(0)
    for (let position = first; position > 0; position = table.nextPosition(position)) {
      if (position !== first) this.#put(',')
      const key = table.keyAt(position)
      if (typeof key === 'number') this.#put(`"${this.#numberText(key)}"`)
      else if (typeof key === 'string') this.#string(key)
      else throw this.#serializeError('table', 'table key must be a number or string')
      this.#put(':')
      this.write(table.valueAt(position), depth)
    }
    this.#put('}')
  }
}

const VALUE_STEPS = 8
/** Stack levels used by one nested table. */
const TABLE_LEVELS = 4
/** Characters to escape: quotes, backslashes, slashes and control characters. */
const NEEDS_ESCAPE = /["\\/]|[^ -~\x80-\xff]/

function escapeChar(char: string): string {
  const short = SHORT_ESCAPES.get(char)
  return short ?? `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`
}

const SHORT_ESCAPES = new Map([
  ['"', '\\"'],
  ['\\', '\\\\'],
  ['/', '\\/'],
  ['\b', '\\b'],
  ['\t', '\\t'],
  ['\n', '\\n'],
  ['\f', '\\f'],
  ['\r', '\\r'],
])
