import { compareBytes } from '../../../base/bytes.ts'
import { type Span, spanOf } from '../../engine.ts'
import { List } from '../collections/list.ts'
import { type Lookup, lookupOf } from '../collections/sort-pattern.ts'
import { type Commands, KEY } from '../command.ts'
import { NO_INTEGER, SYNTAX, WRONG_TYPE } from '../errors.ts'
import { decodeLatin1, parseDecimal, parseInteger } from '../protocol/number.ts'
import { replaceCollection } from '../replacement.ts'
import type { Client } from '../server/client.ts'
import { SortedSet } from '../sorted-sets/index.ts'
import { copyOf, LIST, SET, SORTED_SET } from '../values.ts'

export const SORT_COMMANDS: Commands = {
  sort: {
    arity: -2,
    keys: KEY,
    isWrite: true,
    run: (client) => sort(client, { isReadOnly: false }),
  },
  sort_ro: { arity: -2, keys: KEY, run: (client) => sort(client, { isReadOnly: true }) },
}

type Options = {
  isDescending: boolean
  /** Whether elements are compared as bytes instead of as numbers. */
  isAlphabetic: boolean
  /** Whether elements keep their stored order, as with a BY pattern without `*`. */
  isUnsorted: boolean
  start: number
  count: number
  /** The BY pattern, which selects each element's sort key. */
  by: Lookup | undefined
  /** The GET patterns, whose values are returned instead of each element. */
  getPatterns: (Lookup | undefined)[]
  target: Span | undefined
}

function sort(client: Client, { isReadOnly }: { readonly isReadOnly: boolean }): undefined {
  const { reply } = client
  const options = parseOptions(client, isReadOnly)
  if (typeof options === 'string') return reply.error(options)
  if (needsStableOrder(client, options)) {
    options.isUnsorted = false
    options.isAlphabetic = true
  }
  const elements = readElements(client, options)
  if (elements === undefined) return reply.error(WRONG_TYPE)
  const sorted = options.isUnsorted ? elements : sortElements(elements, options)
  if (sorted === undefined) {
    return reply.error("ERR One or more scores can't be converted into double")
  }
  const { start, count, getPatterns, target } = options
  const outputsOf = (element: Uint8Array) =>
    getPatterns.length === 0 ? [element] : getPatterns.map((lookup) => lookup?.(element))
  const outputs = sorted.slice(start, start + count).flatMap(outputsOf)
  if (target !== undefined) return store(client, target, outputs)
  reply.array(outputs.length)
  for (const value of outputs) reply.bulkOrNull(value)
}

/**
 * Reports whether a set is sorted alphabetically although BY disables sorting. Redis does this for
 * STORE and in scripts. `mayWait` is also false in transactions, where any order is correct.
 */
function needsStableOrder(client: Client, { isUnsorted, target }: Options): boolean {
  if (!isUnsorted || (target === undefined && client.mayWait)) return false
  const { engine } = client.cache
  const entry = engine.peek(client.arg(1))
  return entry !== 0 && engine.kindOf(entry) === SET
}

/** Parses the options of SORT. Returns them or an error. */
function parseOptions(client: Client, isReadOnly: boolean): Options | string {
  const options: Options = {
    isDescending: false,
    isAlphabetic: false,
    isUnsorted: false,
    start: 0,
    count: Number.POSITIVE_INFINITY,
    by: undefined,
    getPatterns: [],
    target: undefined,
  }
  for (let at = 2; at < client.count; at++) {
    const word = decodeLatin1(client.arg(at)).toLowerCase()
    const remaining = client.count - at - 1
    if (word === 'asc') options.isDescending = false
    else if (word === 'desc') options.isDescending = true
    else if (word === 'alpha') options.isAlphabetic = true
    else if (word === 'limit' && remaining >= 2) {
      const start = parseInteger(client.arg(at + 1))
      const count = parseInteger(client.arg(at + 2))
      at += 2
      if (start === undefined || count === undefined) return NO_INTEGER
      options.start = Math.max(0, Number(start))
      options.count = count < 0 ? Number.POSITIVE_INFINITY : Number(count)
    } else if (word === 'by' && remaining >= 1) {
      const pattern = client.arg(++at)
      const hasWildcard = decodeLatin1(pattern).includes('*')
      options.by = hasWildcard ? lookupOf(client, pattern) : undefined
      options.isUnsorted = !hasWildcard
    } else if (word === 'get' && remaining >= 1) {
      const pattern = client.arg(++at)
      options.getPatterns.push(lookupOf(client, pattern))
    } else if (word === 'store' && remaining >= 1 && !isReadOnly) {
      options.target = client.arg(++at)
    } else return SYNTAX
  }
  return options
}

/** Returns the key's elements before sorting, or undefined if its type cannot be sorted. */
function readElements(
  client: Client,
  { isUnsorted, isDescending }: Options,
): Uint8Array[] | undefined {
  const { engine } = client.cache
  const entry = engine.peek(client.arg(1))
  // A missing key is treated as an empty set.
  const kind = entry === 0 ? SET : engine.kindOf(entry)
  if (kind !== SET && kind !== LIST && kind !== SORTED_SET) return undefined
  const items = client.collection(client.arg(1), kind)
  if (items === undefined) return undefined
  const { count } = kind === SORTED_SET ? new SortedSet(items) : items
  const elementAt = (index: number) => {
    if (kind === LIST) return items.valueAt(index)
    if (kind === SET) return items.keyAt(index)
    const scored = new SortedSet(items).at(index)
    return scored === undefined ? undefined : copyOf(scored.member)
  }
  const elements = Array.from({ length: count }, (_, index) => elementAt(index) ?? NO_BYTES)
  // As in Redis, DESC without sorting reverses the types that have an order of their own.
  const isReversed = kind !== SET && isUnsorted && isDescending
  return isReversed ? elements.reverse() : elements
}

const NO_BYTES = new Uint8Array(0)

/** Sorts the elements. Returns undefined if a numeric sort meets a value that is not a number. */
function sortElements(
  elements: readonly Uint8Array[],
  { by, isAlphabetic, isDescending }: Options,
): Uint8Array[] | undefined {
  const direction = isDescending ? -1 : 1
  if (isAlphabetic) {
    const texts = elements.map((element) => ({ element, text: by ? by(element) : element }))
    // Missing values sort first.
    const compare = (a: Uint8Array | undefined, b: Uint8Array | undefined) => {
      if (a === undefined) return b === undefined ? 0 : -1
      return b === undefined ? 1 : compareBytes(a, b)
    }
    texts.sort((a, b) => direction * compare(a.text, b.text))
    return texts.map(({ element }) => element)
  }
  const weights: { readonly element: Uint8Array; readonly weight: number }[] = []
  for (const element of elements) {
    const text = by ? by(element) : element
    const weight = text === undefined ? 0 : parseDecimal(spanOf(text))
    if (weight === undefined) return undefined
    weights.push({ element, weight })
  }
  weights.sort((a, b) => {
    if (a.weight === b.weight) return direction * compareBytes(a.element, b.element)
    return a.weight < b.weight ? -direction : direction
  })
  return weights.map(({ element }) => element)
}

/** Stores the result as a list under `key`, and replies with its length. */
function store(client: Client, key: Span, outputs: readonly (Uint8Array | undefined)[]): undefined {
  const elements = outputs.map((element) => element ?? NO_BYTES)
  const items = replaceCollection(client, key, LIST, elements)
  if (items === undefined) return
  const list = new List(items)
  for (const element of elements) list.push('right', spanOf(element))
  client.reply.integer(list.count)
}
