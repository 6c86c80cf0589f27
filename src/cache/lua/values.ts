import type { Closure } from './closure.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'

/** A Lua value. Nil is undefined, and strings have one character per byte. */
export type Value = undefined | boolean | number | string | Table | Closure | Native | typeof NULL

/** A library function, implemented in JavaScript. */
export type Native = (run: Run, args: readonly Value[]) => Result

/** JSON's null (`cjson.null`). Unlike nil, it can be stored in a table. */
export const NULL = { kind: 'null' } as const

/** The result of a call that returns any number of values. */
export class MultiValue {
  readonly values: readonly Value[]

  constructor(values: readonly Value[]) {
    this.values = values
  }
}

export type Result = Value | MultiValue

export const NOTHING = new MultiValue([])

export function firstOf(result: Result): Value {
  return result instanceof MultiValue ? result.values[0] : result
}

export function listOf(result: Result): readonly Value[] {
  return result instanceof MultiValue ? result.values : [result]
}

export function isTrue(value: Value): boolean {
  return value !== undefined && value !== false
}

export function typeOf(value: Value): string {
  if (value === undefined) return 'nil'
  if (value === NULL) return 'userdata'
  if (value instanceof Table) return 'table'
  return typeof value === 'object' ? 'function' : typeof value
}
