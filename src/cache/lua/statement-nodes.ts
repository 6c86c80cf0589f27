import type { List } from './call-nodes.ts'
import { callAt } from './calls.ts'
import { BREAK, type Ending, type Evaluate, type Execute, type Frame, NEXT } from './closure.ts'
import { nextEntry } from './iterators.ts'
import { numberOf } from './operators.ts'
import type { Site } from './run.ts'
import { Table } from './table.ts'
import { isTrue, listOf } from './values.ts'
import type { Setter } from './variable-nodes.ts'

/** Pays for its statements each time, so that every loop comes to an end. */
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
    for (let at = 0; at < statements.length; at++) {
      const ending = (statements[at] as Execute)(frame)
      if (ending !== NEXT) return ending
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
    for (const { test, body } of clauses) if (isTrue(test(frame))) return body(frame)
    return otherwise(frame)
  }
}

export function whileNode(test: Evaluate, body: Execute): Execute {
  return (frame) => {
    while (isTrue(test(frame))) {
      const ending = body(frame)
      if (ending === BREAK) break
      if (ending !== NEXT) return ending
    }
    return NEXT
  }
}

export function repeatNode(test: Evaluate, body: Execute): Execute {
  return (frame) => {
    do {
      const ending = body(frame)
      if (ending === BREAK) break
      if (ending !== NEXT) return ending
    } while (!isTrue(test(frame)))
    return NEXT
  }
}

export function forNode(declare: Setter, range: List, body: Execute, line: number): Execute {
  return (frame) => {
    const given = range(frame)
    const bound = (at: number, name: string) => {
      const number = numberOf(given[at])
      if (number !== undefined) return number
      throw frame.run.fault(`'for' ${name} must be a number`, line)
    }
    const first = bound(0, 'initial value')
    const last = bound(1, 'limit')
    const step = given.length > 2 ? bound(2, 'step') : 1
    for (let at = first; step > 0 ? at <= last : at >= last; at += step) {
      declare(frame, at)
      const ending = body(frame)
      if (ending === BREAK) break
      if (ending !== NEXT) return ending
    }
    return NEXT
  }
}

/** `for a, b in iterator, state, first do` */
export function eachNode(
  declares: readonly Setter[],
  values: List,
  body: Execute,
  site: Site,
): Execute {
  return (frame) => {
    const { run } = frame
    const [iterator, state, first] = values(frame)
    if (iterator === nextEntry && state instanceof Table && first === undefined) {
      return eachEntry(frame, state, declares, body)
    }
    for (let control = first; ; ) {
      run.site = site
      const result = listOf(callAt(run, iterator, [state, control], ''))
      control = result[0]
      if (control === undefined) return NEXT
      for (let at = 0; at < declares.length; at++) declares[at]?.(frame, result[at])
      const ending = body(frame)
      if (ending === BREAK) return NEXT
      if (ending !== NEXT) return ending
    }
  }
}

/** What `next` would do, without calling it. */
function eachEntry(
  frame: Frame,
  table: Table,
  [declareKey, declareValue]: readonly Setter[],
  body: Execute,
): Ending {
  for (let place = table.nextPlace(0); place > 0; place = table.nextPlace(place)) {
    declareKey?.(frame, table.keyAt(place))
    declareValue?.(frame, table.valueAt(place))
    const ending = body(frame)
    if (ending === BREAK) return NEXT
    if (ending !== NEXT) return ending
  }
  return NEXT
}
