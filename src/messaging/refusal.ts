import { err } from '../base/result.ts'
import type { BrokerResult, RefusalKind } from './broker.ts'

export function refuse(kind: RefusalKind, detail: string): BrokerResult<never> {
  return err({ kind, detail })
}

/** Error for a request that does not reach the blueprint's current owner. */
export const NOT_OWNER = refuse('unavailable', 'The topics are moving to another node: try again.')
