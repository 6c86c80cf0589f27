import { compareBytes } from '../../../base/bytes.ts'
import { type Span, spanOf } from '../../engine.ts'
import { List } from '../collections/list.ts'
import { type Lookup, lookupOf } from '../collections/sort-pattern.ts'
import type { Commands } from '../command.ts'
import { NO_INTEGER, SYNTAX, WRONG_TYPE } from '../errors.ts'
import { decimalIn, integerIn, textOf } from '../protocol/number.ts'
import { replacementFor } from '../replacement.ts'
import type { Client } from '../server/client.ts'
import { SortedSet } from '../sorted-sets/index.ts'
import { copyOf, LIST, SET, SORTED_SET } from '../values.ts'

const KEY = [1, 1, 1] as const

export const SORT_COMMANDS: Commands = {
  sort: { arity: -2, keys: KEY, isWrite: true, run: (client) => sort(client, false) },
  sort_ro: { arity: -2, keys: KEY, run: (client) => sort(client, true) },
}

type Options = {
  isDescending: boolean
  /** Items are compared by their bytes, not as numbers. */
  isAlphabetic: boolean
  /** The elements stay in the order that they have. */
  isUnsorted: boolean
  start: number
  count: number
  /** What is compared instead of the elements. */
  by: Lookup | undefined
  /** What is shown instead of each element. */
  shown: (Lookup | undefined)[]
  target: Span | undefined
}

function sort(client: Client, isReading: boolean): undefined {
  const { reply } = client
  const options = optionsIn(client, isReading)
  if (typeof options === 'string') return reply.error(options)
  const elements = elementsIn(client, options)
  if (elements === undefined) return reply.error(WRONG_TYPE)
  const sorted = options.isUnsorted ? elements : inOrder(elements, options)
  if (sorted === undefined) {
    return reply.error("ERR One or more scores can't be converted into double")
  }
  const { start, count, shown, target } = options
  const found = sorted
    .slice(start, start + count)
    .flatMap((element) => (shown.length === 0 ? [element] : shown.map((show) => show?.(element))))
  if (target !== undefined) return store(client, target, found)
  reply.array(found.length)
  for (const each of found) reply.bulkOrNull(each)
}

/** The options, or why they are none. */
function optionsIn(client: Client, isReading: boolean): Options | string {
  const options: Options = {
    isDescending: false,
    isAlphabetic: false,
    isUnsorted: false,
    start: 0,
    count: Number.POSITIVE_INFINITY,
    by: undefined,
    shown: [],
    target: undefined,
  }
  for (let at = 2; at < client.count; at++) {
    const word = textOf(client.arg(at)).toLowerCase()
    const left = client.count - at - 1
    if (word === 'asc') options.isDescending = false
    else if (word === 'desc') options.isDescending = true
    else if (word === 'alpha') options.isAlphabetic = true
    else if (word === 'limit' && left >= 2) {
      const [start, count] = [integerIn(client.arg(++at)), integerIn(client.arg(++at))]
      if (start === undefined || count === undefined) return NO_INTEGER
      options.start = Math.max(0, Number(start))
      if (count >= 0) options.count = Number(count)
    } else if (word === 'by' && left >= 1) {
      const isAbout = textOf(client.arg(++at)).includes('*')
      options.by = isAbout ? lookupOf(client, client.arg(at)) : undefined
      options.isUnsorted = !isAbout
    } else if (word === 'get' && left >= 1) {
      options.shown.push(lookupOf(client, client.arg(++at)))
    } else if (word === 'store' && left >= 1 && !isReading) options.target = client.arg(++at)
    else return SYNTAX
  }
  return options
}

/** In their own order. Undefined when there is something else under the key. */
function elementsIn(
  client: Client,
  { isUnsorted, isDescending }: Options,
): Uint8Array[] | undefined {
  const { engine } = client.cache
  const entry = engine.peek(client.arg(1))
  const kind = entry === 0 ? SET : engine.kindOf(entry)
  if (kind !== SET && kind !== LIST && kind !== SORTED_SET) return undefined
  const items = client.collection(client.arg(1), kind)
  if (items === undefined) return undefined
  const { count } = kind === SORTED_SET ? new SortedSet(items) : items
  const elementAt = (place: number) => {
    if (kind === LIST) return items.valueAt(place)
    if (kind === SET) return items.keyAt(place)
    const scored = new SortedSet(items).at(place)
    return scored === undefined ? undefined : copyOf(scored.member)
  }
  const elements = Array.from({ length: count }, (_, place) => elementAt(place) ?? NOTHING)
  return kind === SORTED_SET && isUnsorted && isDescending ? elements.reverse() : elements
}

const NOTHING = new Uint8Array(0)

/** Undefined when they are to be numbers, and one is not. */
function inOrder(
  elements: readonly Uint8Array[],
  { by, isAlphabetic, isDescending }: Options,
): Uint8Array[] | undefined {
  const direction = isDescending ? -1 : 1
  if (isAlphabetic) {
    const texts = elements.map((element) => ({ element, text: by ? by(element) : element }))
    // What is missing comes first.
    const compare = (a: Uint8Array | undefined, b: Uint8Array | undefined) =>
      a && b ? compareBytes(a, b) : Number(a !== undefined) - Number(b !== undefined)
    texts.sort((a, b) => direction * compare(a.text, b.text))
    return texts.map(({ element }) => element)
  }
  const weights: { readonly element: Uint8Array; readonly weight: number }[] = []
  for (const element of elements) {
    const text = by ? by(element) : element
    const weight = text === undefined ? 0 : decimalIn(spanOf(text))
    if (weight === undefined) return undefined
    weights.push({ element, weight })
  }
  weights.sort((a, b) => {
    const isSame = a.weight === b.weight
    return direction * (isSame ? compareBytes(a.element, b.element) : a.weight < b.weight ? -1 : 1)
  })
  return weights.map(({ element }) => element)
}

/** Makes them the list under a key. */
function store(client: Client, key: Span, found: readonly (Uint8Array | undefined)[]): undefined {
  const elements = found.map((element) => element ?? NOTHING)
  const items = replacementFor(client, key, LIST, elements)
  if (items === undefined) return
  const list = new List(items)
  for (const element of elements) list.push('right', spanOf(element))
  client.reply.integer(list.count)
}
