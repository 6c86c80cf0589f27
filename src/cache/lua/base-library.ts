import { anyArg, badArgument, integerArg, tableArg, textArg } from './arguments.ts'
import { call, metamethod, metatableOf } from './calls.ts'
import { ExhaustionFault, ScriptFault } from './fault.ts'
import { nextEntry, nextItem } from './iterators.ts'
import { textOfNumber } from './number-text.ts'
import { numberOf, store } from './operators.ts'
import { ENTRY_STEPS, type Run, withLinePrefix } from './run.ts'
import { Table } from './table.ts'
import {
  firstOf,
  isTrue,
  listOf,
  MultiValue,
  NULL,
  type Result,
  typeOf,
  type Value,
} from './values.ts'

/** The global functions of Lua that scripts may use. None of them loads code or files. */
export const BASE: Readonly<Record<string, Value>> = {
  _VERSION: 'Lua 5.1',
  assert: (run, args) => {
    if (isTrue(anyArg(run, args, 0))) return new MultiValue(args)
    throw run.fault(args.length > 1 ? textArg(run, args, 1) : 'assertion failed!')
  },
  collectgarbage: () => 0,
  error: (run, [value, level]) => {
    const { line } = level === 2 ? run.caller : run.site
    const addsLine = typeof value === 'string' && level !== 0
    throw new ScriptFault(addsLine ? withLinePrefix(value, line) : value, line)
  },
  getmetatable: (run, args) => {
    const metatable = metatableOf(run, anyArg(run, args, 0))
    return metatable?.get('__metatable') ?? metatable
  },
  ipairs: (run, args) => new MultiValue([nextItem, tableArg(run, args, 0), 0]),
  next: nextEntry,
  pairs: (run, args) => new MultiValue([nextEntry, tableArg(run, args, 0), undefined]),
  pcall: (run, args) => protectedCall(run, anyArg(run, args, 0), args.slice(1), errorMessageOf),
  rawequal: (run, args) => anyArg(run, args, 0) === anyArg(run, args, 1),
  rawget: (run, args) => tableArg(run, args, 0).get(anyArg(run, args, 1)),
  rawset: (run, args) => {
    run.spend(ENTRY_STEPS)
    const table = tableArg(run, args, 0)
    store(run, table, anyArg(run, args, 1), anyArg(run, args, 2))
    return table
  },
  select: (run, args) => {
    if (args[0] === '#') return args.length - 1
    const index = integerArg(run, args, 0)
    // A negative index counts from the end, and must not reach the index argument itself.
    const isInRange = index < 0 ? -index < args.length : index > 0
    if (isInRange) return new MultiValue(args.slice(index))
    throw badArgument(run, 0, 'index out of range')
  },
  setmetatable: setMetatable,
  tonumber: (run, args) => {
    const value = anyArg(run, args, 0)
    const base = integerArg(run, args, 1, 10)
    if (base === 10) return numberOf(value)
    if (base < 2 || base > 36) throw badArgument(run, 1, 'base out of range')
    return parseInBase(textArg(run, args, 0), base)
  },
  tostring: (run, args) => textOfValue(run, anyArg(run, args, 0)),
  type: (run, args) => typeOf(anyArg(run, args, 0)),
  unpack: (run, args) => {
    const table = tableArg(run, args, 0)
    const first = integerArg(run, args, 1, 1)
    const last = args[2] === undefined ? table.length : integerArg(run, args, 2)
    const count = Math.max(0, last - first + 1)
    if (count > UNPACKED_MAX) throw run.limitFault('too many results to unpack')
    run.spend(count)
    return new MultiValue(Array.from({ length: count }, (_, at) => table.get(first + at)))
  },
  xpcall: (run, args) => {
    const callHandler = (error: Value) => firstOf(call(run, args[1], [error]))
    return protectedCall(run, anyArg(run, args, 0), [], callHandler)
  },
} satisfies Record<string, Value>

/** Maximum number of values that `unpack` returns: ten times the limit in Redis. */
const UNPACKED_MAX = 80_000

/** Parses an integer like C's `strtoul`, in which a negative number wraps around at 2^64. */
function parseInBase(text: string, base: number): number | undefined {
  const found = /^[\t-\r ]*([+-]?)([\da-z]+)[\t-\r ]*$/i.exec(text)
  const [, sign, word = ''] = found ?? []
  const digits = base === 16 ? word.replace(/^0x/i, '') : word
  let number = 0
  for (const digit of digits) {
    const value = Number.parseInt(digit, 36)
    if (value >= base) return undefined
    number = number * base + value
  }
  if (digits === '') return undefined
  return sign === '-' ? 2 ** 64 - number : number
}

function setMetatable(run: Run, args: readonly Value[]): Table {
  const table = tableArg(run, args, 0)
  const [, metatable] = args
  const isValid = metatable instanceof Table || (metatable === undefined && args.length > 1)
  if (!isValid) throw badArgument(run, 1, 'nil or table expected')
  if (table.metatable?.get('__metatable') !== undefined) {
    throw run.fault('cannot change a protected metatable')
  }
  if (table.isFrozen) throw run.fault('Attempt to modify a readonly table')
  table.metatable = metatable
  return table
}

/** Calls a function in protected mode: returns its error to the script instead of throwing it. */
function protectedCall(
  run: Run,
  callee: Value,
  args: readonly Value[],
  handleError: (value: Value) => Value,
): Result {
  const { site, caller, depth } = run
  try {
    return new MultiValue([true, ...listOf(call(run, callee, args))])
  } catch (cause) {
    if (!(cause instanceof ScriptFault) || cause instanceof ExhaustionFault) throw cause
    run.site = site
    run.caller = caller
    run.leave(run.depth - depth)
    run.spend(FAULT_STEPS)
    return new MultiValue([false, handleError(cause.value as Value)])
  }
}

/** Cost of catching an error. JavaScript exceptions are slow. */
const FAULT_STEPS = 500

/** Unwraps the message from an error table, as `pcall` does in Redis. */
function errorMessageOf(value: Value): Value {
  const message = value instanceof Table ? value.get('err') : undefined
  return typeof message === 'string' ? message : value
}

function textOfValue(run: Run, value: Value): string {
  const handler = metamethod(run, value, '__tostring')
  if (handler !== undefined) {
    const text = firstOf(call(run, handler, [value]))
    if (typeof text === 'string') return text
    throw run.fault("'tostring' must return a string to 'print'")
  }
  if (typeof value === 'string') return value
  if (typeof value === 'number') return textOfNumber(value)
  if (value === undefined || typeof value === 'boolean') return `${value ?? 'nil'}`
  return `${typeOf(value)}: ${value === NULL ? '(nil)' : run.addressOf(value)}`
}
