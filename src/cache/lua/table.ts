import { LimitFault } from './fault.ts'
import type { Value } from './values.ts'

/** A Lua table: a list for the keys from 1 on, and the other entries in insertion order. */
export class Table {
  /** Defines how operators treat this table. */
  metatable: Table | undefined
  /** If true, scripts cannot modify this table. */
  isFrozen = false
  readonly #list: Value[]
  #entries: Entries | undefined

  constructor(list: Value[] = []) {
    this.#list = list
  }

  static of(entries: Readonly<Record<string, Value>>): Table {
    const table = new Table()
    for (const [key, value] of Object.entries(entries)) table.set(key, value)
    return table
  }

  /**
   * The result of `#`: the index of a value that is followed by nil, or 0. As in Lua, a list with
   * gaps may give any such index.
   */
  get length(): number {
    const list = this.#list
    let high = list.length
    if (high === 0 || list[high - 1] !== undefined) return high
    let low = 0
    while (high - low > 1) {
      const middle = (low + high) >> 1
      if (list[middle - 1] === undefined) high = middle
      else low = middle
    }
    return low
  }

  get(key: Value): Value {
    if (typeof key === 'number') {
      const at = key - 1
      if (at >= 0 && at < this.#list.length && Number.isInteger(at)) return this.#list[at]
    }
    return this.#entries?.get(key)
  }

  /** Sets an entry. The key must not be nil or NaN. */
  set(key: Value, value: Value): void {
    if (typeof key === 'number') {
      const list = this.#list
      const at = key - 1
      if (at >= 0 && at < list.length && Number.isInteger(at)) {
        list[at] = value
        return
      }
      if (at === list.length && value !== undefined && this.#extend(value)) return
    }
    if (this.#entries === undefined) {
      if (value === undefined) return
      this.#entries = new Entries()
    }
    this.#entries.set(key, value)
  }

  /** Number of iteration positions, including those of removed entries. Positions start at 1. */
  get positionCount(): number {
    return this.#list.length + (this.#entries?.values.length ?? 0)
  }

  /** Returns a key's iteration position, or undefined for an unknown key. */
  positionOf(key: Value): number | undefined {
    const isInList = typeof key === 'number' && key >= 1 && key <= this.#list.length
    if (isInList && Number.isInteger(key)) return key
    const position = this.#entries?.positionOf(key) ?? -1
    return position < 0 ? undefined : this.#list.length + position + 1
  }

  /** Returns the next position after `after` that has a value, or 0 if there is none. */
  nextPosition(after: number): number {
    const { positionCount } = this
    for (let position = after + 1; position <= positionCount; position++) {
      if (this.valueAt(position) !== undefined) return position
    }
    return 0
  }

  keyAt(position: number): Value {
    const { length } = this.#list
    return position <= length ? position : this.#entries?.keys[position - length - 1]
  }

  valueAt(position: number): Value {
    const { length } = this.#list
    return position <= length
      ? this.#list[position - 1]
      : this.#entries?.values[position - length - 1]
  }

  /**
   * Appends a value to the list, and moves the following keys over from `#entries`. If the list
   * ends with nil, trims it and returns false instead.
   */
  #extend(value: Value): boolean {
    const list = this.#list
    if (list.length > 0 && list.at(-1) === undefined) {
      while (list.length > 0 && list.at(-1) === undefined) list.pop()
      return false
    }
    if (list.length >= LIST_MAX) throw new LimitFault('a table is too long')
    list.push(value)
    const entries = this.#entries
    if (entries === undefined) return true
    for (;;) {
      const next = entries.get(list.length + 1)
      if (next === undefined) return true
      entries.set(list.length + 1, undefined)
      list.push(next)
    }
  }
}

/**
 * Keys and values in parallel arrays. A removed entry keeps its position until the arrays are
 * compacted, so that a loop may remove entries while it iterates.
 */
class Entries {
  keys: Value[] = []
  values: Value[] = []
  /** Index by key. Undefined for small tables, where a linear search is faster. */
  #positions: Map<Value, number> | undefined
  /** Array length at which removed entries are dropped. */
  #capacity = LINEAR_SEARCH_MAX

  positionOf(key: Value): number {
    return this.#positions === undefined ? this.keys.indexOf(key) : (this.#positions.get(key) ?? -1)
  }

  get(key: Value): Value {
    const position = this.positionOf(key)
    return position < 0 ? undefined : this.values[position]
  }

  set(key: Value, value: Value): void {
    const position = this.positionOf(key)
    if (position >= 0) {
      this.values[position] = value
      return
    }
    if (value === undefined) return
    if (this.keys.length >= this.#capacity) this.#compact()
    this.#positions?.set(key, this.keys.length)
    this.keys.push(key)
    this.values.push(value)
  }

  /**
   * Drops removed entries, and builds the index unless the table is small. Copies the arrays only
   * if an entry was removed, since a copy doubles the memory of a large table.
   */
  #compact(): void {
    if (this.values.includes(undefined)) {
      this.keys = this.keys.filter((_, position) => this.values[position] !== undefined)
      this.values = this.values.filter((value) => value !== undefined)
      this.#positions = undefined
    }
    this.#capacity = Math.max(LINEAR_SEARCH_MAX, this.keys.length * 2)
    if (this.#capacity === LINEAR_SEARCH_MAX || this.#positions !== undefined) return
    this.#positions = new Map()
    for (const [position, key] of this.keys.entries()) this.#positions.set(key, position)
  }
}

const LINEAR_SEARCH_MAX = 8
/**
 * Maximum list length (64 MB). A growing list is copied in one step, which no guard can interrupt.
 */
const LIST_MAX = 8_000_000
