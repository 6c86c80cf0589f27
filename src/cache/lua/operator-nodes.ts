import type { Evaluate } from './closure.ts'
import {
  ARITHMETIC_OPERATIONS,
  type ArithmeticOperation,
  applyArithmetic,
  areEqual,
  concatenate,
  isAtMost,
  isLess,
  lengthOf,
  negate,
  type OperandSite,
  remainder,
} from './operators.ts'
import { isTrue } from './values.ts'

/** Returns a node that evaluates a binary operator. */
export function binaryNode(
  operator: string,
  left: Evaluate,
  right: Evaluate,
  site: OperandSite,
): Evaluate {
  if (operator === 'and') {
    return (frame) => {
      const value = left(frame)
      return isTrue(value) ? right(frame) : value
    }
  }
  if (operator === 'or') {
    return (frame) => {
      const value = left(frame)
      return isTrue(value) ? value : right(frame)
    }
  }
  if (operator === '..') return (frame) => concatenate(frame.run, left(frame), right(frame), site)
  const operation = ARITHMETIC_OPERATIONS.get(operator)
  return operation === undefined
    ? comparisonNode(operator, left, right, site.line)
    : arithmeticNode(operator, operation, left, right, site)
}

function comparisonNode(operator: string, left: Evaluate, right: Evaluate, line: number): Evaluate {
  switch (operator) {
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

/**
 * Returns a node for an arithmetic operator. Common operators have their own closure, so that their
 * fast path for numbers is optimized separately.
 */
function arithmeticNode(
  operator: string,
  operation: ArithmeticOperation,
  left: Evaluate,
  right: Evaluate,
  site: OperandSite,
): Evaluate {
  switch (operator) {
    case '+':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return a + b
        return applyArithmetic(frame.run, operation, a, b, site)
      }
    case '-':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return a - b
        return applyArithmetic(frame.run, operation, a, b, site)
      }
    case '%':
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return remainder(a, b)
        return applyArithmetic(frame.run, operation, a, b, site)
      }
    default:
      return (frame) => {
        const a = left(frame)
        const b = right(frame)
        if (typeof a === 'number' && typeof b === 'number') return operation.compute(a, b)
        return applyArithmetic(frame.run, operation, a, b, site)
      }
  }
}

export function unaryNode(operator: string, operand: Evaluate, site: OperandSite): Evaluate {
  if (operator === 'not') return (frame) => !isTrue(operand(frame))
  if (operator === '#') return (frame) => lengthOf(frame.run, operand(frame), site)
  return (frame) => negate(frame.run, operand(frame), site)
}
