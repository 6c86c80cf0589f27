import type { Closure } from './closure.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'

/** What a script computes with. Texts have a letter for each byte, nil is undefined. */
export type Value = undefined | boolean | number | string | Table | Closure | Native | typeof NULL

/** A function of the library. */
export type Native = (run: Run, args: readonly Value[]) => Result

/** The null of JSON, which a table can hold. */
export const NULL = { kind: 'null' } as const

/** The result of a call that returns none or several values. */
export class Several {
  readonly values: readonly Value[]

  constructor(values: readonly Value[]) {
    this.values = values
  }
}

export type Result = Value | Several

export const NOTHING = new Several([])

export function firstOf(result: Result): Value {
  return result instanceof Several ? result.values[0] : result
}

export function listOf(result: Result): readonly Value[] {
  return result instanceof Several ? result.values : [result]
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
