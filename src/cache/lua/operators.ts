import { call, metamethod, typeError } from './calls.ts'
import type { ScriptFault } from './fault.ts'
import { numberIn, textOfNumber } from './number-text.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { firstOf, isTrue, typeOf, type Value } from './values.ts'

/** An operator's line, and the names of its operands for error messages: `local 'a'`, or ''. */
export type OperandSite = { readonly line: number; readonly left: string; readonly right: string }

/** Evaluates `object[key]`, following the `__index` metamethod. */
export function index(run: Run, object: Value, key: Value, site: OperandSite): Value {
  let current = object
  for (let depth = 0; depth < CHAIN_MAX; depth++) {
    let handler: Value
    if (current instanceof Table) {
      const value = current.get(key)
      if (value !== undefined || current.metatable === undefined) return value
      handler = current.metatable.get('__index')
      if (handler === undefined) return undefined
    } else {
      handler = metamethod(run, current, '__index')
      if (handler === undefined) throw typeError(run, 'index', current, site.left, site.line)
    }
    if (!(handler instanceof Table)) return firstOf(call(run, handler, [current, key]))
    current = handler
  }
  throw run.fault('loop in gettable', site.line)
}

/** Performs `object[key] = value`, following the `__newindex` metamethod. */
export function setIndex(
  run: Run,
  object: Value,
  key: Value,
  value: Value,
  site: OperandSite,
): void {
  let target = object
  for (let depth = 0; depth < CHAIN_MAX; depth++) {
    let handler: Value
    if (target instanceof Table) {
      const { metatable } = target
      if (metatable !== undefined && target.get(key) === undefined) {
        handler = metatable.get('__newindex')
      }
      if (handler === undefined) {
        store(run, target, key, value, site.line)
        return
      }
    } else {
      handler = metamethod(run, target, '__newindex')
      if (handler === undefined) throw typeError(run, 'index', target, site.left, site.line)
    }
    if (!(handler instanceof Table)) {
      call(run, handler, [target, key, value])
      return
    }
    target = handler
  }
  throw run.fault('loop in settable', site.line)
}

/** Maximum length of an `__index` or `__newindex` chain. It stops cycles of metatables. */
const CHAIN_MAX = 100

/**
 * Sets an entry without consulting the metatable. Library functions omit `line`, here and in the
 * comparisons below, so their errors name no line.
 */
export function store(run: Run, table: Table, key: Value, value: Value, line = 0): void {
  if (table.isFrozen) throw run.fault('Attempt to modify a readonly table', line)
  if (key === undefined) throw run.fault('table index is nil', line)
  if (Number.isNaN(key)) throw run.fault('table index is NaN', line)
  table.set(key, value)
}

/** Converts a number or a numeric string to a number. Returns undefined for other values. */
export function numberOf(value: Value): number | undefined {
  if (typeof value === 'number') return value
  return typeof value === 'string' ? numberIn(value) : undefined
}

export type ArithmeticOperation = {
  readonly handler: string
  compute(left: number, right: number): number
}

export const ARITHMETIC_OPERATIONS: ReadonlyMap<string, ArithmeticOperation> = new Map([
  ['+', { handler: '__add', compute: (a, b) => a + b }],
  ['-', { handler: '__sub', compute: (a, b) => a - b }],
  ['*', { handler: '__mul', compute: (a, b) => a * b }],
  ['/', { handler: '__div', compute: (a, b) => a / b }],
  ['%', { handler: '__mod', compute: remainder }],
  ['^', { handler: '__pow', compute: (a, b) => a ** b }],
] satisfies [string, ArithmeticOperation][])

/** Computes Lua's `%`, whose result has the sign of the divisor. */
export function remainder(left: number, right: number): number {
  return left - Math.floor(left / right) * right
}

