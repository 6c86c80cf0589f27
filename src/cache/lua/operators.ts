import { call, metamethod, refusal } from './calls.ts'
import { numberIn, textOfNumber } from './number-text.ts'
import type { Run } from './run.ts'
import { Table } from './table.ts'
import { firstOf, isTrue, typeOf, type Value } from './values.ts'

/** Where an operator is, and what its operands are called there: `local 'a'`, or nothing. */
export type OperandSite = { readonly line: number; readonly left: string; readonly right: string }

export function index(run: Run, of: Value, key: Value, place: OperandSite): Value {
  let from = of
  for (let round = 0; round < CHAIN_MAX; round++) {
    let handler: Value
    if (from instanceof Table) {
      const value = from.get(key)
      if (value !== undefined || from.metatable === undefined) return value
      handler = from.metatable.get('__index')
      if (handler === undefined) return undefined
    } else {
      handler = metamethod(run, from, '__index')
      if (handler === undefined) throw refusal(run, 'index', from, place.left, place.line)
    }
    if (!(handler instanceof Table)) return firstOf(call(run, handler, [from, key]))
    from = handler
  }
  throw run.fault('loop in gettable', place.line)
}

export function setIndex(run: Run, of: Value, key: Value, value: Value, place: OperandSite): void {
  let into = of
  for (let round = 0; round < CHAIN_MAX; round++) {
    let handler: Value
    if (into instanceof Table) {
      const { metatable } = into
      if (metatable !== undefined && into.get(key) === undefined) {
        handler = metatable.get('__newindex')
      }
      if (handler === undefined) {
        store(run, into, key, value, place.line)
        return
      }
    } else {
      handler = metamethod(run, into, '__newindex')
      if (handler === undefined) throw refusal(run, 'index', into, place.left, place.line)
    }
    if (!(handler instanceof Table)) {
      call(run, handler, [into, key, value])
      return
    }
    into = handler
  }
  throw run.fault('loop in settable', place.line)
}

/** Where metatables refer to each other in a circle. */
const CHAIN_MAX = 100

/**
 * Sets an entry, whatever the metatable says. Here and below the line is missing for the library,
 * whose faults then name none.
 */
export function store(run: Run, table: Table, key: Value, value: Value, line = 0): void {
  if (table.isFrozen) throw run.fault('Attempt to modify a readonly table', line)
  if (key === undefined) throw run.fault('table index is nil', line)
  if (Number.isNaN(key)) throw run.fault('table index is NaN', line)
  table.set(key, value)
}

/** The number that a value is, or that it writes as a text. */
export function numberOf(value: Value): number | undefined {
  if (typeof value === 'number') return value
  return typeof value === 'string' ? numberIn(value) : undefined
}

export type Computation = {
  readonly handler: string
  compute(left: number, right: number): number
}

export const COMPUTATIONS: ReadonlyMap<string, Computation> = new Map([
  ['+', { handler: '__add', compute: (a, b) => a + b }],
  ['-', { handler: '__sub', compute: (a, b) => a - b }],
  ['*', { handler: '__mul', compute: (a, b) => a * b }],
  ['/', { handler: '__div', compute: (a, b) => a / b }],
  ['%', { handler: '__mod', compute: remainder }],
  ['^', { handler: '__pow', compute: (a, b) => a ** b }],
] satisfies [string, Computation][])

/** The result has the sign of the divisor. */
export function remainder(left: number, right: number): number {
  return left - Math.floor(left / right) * right
}

/** An operator whose operands are not both numbers. */
export function computed(
  run: Run,
  { handler, compute }: Computation,
  left: Value,
  right: Value,
  place: OperandSite,
): Value {
  const a = numberOf(left)
  const b = numberOf(right)
  if (a !== undefined && b !== undefined) return compute(a, b)
  const callee = metamethod(run, left, handler) ?? metamethod(run, right, handler)
  if (callee !== undefined) return firstOf(call(run, callee, [left, right]))
  const [wrong, subject] = a === undefined ? [left, place.left] : [right, place.right]
  throw refusal(run, 'perform arithmetic on', wrong, subject, place.line)
}

export function joined(run: Run, left: Value, right: Value, place: OperandSite): Value {
  const a = joinable(left)
  const b = joinable(right)
  if (a !== undefined && b !== undefined) {
    run.size(a.length + b.length, place.line)
    return a + b
  }
  const callee = metamethod(run, left, '__concat') ?? metamethod(run, right, '__concat')
  if (callee !== undefined) return firstOf(call(run, callee, [left, right]))
  const [wrong, subject] = a === undefined ? [left, place.left] : [right, place.right]
  throw refusal(run, 'concatenate', wrong, subject, place.line)
}

function joinable(value: Value): string | undefined {
  if (typeof value === 'string') return value
  return typeof value === 'number' ? textOfNumber(value) : undefined
}

export function areEqual(run: Run, left: Value, right: Value): boolean {
  if (typeof left === 'string') {
    run.read(left)
    return left === right
  }
  if (left === right || !(left instanceof Table) || !(right instanceof Table)) return left === right
  const handler = left.metatable?.get('__eq')
  if (handler === undefined || handler !== right.metatable?.get('__eq')) return false
  return isTrue(firstOf(call(run, handler, [left, right])))
}

export function isLess(run: Run, left: Value, right: Value, line = 0): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left < right
  if (typeof left === 'string' && typeof right === 'string') {
    run.read(left)
    return left < right
  }
  return isTrue(compared(run, '__lt', left, right) ?? incomparable(run, left, right, line))
}

export function isAtMost(run: Run, left: Value, right: Value, line = 0): boolean {
  if (typeof left === 'number' && typeof right === 'number') return left <= right
  if (typeof left === 'string' && typeof right === 'string') {
    run.read(left)
    return left <= right
  }
  const answer = compared(run, '__le', left, right)
  if (answer !== undefined) return isTrue(answer)
  return !isTrue(compared(run, '__lt', right, left) ?? incomparable(run, left, right, line))
}

/** What the handler says that both have; undefined without one. */
function compared(run: Run, name: string, left: Value, right: Value): Value {
  const handler = metamethod(run, left, name)
  const isShared = handler !== undefined && handler === metamethod(run, right, name)
  return isShared ? isTrue(firstOf(call(run, handler, [left, right]))) : undefined
}

function incomparable(run: Run, left: Value, right: Value, line = 0): never {
  const [a, b] = [typeOf(left), typeOf(right)]
  const both = a === b ? `two ${a} values` : `${a} with ${b}`
  throw run.fault(`attempt to compare ${both}`, line)
}

export function lengthOf(run: Run, value: Value, place: OperandSite): Value {
  if (typeof value === 'string' || value instanceof Table) return value.length
  throw refusal(run, 'get length of', value, place.left, place.line)
}

export function negated(run: Run, value: Value, place: OperandSite): Value {
  const number = numberOf(value)
  if (number !== undefined) return -number
  const handler = metamethod(run, value, '__unm')
  if (handler !== undefined) return firstOf(call(run, handler, [value, value]))
  throw refusal(run, 'perform arithmetic on', value, place.left, place.line)
}
