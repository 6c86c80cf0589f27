import type { Evaluate } from './closure.ts'
import {
  areEqual,
  COMPUTATIONS,
  type Computation,
  computed,
  isAtMost,
  isLess,
  joined,
  lengthOf,
  negated,
  type OperandSite,
  remainder,
} from './operators.ts'
import { isTrue } from './values.ts'

/** What evaluates an operator with two operands. */
export function binaryNode(
  sign: string,
  left: Evaluate,
  right: Evaluate,
  place: OperandSite,
): Evaluate {
  if (sign === 'and') {
    return (frame) => {
      const value = left(frame)
      return value === undefined || value === false ? value : right(frame)
    }
  }
  if (sign === 'or') {
    return (frame) => {
      const value = left(frame)
      return value === undefined || value === false ? right(frame) : value
    }
  }
  if (sign === '..') return (frame) => joined(frame.run, left(frame), right(frame), place)
  const computation = COMPUTATIONS.get(sign)
  return computation === undefined
    ? comparison(sign, left, right, place.line)
    : arithmetic(sign, computation, left, right, place)
}

function comparison(sign: string, left: Evaluate, right: Evaluate, line: number): Evaluate {
  switch (sign) {
    case '==':
      return (frame) => areEqual(frame.run, left(frame), right(frame))
    case '~=':
      return (frame) => !areEqual(frame.run, left(frame), right(frame))
    case '<':
      return (frame) => isLess(frame.run, left(frame), right(frame), line)
    case '<=':
      return (frame) => isAtMost(frame.run, left(frame), right(frame), line)
    case '>':
      return (frame) => {
        const value = left(frame)
        return isLess(frame.run, right(frame), value, line)
      }
    default:
      return (frame) => {
        const value = left(frame)
        return isAtMost(frame.run, right(frame), value, line)
      }
  }
}

/** Each operator has its own function, optimised for numbers. */
function arithmetic(
  sign: string,
  computation: Computation,
  left: Evaluate,
  right: Evaluate,
  place: OperandSite,
): Evaluate {
  switch (sign) {
    case '+':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return a + b
        return computed(frame.run, computation, a, b, place)
      }
    case '-':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return a - b
        return computed(frame.run, computation, a, b, place)
      }
    case '%':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return remainder(a, b)
        return computed(frame.run, computation, a, b, place)
      }
    default:
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a !== 'number' || typeof b !== 'number') {
          return computed(frame.run, computation, a, b, place)
        }
        return computation.compute(a, b)
      }
  }
}

export function unaryNode(sign: string, of: Evaluate, place: OperandSite): Evaluate {
  if (sign === 'not') return (frame) => !isTrue(of(frame))
  if (sign === '#') return (frame) => lengthOf(frame.run, of(frame), place)
  return (frame) => negated(frame.run, of(frame), place)
}
