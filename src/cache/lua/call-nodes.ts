import { callAt } from './calls.ts'
import { Closure, type Evaluate, type EvaluateAll, type Frame, TailCall } from './closure.ts'
import { index, type OperandSite } from './operators.ts'
import type { Site } from './run.ts'
import { listOf, type Value } from './values.ts'

/** Expressions one after the other, of which the last may give any number of values. */
export type List = (frame: Frame) => readonly Value[]

export function listNode(values: readonly Evaluate[], last?: EvaluateAll): List {
  if (last !== undefined) {
    return (frame) => {
      const first = values.map((value) => value(frame))
      const others = listOf(last(frame))
      frame.run.spend(others.length)
      return first.concat(others)
    }
  }
  const [first, second, third] = values
  if (first === undefined) return () => []
  if (second === undefined) return (frame) => [first(frame)]
  if (third === undefined) return (frame) => [first(frame), second(frame)]
  if (values.length === 3) return (frame) => [first(frame), second(frame), third(frame)]
  return (frame) => values.map((value) => value(frame))
}

/** `subject` names the function in a fault: `global 'f'`. */
export function callNode(of: Evaluate, args: List, site: Site, subject: string): EvaluateAll {
  return (frame) => {
    const callee = of(frame)
    const given = args(frame)
    frame.run.site = site
    return callAt(frame.run, callee, given, subject)
  }
}

export function methodNode(of: Evaluate, args: List, site: Site, place: OperandSite): EvaluateAll {
  const subject = `method '${site.name}'`
  return (frame) => {
    const self = of(frame)
    const callee = index(frame.run, self, site.name, place)
    const given = [self, ...args(frame)]
    frame.run.site = site
    return callAt(frame.run, callee, given, subject)
  }
}

/** A call whose values are returned: functions of the script are left to the caller. */
export function tailCallNode(
  of: Evaluate,
  args: List,
  site: Site,
  subject: string,
): (frame: Frame) => void {
  return (frame) => {
    const callee = of(frame)
    const given = args(frame)
    frame.run.site = site
    frame.result =
      callee instanceof Closure
        ? new TailCall(callee, given)
        : callAt(frame.run, callee, given, subject)
  }
}
