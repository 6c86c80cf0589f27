import { badArgument, integerArg, tableArg, textArg } from './arguments.ts'
import { call } from './calls.ts'
import { textOfNumber } from './number-text.ts'
import { isLess, store } from './operators.ts'
import type { Run } from './run.ts'
import { firstOf, isTrue, type Native, NOTHING, typeOf, type Value } from './values.ts'

/** The `table` library. */
export const TABLE: Readonly<Record<string, Native>> = {
  concat: (run, args) => {
    const table = tableArg(run, args, 0)
    const separator = args[1] === undefined ? '' : textArg(run, args, 1)
    const first = integerArg(run, args, 2, 1)
    const last = args[3] === undefined ? table.length : integerArg(run, args, 3)
    let text = ''
    for (let position = first; position <= last; position++) {
      text = run.append(text, itemText(run, table.get(position), position))
      if (position < last) text = run.append(text, separator)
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
    const position = integerArg(run, args, 1)
    run.spend(Math.max(0, end - position))
    for (let at = end; at > position; at--) {
      store(run, table, at, table.get(at - 1))
    }
    store(run, table, position, args[2])
    return NOTHING
  },
  maxn: (run, args) => {
    const table = tableArg(run, args, 0)
    run.spend(table.positionCount)
    let max = 0
    for (
      let position = table.nextPosition(0);
      position > 0;
      position = table.nextPosition(position)
    ) {
      const key = table.keyAt(position)
      if (typeof key === 'number') max = Math.max(max, key)
    }
    return max
  },
  remove: (run, args) => {
    const table = tableArg(run, args, 0)
    const end = table.length
    const position = integerArg(run, args, 1, end)
    if (position < 1 || position > end) return NOTHING
    const removed = table.get(position)
    run.spend(end - position)
    for (let at = position; at < end; at++) store(run, table, at, table.get(at + 1))
    store(run, table, end, undefined)
    return removed
  },
  sort: (run, args) => {
    const table = tableArg(run, args, 0)
    const count = table.length
    run.spend(count)
    const items = Array.from({ length: count }, (_, at) => table.get(at + 1))
    const comparator = comparatorOf(run, args[1])
    // Raise Lua's comparison error for nil items, which JavaScript would silently sort last.
    if (items.includes(undefined)) isLess(run, undefined, items[0])
    const sorted = items.sort(comparator)
    for (let at = 0; at < count; at++) store(run, table, at + 1, sorted[at])
    return NOTHING
  },
}

function itemText(run: Run, item: Value, position: number): string {
  if (typeof item === 'string') return item
  if (typeof item === 'number') return textOfNumber(item)
  const message = `invalid value (${typeOf(item)}) at index ${position} in table for 'concat'`
  throw run.fault(message)
}

/** Returns a sort comparator that uses the script's function, or `<` if there is none. */
function comparatorOf(run: Run, order: Value): (a: Value, b: Value) => number {
  const isBefore = (a: Value, b: Value) => {
    run.spend(1)
    return order === undefined ? isLess(run, a, b) : isTrue(firstOf(call(run, order, [a, b])))
  }
  if (order !== undefined && typeOf(order) !== 'function') {
    throw badArgument(run, 1, `function expected, got ${typeOf(order)}`)
  }
  return (a, b) => {
    if (isBefore(a, b)) return -1
    return isBefore(b, a) ? 1 : 0
  }
}
