import { err } from '../base/result.ts'
import type { BrokerResult, RefusalKind } from './broker.ts'

export function refuse(kind: RefusalKind, detail: string): BrokerResult<never> {
  return err({ kind, detail })
}

/** Error returned by a process that has just lost ownership of a blueprint. */
export const NOT_OWNER = refuse('unavailable', 'The topics are moving to another node: try again.')
