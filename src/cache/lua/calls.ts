import { Closure } from './closure.ts'
import type { ScriptFault } from './fault.ts'
import { NOWHERE, type Run } from './run.ts'
import { Table } from './table.ts'
import { type Result, typeOf, type Value } from './values.ts'

/** Calls a function for the library or for an operator. */
export function call(run: Run, callee: Value, args: readonly Value[]): Result {
  const { site } = run
  run.site = NOWHERE
  run.enter(LIBRARY_LEVELS)
  const result = callAt(run, callee, args, '')
  run.leave(LIBRARY_LEVELS)
  run.site = site
  return result
}

/**
 * Functions of the library that call others, as `sort` does, take more of the stack than a script
 * does itself.
 */
const LIBRARY_LEVELS = 12

/** Calls what a script calls, at the site where `run` is. */
export function callAt(run: Run, callee: Value, args: readonly Value[], subject: string): Result {
  if (callee instanceof Closure) return callee.call(run, args)
  if (typeof callee === 'function') return callee(run, args)
  const handler = metamethod(run, callee, '__call')
  if (typeof handler === 'function') return handler(run, [callee, ...args])
  if (handler instanceof Closure) return handler.call(run, [callee, ...args])
  throw refusal(run, 'call', callee, subject, run.site.line)
}

/** What the metatable of a value has under this name. */
export function metamethod(run: Run, value: Value, name: string): Value {
  return metatableOf(run, value)?.get(name)
}

export function metatableOf(run: Run, value: Value): Table | undefined {
  if (value instanceof Table) return value.metatable
  return typeof value === 'string' ? run.texts : undefined
}

/** `attempt to index local 'a' (a nil value)` */
export function refusal(
  run: Run,
  what: string,
  value: Value,
  subject: string,
  line: number,
): ScriptFault {
  const type = typeOf(value)
  const found = subject === '' ? `a ${type} value` : `${subject} (a ${type} value)`
  return run.fault(`attempt to ${what} ${found}`, line)
}
