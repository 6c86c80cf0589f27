import type { ScriptFault } from './fault.ts'
import { textOfNumber } from './number-text.ts'
import { numberOf } from './operators.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { typeOf, type Value } from './values.ts'

/** Refuses what a function of the library was given at this place, from 0. */
export function badArgument(run: Run, at: number, why: string): ScriptFault {
  const { name, isMethod } = run.site
  if (isMethod && at === 0) return run.fault(`calling '${name}' on bad self (${why})`)
  return run.fault(`bad argument #${isMethod ? at : at + 1} to '${name}' (${why})`)
}

function wrongType(run: Run, args: readonly Value[], at: number, expected: string): ScriptFault {
  const found = at < args.length ? typeOf(args[at]) : 'no value'
  return badArgument(run, at, `${expected} expected, got ${found}`)
}

export function anyArg(run: Run, args: readonly Value[], at: number): Value {
  if (at >= args.length) throw badArgument(run, at, 'value expected')
  const value = args[at]
  if (typeof value === 'string') run.read(value)
  return value
}

export function textArg(run: Run, args: readonly Value[], at: number): string {
  const value = args[at]
  if (typeof value === 'string') return value
  if (typeof value === 'number') return textOfNumber(value)
  throw wrongType(run, args, at, 'string')
}

export function numberArg(run: Run, args: readonly Value[], at: number, absent?: number): number {
  const value = args[at]
  if (typeof value === 'number') return value
  if (value === undefined && absent !== undefined) return absent
  const number = numberOf(value)
  if (number !== undefined) return number
  throw wrongType(run, args, at, 'number')
}

/** Without its fraction, as C does it for 64 bits. */
export function integerArg(run: Run, args: readonly Value[], at: number, absent?: number): number {
  return integerOf(numberArg(run, args, at, absent))
}

export function integerOf(number: number): number {
  return Math.abs(number) < 2 ** 63 ? Math.trunc(number) : -(2 ** 63)
}

export function tableArg(run: Run, args: readonly Value[], at: number): Table {
  const value = args[at]
  if (value instanceof Table) return value
  throw wrongType(run, args, at, 'table')
}
