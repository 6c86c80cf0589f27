import type { List } from './call-nodes.ts'
import { callAt } from './calls.ts'
import { BREAK, type Completion, type Evaluate, type Execute, type Frame, NEXT } from './closure.ts'
import { nextEntry } from './iterators.ts'
import { numberOf } from './operators.ts'
import type { Site } from './run.ts'
import { Table } from './table.ts'
import { isTrue, listOf } from './values.ts'
import type { Setter } from './variable-nodes.ts'

/**
 * Returns a node for a block. Every execution is charged, so an endless loop exhausts its budget.
 */
export function blockNode(statements: readonly Execute[], steps: number): Execute {
  const [first, second] = statements
  if (first !== undefined && second === undefined) {
    return (frame) => {
      frame.run.spend(steps)
      return first(frame)
    }
  }
  return (frame) => {
    frame.run.spend(steps)
    for (let index = 0; index < statements.length; index++) {
      const completion = (statements[index] as Execute)(frame)
      if (completion !== NEXT) return completion
    }
    return NEXT
  }
}

export type Clause = { readonly test: Evaluate; readonly body: Execute }

export function ifNode(clauses: readonly Clause[], otherwise: Execute): Execute {
  const [first] = clauses
  if (clauses.length === 1 && first !== undefined) {
    const { test, body } = first
    return (frame) => (isTrue(test(frame)) ? body(frame) : otherwise(frame))
  }
  return (frame) => {
    for (const { test, body } of clauses) {
      if (isTrue(test(frame))) return body(frame)
    }
    return otherwise(frame)
  }
}

export function whileNode(test: Evaluate, body: Execute): Execute {
  return (frame) => {
    while (isTrue(test(frame))) {
      const completion = body(frame)
      if (completion === BREAK) break
      if (completion !== NEXT) return completion
    }
    return NEXT
  }
}

export function repeatNode(test: Evaluate, body: Execute): Execute {
  return (frame) => {
    do {
      const completion = body(frame)
      if (completion === BREAK) break
      if (completion !== NEXT) return completion
    } while (!isTrue(test(frame)))
    return NEXT
  }
}

export function forNode(declare: Setter, range: List, body: Execute, line: number): Execute {
  return (frame) => {
    const bounds = range(frame)
    const bound = (index: number, name: string) => {
      const number = numberOf(bounds[index])
      if (number !== undefined) return number
      throw frame.run.fault(`'for' ${name} must be a number`, line)
    }
    const first = bound(0, 'initial value')
    const last = bound(1, 'limit')
    const step = bounds.length > 2 ? bound(2, 'step') : 1
    const isAscending = step > 0
    for (let counter = first; isAscending ? counter <= last : counter >= last; counter += step) {
      declare(frame, counter)
      const completion = body(frame)
      if (completion === BREAK) break
      if (completion !== NEXT) return completion
    }
    return NEXT
  }
}

/** Returns a node for a generic loop: `for a, b in iterator, state, first do`. */
export function eachNode(
  setters: readonly Setter[],
  values: List,
  body: Execute,
  site: Site,
): Execute {
  return (frame) => {
    const { run } = frame
    const [iterator, state, first] = values(frame)
    const startsAtFirstEntry = iterator === nextEntry && first === undefined
    if (startsAtFirstEntry && state instanceof Table && setters.length <= 2) {
      return eachEntry(frame, state, setters, body)
    }
    for (let control = first; ;) {
      run.site = site
      const result = listOf(callAt(run, iterator, [state, control], ''))
      control = result[0]
      if (control === undefined) return NEXT
      for (let index = 0; index < setters.length; index++) setters[index]?.(frame, result[index])
      const completion = body(frame)
      if (completion === BREAK) return NEXT
      if (completion !== NEXT) return completion
    }
  }
}

/** Iterates over a table directly. This is the fast path for loops over `next` or `pairs`. */
function eachEntry(
  frame: Frame,
  table: Table,
  [declareKey, declareValue]: readonly Setter[],
  body: Execute,
): Completion {
  for (
    let position = table.nextPosition(0);
    position > 0;
    position = table.nextPosition(position)
  ) {
    declareKey?.(frame, table.keyAt(position))
    declareValue?.(frame, table.valueAt(position))
    const completion = body(frame)
    if (completion === BREAK) return NEXT
    if (completion !== NEXT) return completion
  }
  return NEXT
}
