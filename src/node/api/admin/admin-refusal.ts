import { ownValue } from '../../../base/own-value.ts'
import { challengeOf } from '../../../slice/challenge.http.ts'
import type { AdminRefusal, Principal, Problem } from '../../../slice/index.ts'
import { type ApiRefusal, refusalOf } from '../api-refusal.ts'
import { type ErrorStatus, STATUS_BY_KIND } from '../error-status.ts'

const UNKNOWN_KIND: ErrorStatus = { status: 500, title: 'Failed' }

/** Converts a service's refusal to an HTTP error response. */
export function adminRefusal(refusal: AdminRefusal, principal: Principal): ApiRefusal {
  if (refusal.kind === 'forbidden' && principal.isAnonymous) return challengeOf(principal)
  return refusalOf('status' in refusal ? refusal : problemOf(refusal))
}

function problemOf({ kind, detail, next, inputs }: Exclude<AdminRefusal, Problem>): Problem {
  const { status, title } = ownValue<ErrorStatus>(STATUS_BY_KIND, kind) ?? UNKNOWN_KIND
  return { status, title, detail, kind, ...(next && { next }), ...(inputs && { inputs }) }
}
