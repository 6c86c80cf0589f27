import { err, type Result } from '../../base/result.ts'
import type { PlatformRefusal } from '../../platform/index.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import type { ApiRefusal } from './api-refusal.ts'

const STATUS: Readonly<Record<PlatformRefusal['kind'], readonly [number, string]>> = {
  invalid: [422, 'Invalid'],
  'not-found': [404, 'Not found'],
  forbidden: [403, 'Forbidden'],
  conflict: [409, 'Conflict'],
  unavailable: [503, 'Unavailable'],
  'outcome-unknown': [504, 'Outcome unknown'],
}

const SEE_CLUSTER_STATUS = 'aether cluster status shows which nodes are responding.'

export function platformRefusal(refusal: PlatformRefusal): ApiRefusal {
  const { kind, detail, faults } = refusal
  const [status, title] = STATUS[kind]
  const defaultNext = status >= 500 ? SEE_CLUSTER_STATUS : undefined
  const next = refusal.next ?? defaultNext
  const problem = { status, title, detail, kind, ...(next && { next }), ...(faults && { faults }) }
  return status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}

/** Converts the error of a platform result to an API error. */
export function fromPlatform<T>(result: Result<T, PlatformRefusal>): Result<T, ApiRefusal> {
  return result.ok ? result : err(platformRefusal(result.error))
}
