import type { List } from './call-nodes.ts'
import type { Evaluate, Execute } from './closure.ts'
import { NEXT } from './closure.ts'
import { index, type OperandSite, setIndex, store } from './operators.ts'
import { Table } from './table.ts'
import type { Value } from './values.ts'

export function indexNode(object: Evaluate, key: Evaluate, site: OperandSite): Evaluate {
  return (frame) => {
    const table = object(frame)
    const keyValue = key(frame)
    if (typeof keyValue === 'string') frame.run.chargeRead(keyValue)
    return index(frame.run, table, keyValue, site)
  }
}

/** Returns a node that reads a field with a constant key, as in `a.b`. */
export function fieldNode(object: Evaluate, name: Value, site: OperandSite): Evaluate {
  return (frame) => index(frame.run, object(frame), name, site)
}

export function setIndexNode(
  object: Evaluate,
  key: Evaluate,
  value: Evaluate,
  site: OperandSite,
): Execute {
  return (frame) => {
    const table = object(frame)
    const keyValue = key(frame)
    if (typeof keyValue === 'string') frame.run.chargeRead(keyValue)
    setIndex(frame.run, table, keyValue, value(frame), site)
    return NEXT
  }
}

/** An item of a table constructor. `key` is undefined for a positional item. */
export type ItemNode = { readonly key: Evaluate | undefined; readonly value: Evaluate }

/** Returns a node for a table constructor. `last` yields the values of a trailing call or `...`. */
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
    const positional = last === undefined ? list : list.concat(last(frame))
    const positionalCount = positional.length
    const table = new Table(positional)
    for (const [key, value] of entries) {
      // In Lua, a positional item overrides an explicit key with the same index.
      const isOverridden =
        typeof key === 'number' && Number.isInteger(key) && key > 0 && key <= positionalCount
      if (!isOverridden) store(frame.run, table, key, value, line)
    }
    return table
  }
}