/** Applies an arithmetic operator whose operands are not both numbers. */
export function applyArithmetic(
  run: Run,
  { handler, compute }: ArithmeticOperation,
  left: Value,
  right: Value,
  site: OperandSite,
): Value {
  const a = numberOf(left)
  const b = numberOf(right)
  if (a !== undefined && b !== undefined) return compute(a, b)
  const callee = metamethod(run, left, handler) ?? metamethod(run, right, handler)
  if (callee !== undefined) return firstOf(call(run, callee, [left, right]))
  const [invalid, subject] = a === undefined ? [left, site.left] : [right, site.right]
  throw typeError(run, 'perform arithmetic on', invalid, subject, site.line)
}

export function concatenate(run: Run, left: Value, right: Value, site: OperandSite): Value {
  const a = concatOperand(left)
  const b = concatOperand(right)
  if (a !== undefined && b !== undefined) {
    run.chargeString(a.length + b.length, site.line)
    return a + b
  }
  const callee = metamethod(run, left, '__concat') ?? metamethod(run, right, '__concat')
  if (callee !== undefined) return firstOf(call(run, callee, [left, right]))
  const [invalid, subject] = a === undefined ? [left, site.left] : [right, site.right]
  throw typeError(run, 'concatenate', invalid, subject, site.line)
}

function concatOperand(value: Value): string | undefined {
  if (typeof value === 'string') return value
  return typeof value === 'number' ? textOfNumber(value) : undefined
}

export function areEqual(run: Run, left: Value, right: Value): boolean {
  if (typeof left === 'string') {
    run.chargeRead(left)
    return left === right
  }
  if (left === right) return true
  if (!(left instanceof Table) || !(right instanceof Table)) return false
  const handler = left.metatable?.get('__eq')
  if (handler === undefined || handler !== right.metatable?.get('__eq')) return false
  return isTrue(firstOf(call(run, handler, [left, right])))
}

export function isLess(run: Run, left: Value, right: Value, line = 0): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left < right
  if (typeof left === 'string' && typeof right === 'string') {
    run.chargeRead(left)
    return left < right
  }
  const result = callComparison(run, '__lt', left, right)
  if (result === undefined) throw comparisonError(run, left, right, line)
  return result
}

export function isAtMost(run: Run, left: Value, right: Value, line = 0): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left <= right
  if (typeof left === 'string' && typeof right === 'string') {
    run.chargeRead(left)
    return left <= right
  }
  const result = callComparison(run, '__le', left, right)
  if (result !== undefined) return result
  // Without `__le`, Lua evaluates `a <= b` as `not (b < a)`.
  const isGreater = callComparison(run, '__lt', right, left)
  if (isGreater === undefined) throw comparisonError(run, left, right, line)
  return !isGreater
}

/** Calls a comparison metamethod. Returns undefined unless both operands have the same one. */
function callComparison(run: Run, name: string, left: Value, right: Value): boolean | undefined {
  const handler = metamethod(run, left, name)
  const isShared = handler !== undefined && handler === metamethod(run, right, name)
  return isShared ? isTrue(firstOf(call(run, handler, [left, right]))) : undefined
}

function comparisonError(run: Run, left: Value, right: Value, line: number): ScriptFault {
  const [a, b] = [typeOf(left), typeOf(right)]
  const both = a === b ? `two ${a} values` : `${a} with ${b}`
  return run.fault(`attempt to compare ${both}`, line)
}

export function lengthOf(run: Run, value: Value, site: OperandSite): Value {
  if (typeof value === 'string' || value instanceof Table) return value.length
  throw typeError(run, 'get length of', value, site.left, site.line)
}

export function negate(run: Run, value: Value, site: OperandSite): Value {
  const number = numberOf(value)
  if (number !== undefined) return -number
  const handler = metamethod(run, value, '__unm')
  if (handler !== undefined) return firstOf(call(run, handler, [value, value]))
  throw typeError(run, 'perform arithmetic on', value, site.left, site.line)
}
