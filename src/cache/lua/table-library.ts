import { badArgument, integerArg, tableArg, textArg } from './arguments.ts'
import { call } from './calls.ts'
import { textOfNumber } from './number-text.ts'
import { isLess, store } from './operators.ts'
import type { Run } from './run.ts'
import { firstOf, isTrue, type Native, NOTHING, typeOf, type Value } from './values.ts'

/** `table` */
export const TABLE: Readonly<Record<string, Native>> = {
  concat: (run, args) => {
    const table = tableArg(run, args, 0)
    const between = args[1] === undefined ? '' : textArg(run, args, 1)
    const first = integerArg(run, args, 2, 1)
    const last = args[3] === undefined ? table.length : integerArg(run, args, 3)
    let text = ''
    for (let place = first; place <= last; place++) {
      text = run.append(text, itemText(run, table.get(place), place))
      if (place < last) text = run.append(text, between)
    }
    return text
  },
  getn: (run, args) => tableArg(run, args, 0).length,
  insert: (run, args) => {
    const table = tableArg(run, args, 0)
    const end = table.length + 1
    if (args.length === 2) {
      store(run, table, end, args[1])
      return NOTHING
    }
    if (args.length !== 3) throw run.fault("wrong number of arguments to 'insert'")
    const place = integerArg(run, args, 1)
    run.spend(Math.max(0, end - place))
    for (let at = Math.max(end, place); at > place; at--) store(run, table, at, table.get(at - 1))
    store(run, table, place, args[2])
    return NOTHING
  },
  maxn: (run, args) => {
    const table = tableArg(run, args, 0)
    run.spend(table.places)
    let most = 0
    for (let place = table.nextPlace(0); place > 0; place = table.nextPlace(place)) {
      const key = table.keyAt(place)
      if (typeof key === 'number') most = Math.max(most, key)
    }
    return most
  },
  remove: (run, args) => {
    const table = tableArg(run, args, 0)
    const end = table.length
    const place = integerArg(run, args, 1, end)
    if (place < 1 || place > end) return NOTHING
    const removed = table.get(place)
    run.spend(end - place)
    for (let at = place; at < end; at++) store(run, table, at, table.get(at + 1))
    store(run, table, end, undefined)
    return removed
  },
  sort: (run, args) => {
    const table = tableArg(run, args, 0)
    const count = table.length
    run.spend(count)
    const items = Array.from({ length: count }, (_, at) => table.get(at + 1))
    const order = orderOf(run, args[1])
    // JavaScript would put these to the end without asking.
    if (items.includes(undefined)) isLess(run, undefined, items[0])
    const sorted = items.sort(order)
    for (let at = 0; at < count; at++) store(run, table, at + 1, sorted[at])
    return NOTHING
  },
}

function itemText(run: Run, item: Value, place: number): string {
  if (typeof item === 'string') return item
  if (typeof item === 'number') return textOfNumber(item)
  const why = `invalid value (${typeOf(item)}) at index ${place} in table for 'concat'`
  throw run.fault(why)
}

/** Compares by the function of the script, or ascending. */
function orderOf(run: Run, order: Value): (a: Value, b: Value) => number {
  const isBefore = (a: Value, b: Value) => {
    run.spend(1)
    return order === undefined ? isLess(run, a, b) : isTrue(firstOf(call(run, order, [a, b])))
  }
  if (order !== undefined && typeOf(order) !== 'function') {
    throw badArgument(run, 1, `function expected, got ${typeOf(order)}`)
  }
  return (a, b) => (isBefore(a, b) ? -1 : isBefore(b, a) ? 1 : 0)
}
