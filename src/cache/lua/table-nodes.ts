import type { List } from './call-nodes.ts'
import type { Evaluate, Execute } from './closure.ts'
import { NEXT } from './closure.ts'
import { index, type OperandSite, setIndex, store } from './operators.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

export function indexNode(of: Evaluate, key: Evaluate, place: OperandSite): Evaluate {
  return (frame) => {
    const table = of(frame)
    const name = key(frame)
    if (typeof name === 'string') frame.run.read(name)
    return index(frame.run, table, name, place)
  }
}

/** With a name, as in `a.b`. */
export function fieldNode(of: Evaluate, name: Value, place: OperandSite): Evaluate {
  return (frame) => index(frame.run, of(frame), name, place)
}

export function setIndexNode(
  of: Evaluate,
  key: Evaluate,
  value: Evaluate,
  place: OperandSite,
): Execute {
  return (frame) => {
    const table = of(frame)
    const name = key(frame)
    if (typeof name === 'string') frame.run.read(name)
    setIndex(frame.run, table, name, value(frame), place)
    return NEXT
  }
}

/** `key` is missing for what gets the next place of the list. */
export type ItemNode = { readonly key: Evaluate | undefined; readonly value: Evaluate }

/** `last` are the values that end the list. */
export function tableNode(
  items: readonly ItemNode[],
  last: List | undefined,
  line: number,
): Evaluate {
  if (items.every(({ key }) => key === undefined)) {
    const values = items.map(({ value }) => value)
    return (frame) => {
      const list = values.map((value) => value(frame))
      return new Table(last === undefined ? list : list.concat(last(frame)))
    }
  }
  return (frame) => {
    const list: Value[] = []
    const entries: (readonly [Value, Value])[] = []
    for (const { key, value } of items) {
      if (key === undefined) list.push(value(frame))
      else entries.push([key(frame), value(frame)])
    }
    const table = new Table(last === undefined ? list : list.concat(last(frame)))
    for (const [key, value] of entries) {
      // What has no key comes later in Lua.
      const isGiven =
        typeof key === 'number' && Number.isInteger(key) && key > 0 && key <= list.length
      if (!isGiven) store(frame.run, table, key, value, line)
    }
    return table
  }
}
