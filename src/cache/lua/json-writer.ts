import type { ScriptFault } from './fault.ts'
import { generalText, textOfNumber } from './number-text.ts'
import type { JsonSettings, Run } from './run.ts'
import { Table } from './table.ts'
import { NULL, typeOf, type Value } from './values.ts'

/** Writes a value as JSON, as `cjson.encode` does it. */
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
    else throw this.#refusal(typeOf(value), 'type not supported')
    return this.#text
  }

  #put(text: string): void {
    this.#text = this.#run.append(this.#text, text)
  }

  #refusal(what: string, why: string): ScriptFault {
    return this.#run.fault(`Cannot serialise ${what}: ${why}`)
  }

  #string(text: string): void {
    this.#run.read(text)
    const isPlain = !ESCAPED.test(text)
    this.#put(`"${isPlain ? text : text.replace(new RegExp(ESCAPED, 'g'), escaped)}"`)
  }

  #number(number: number): void {
    if (!Number.isFinite(number)) throw this.#refusal('number', 'must not be NaN or Inf')
    this.#put(this.#numberText(number))
  }

  #numberText(number: number): string {
    const { digits } = this.#settings
    return digits === 14 ? textOfNumber(number) : generalText(number, digits)
  }

  #table(table: Table, depth: number): void {
    if (depth > this.#settings.encodeDepth) {
      throw this.#run.fault(`Cannot serialise, excessive nesting (${depth})`)
    }
    this.#run.enter(TABLE_LEVELS)
    const length = this.#listLength(table)
    // An empty table could be either.
    if (length > 0) this.#list(table, length, depth)
    else this.#object(table, depth)
    this.#run.leave(TABLE_LEVELS)
  }

  /** 0 if it is no list. */
  #listLength(table: Table): number {
    this.#run.spend(table.places)
    let [length, count] = [0, 0]
    for (let place = table.nextPlace(0); place > 0; place = table.nextPlace(place)) {
      const key = table.keyAt(place)
      if (typeof key !== 'number' || key < 1 || !Number.isInteger(key)) return 0
      length = Math.max(length, key)
      count++
    }
    const { sparseRatio, sparseSafe, convertsSparse } = this.#settings
    if (sparseRatio <= 0 || length <= count * sparseRatio || length <= sparseSafe) return length
    if (convertsSparse) return 0
    throw this.#refusal('table', 'excessively sparse array')
  }

  #list(table: Table, length: number, depth: number): void {
    for (let place = 1; place <= length; place++) {
      this.#put(place === 1 ? '[' : ',')
      this.write(table.get(place), depth)
    }
    this.#put(']')
  }

  #object(table: Table, depth: number): void {
    this.#put('{')
    const first = table.nextPlace(0)
    for (let place = first; place > 0; place = table.nextPlace(place)) {
      if (place !== first) this.#put(',')
      const key = table.keyAt(place)
      if (typeof key === 'number') this.#put(`"${this.#numberText(key)}"`)
      else if (typeof key === 'string') this.#string(key)
      else throw this.#refusal('table', 'table key must be a number or string')
      this.#put(':')
      this.write(table.valueAt(place), depth)
    }
    this.#put('}')
  }
}

const VALUE_STEPS = 8
/** What a table in another takes of the stack. */
const TABLE_LEVELS = 4
/** Signs, and what is no letter. */
const ESCAPED = /["\\/]|[^ -~\x80-\xff]/

function escaped(letter: string): string {
  const short = SHORT.get(letter)
  return short ?? `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`
}

const SHORT = new Map([
  ...['"', '\\', '/'].map((letter) => [letter, `\\${letter}`] as const),
  ...([
    ['\b', '\\b'],
    ['\t', '\\t'],
    ['\n', '\\n'],
    ['\f', '\\f'],
    ['\r', '\\r'],
  ] as const),
])
