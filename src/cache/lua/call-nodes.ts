import { callAt } from './calls.ts'
import { Closure, type Evaluate, type EvaluateAll, type Frame, TailCall } from './closure.ts'
import { index, type OperandSite } from './operators.ts'
import type { Site } from './run.ts'
import { listOf, type Value } from './values.ts'

/** Evaluates an expression list, whose last expression may yield any number of values. */
export type List = (frame: Frame) => readonly Value[]

export function listNode(values: readonly Evaluate[], last?: EvaluateAll): List {
  if (last !== undefined) {
    return (frame) => {
      const leading = values.map((value) => value(frame))
      const trailing = listOf(last(frame))
      frame.run.spend(trailing.length)
      return leading.concat(trailing)
    }
  }
  // Short lists are common, and are built without a loop.
  const [first, second, third] = values
  if (first === undefined) return () => []
  if (second === undefined) return (frame) => [first(frame)]
  if (third === undefined) return (frame) => [first(frame), second(frame)]
  if (values.length === 3) return (frame) => [first(frame), second(frame), third(frame)]
  return (frame) => values.map((value) => value(frame))
}

/** Returns a node that calls a function. `subject` names it in errors, such as `global 'f'`. */
export function callNode(
  calleeNode: Evaluate,
  args: List,
  site: Site,
  subject: string,
): EvaluateAll {
  return (frame) => {
    const callee = calleeNode(frame)
    const argValues = args(frame)
    frame.run.site = site
    return callAt(frame.run, callee, argValues, subject)
  }
}

export function methodNode(
  receiver: Evaluate,
  args: List,
  site: Site,
  operandSite: OperandSite,
): EvaluateAll {
  const subject = `method '${site.name}'`
  return (frame) => {
    const self = receiver(frame)
    const callee = index(frame.run, self, site.name, operandSite)
    const argValues = [self, ...args(frame)]
    frame.run.site = site
    return callAt(frame.run, callee, argValues, subject)
  }
}

/** Returns a node for `return f(...)`. A call to a script function is deferred as a `TailCall`. */
export function tailCallNode(
  calleeNode: Evaluate,
  args: List,
  site: Site,
  subject: string,
): (frame: Frame) => void {
  return (frame) => {
    const callee = calleeNode(frame)
    const argValues = args(frame)
    frame.run.site = site
    frame.result =
      callee instanceof Closure
        ? new TailCall(callee, argValues)
        : callAt(frame.run, callee, argValues, subject)
  }
}
