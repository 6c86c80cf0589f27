import { ownValue } from '../../../base/own-value.ts'
import { challengeOf } from '../../../slice/challenge.http.ts'
import type { AdminRefusal, Principal, Problem } from '../../../slice/index.ts'
import { RETRY_SOON } from '../../http/refusal.ts'
import type { ApiRefusal } from '../api-refusal.ts'

const CONFLICT = [409, 'Conflict'] as const

const STATUS: Readonly<Record<string, readonly [number, string]>> = {
  invalid: [400, 'Bad request'],
  forbidden: [403, 'Forbidden'],
  'not-found': [404, 'Not found'],
  blocked: CONFLICT,
  conflict: CONFLICT,
  exists: CONFLICT,
  policy: CONFLICT,
  'read-only': CONFLICT,
  'too-large': [413, 'Too large'],
  unavailable: [503, 'Unavailable'],
  'outcome-unknown': [504, 'Outcome unknown'],
  quota: [507, 'Quota exceeded'],
  'no-space': [507, 'Disk full'],
}

/** Converts a service's refusal to an HTTP error response. */
export function adminRefusal(refusal: AdminRefusal, principal: Principal): ApiRefusal {
  if (refusal.kind === 'forbidden' && principal.isAnonymous) return challengeOf(principal)
  const problem = 'status' in refusal ? refusal : problemOf(refusal)
  return problem.status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}

function problemOf({ kind, detail, next, inputs }: Exclude<AdminRefusal, Problem>): Problem {
  const [status, title] = ownValue(STATUS, kind) ?? [500, 'Failed']
  return { status, title, detail, kind, ...(next && { next }), ...(inputs && { inputs }) }
}
