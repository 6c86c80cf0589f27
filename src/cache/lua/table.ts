import { LimitFault } from './fault.ts'
import type { Value } from './values.ts'

/** A list that begins at 1, and entries under all other keys in the order in which they came. */
export class Table {
  /** Says what operators do with it. */
  metatable: Table | undefined
  /** Scripts may not change it. */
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

  /** A place behind which nothing follows, as in Lua any of them if there are gaps. */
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

  /** The key is neither nil nor NaN. */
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

  /** How many places there are, also of removed entries: from 1 on. */
  get places(): number {
    return this.#list.length + (this.#entries?.values.length ?? 0)
  }

  /** Undefined for an unknown key. */
  placeOf(key: Value): number | undefined {
    const isInList = typeof key === 'number' && key >= 1 && key <= this.#list.length
    if (isInList && Number.isInteger(key)) return key
    const place = this.#entries?.placeOf(key) ?? -1
    return place < 0 ? undefined : this.#list.length + place + 1
  }

  /** The first place after this one that has a value; 0 if there is none. */
  nextPlace(after: number): number {
    const { places } = this
    for (let place = after + 1; place <= places; place++) {
      if (this.valueAt(place) !== undefined) return place
    }
    return 0
  }

  keyAt(place: number): Value {
    const { length } = this.#list
    return place <= length ? place : this.#entries?.keys[place - length - 1]
  }

  valueAt(place: number): Value {
    const { length } = this.#list
    return place <= length ? this.#list[place - 1] : this.#entries?.values[place - length - 1]
  }

  /**
   * Adds to the end of the list, and what was waiting to come after that. False when the list ends
   * before.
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
 * Keys and values in two lists. Removed ones leave their place until room is needed, so that loops
 * may remove entries.
 */
class Entries {
  keys: Value[] = []
  values: Value[] = []
  /** Few are found faster without it. */
  #places: Map<Value, number> | undefined
  /** How many places there are before removed ones are given up. */
  #room = FEW

  placeOf(key: Value): number {
    return this.#places === undefined ? this.keys.indexOf(key) : (this.#places.get(key) ?? -1)
  }

  get(key: Value): Value {
    const place = this.placeOf(key)
    return place < 0 ? undefined : this.values[place]
  }

  set(key: Value, value: Value): void {
    const place = this.placeOf(key)
    if (place >= 0) {
      this.values[place] = value
      return
    }
    if (value === undefined) return
    if (this.keys.length >= this.#room) this.#tidy()
    this.#places?.set(key, this.keys.length)
    this.keys.push(key)
    this.values.push(value)
  }

  /** Makes as few copies as it can: a large table has no room for them. */
  #tidy(): void {
    if (this.values.includes(undefined)) {
      this.keys = this.keys.filter((_, place) => this.values[place] !== undefined)
      this.values = this.values.filter((value) => value !== undefined)
      this.#places = undefined
    }
    this.#room = Math.max(FEW, this.keys.length * 2)
    if (this.#room === FEW || this.#places !== undefined) return
    this.#places = new Map()
    for (const [place, key] of this.keys.entries()) this.#places.set(key, place)
  }
}

const FEW = 8
/** 64 MB. A list that grows is copied in one step, before anything could stop the script. */
const LIST_MAX = 8_000_000
