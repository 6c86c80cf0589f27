import { Closure } from './closure.ts'
import type { ScriptFault } from './fault.ts'
import { type Run, UNKNOWN_SITE } from './run.ts'
import { Table } from './table.ts'
import { type Result, typeOf, type Value } from './values.ts'

/** Calls a function on behalf of a library function or an operator. */
export function call(run: Run, callee: Value, args: readonly Value[]): Result {
  const { site } = run
  run.site = UNKNOWN_SITE
  run.enter(LIBRARY_LEVELS)
  const result = callAt(run, callee, args, '')
  run.leave(LIBRARY_LEVELS)
  run.site = site
  return result
}

/**
 * Stack levels used by one `call`. Library functions that call back, such as `sort`, use more stack
 * than script code does.
 */
const LIBRARY_LEVELS = 12

/** Calls a value from the current call site, `run.site`. Supports the `__call` metamethod. */
export function callAt(run: Run, callee: Value, args: readonly Value[], subject: string): Result {
  if (callee instanceof Closure) return callee.call(run, args)
  if (typeof callee === 'function') return callee(run, args)
  const handler = metamethod(run, callee, '__call')
  if (typeof handler === 'function') return handler(run, [callee, ...args])
  if (handler instanceof Closure) return handler.call(run, [callee, ...args])
  throw typeError(run, 'call', callee, subject, run.site.line)
}

/** Returns the field `name` of a value's metatable. */
export function metamethod(run: Run, value: Value, name: string): Value {
  return metatableOf(run, value)?.get(name)
}

export function metatableOf(run: Run, value: Value): Table | undefined {
  if (value instanceof Table) return value.metatable
  return typeof value === 'string' ? run.stringMetatable : undefined
}

/** Returns an error such as `attempt to index local 'a' (a nil value)`. */
export function typeError(
  run: Run,
  operation: string,
  value: Value,
  subject: string,
  line: number,
): ScriptFault {
  const type = typeOf(value)
  const found = subject === '' ? `a ${type} value` : `${subject} (a ${type} value)`
  return run.fault(`attempt to ${operation} ${found}`, line)
}
