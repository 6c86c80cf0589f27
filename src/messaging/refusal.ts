import { err } from '../base/result.ts'
import type { Outcome, RefusalKind } from './broker.ts'

export function refuse(kind: RefusalKind, detail: string): Outcome<never> {
  return err({ kind, detail })
}

/** The answer of a process that was the owner a moment ago. */
export const NOT_OWNER = refuse('unavailable', 'The topics are moving to another node: try again.')
