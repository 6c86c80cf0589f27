import type { ScriptFault } from './fault.ts'
import { textOfNumber } from './number-text.ts'
import { numberOf } from './operators.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { typeOf, type Value } from './values.ts'

/** Returns the error for an invalid argument of a library function. `index` is zero-based. */
export function badArgument(run: Run, index: number, reason: string): ScriptFault {
  const { name, isMethod } = run.site
  if (isMethod && index === 0) return run.fault(`calling '${name}' on bad self (${reason})`)
  // Lua numbers arguments from 1, and does not count a method's receiver.
  const number = isMethod ? index : index + 1
  return run.fault(`bad argument #${number} to '${name}' (${reason})`)
}

function wrongType(run: Run, args: readonly Value[], index: number, expected: string): ScriptFault {
  const found = index < args.length ? typeOf(args[index]) : 'no value'
  return badArgument(run, index, `${expected} expected, got ${found}`)
}

export function anyArg(run: Run, args: readonly Value[], index: number): Value {
  if (index >= args.length) throw badArgument(run, index, 'value expected')
  const value = args[index]
  if (typeof value === 'string') run.chargeRead(value)
  return value
}

export function textArg(run: Run, args: readonly Value[], index: number): string {
  const value = args[index]
  if (typeof value === 'string') return value
  if (typeof value === 'number') return textOfNumber(value)
  throw wrongType(run, args, index, 'string')
}

export function numberArg(
  run: Run,
  args: readonly Value[],
  index: number,
  fallback?: number,
): number {
  const value = args[index]
  if (typeof value === 'number') return value
  if (value === undefined && fallback !== undefined) return fallback
  const number = numberOf(value)
  if (number !== undefined) return number
  throw wrongType(run, args, index, 'number')
}

/** Returns an argument truncated to an integer, like a C cast to a 64-bit integer. */
export function integerArg(
  run: Run,
  args: readonly Value[],
  index: number,
  fallback?: number,
): number {
  return integerOf(numberArg(run, args, index, fallback))
}

/** Truncates a number. As on x86-64, NaN and numbers beyond 64 bits become the lowest integer. */
export function integerOf(number: number): number {
  return Math.abs(number) < 2 ** 63 ? Math.trunc(number) : -(2 ** 63)
}

export function tableArg(run: Run, args: readonly Value[], index: number): Table {
  const value = args[index]
  if (value instanceof Table) return value
  throw wrongType(run, args, index, 'table')
}
