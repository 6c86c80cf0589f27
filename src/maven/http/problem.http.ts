import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange, Permission, Principal, Problem } from '../../slice/index.ts'
import type { Refusal, RefusalKind } from '../model/refusal.ts'

type ProblemResponse = {
  readonly problem: Problem
  readonly headers: Readonly<Record<string, string>>
}

/** How long a client should wait before it tries again: a failover takes about as long. */
const RETRY_AFTER_S = 3

const STATUS: Readonly<Record<RefusalKind, { readonly status: number; readonly title: string }>> = {
  invalid: { status: 400, title: 'Bad request' },
  policy: { status: 400, title: 'Not allowed by the repository policy' },
  'read-only': { status: 405, title: 'Read only' },
  forbidden: { status: 403, title: 'Forbidden' },
  'not-found': { status: 404, title: 'Not found' },
  withheld: { status: 403, title: 'Not available here' },
  blocked: { status: 403, title: 'Blocked' },
  looped: { status: 508, title: 'Loop detected' },
  exists: { status: 409, title: 'Exists with other bytes' },
  mismatch: { status: 409, title: 'Checksum does not match' },
  precondition: { status: 412, title: 'Precondition failed' },
  'too-large': { status: 413, title: 'Too large' },
  'no-space': { status: 507, title: 'Disk full' },
  quota: { status: 507, title: 'Quota exceeded' },
  unavailable: { status: 503, title: 'Unavailable' },
  'outcome-unknown': { status: 503, title: 'Outcome unknown' },
  interrupted: { status: 400, title: 'Upload interrupted' },
  corrupt: { status: 500, title: 'Stored data damaged' },
}

/**
 * For answers to readers after which they should go on. From 3.9.11 on, Maven takes every
 * `application/problem+json` for a failure: after a 404 it would not look elsewhere for a file, nor
 * deploy an artifact that has no metadata yet; after a 412 it would not restart a download.
 */
export const NOT_A_FAILURE = { 'Content-Type': 'application/json' }

/** Answers a refused request. */
export function refuse(exchange: Exchange, why: Refusal): void {
  const { method } = exchange.request
  const { problem, headers } =
    why.kind === 'forbidden' ? forbiddenProblem(exchange.principal, why) : problemOf(why)
  const isAnswer = why.kind === 'not-found' && (method === 'GET' || method === 'HEAD')
  exchange.refuse(problem, isAnswer ? NOT_A_FAILURE : headers)
}

/** The status line names the token and the right that it lacks. */
function forbiddenProblem(principal: Principal, why: Refusal): ProblemResponse {
  const { needed, summary } = why
  const { problem, headers } = challengeOf(principal, needed)
  if (principal.isAnonymous) return { problem, headers }
  if (summary !== undefined) return problemOf(why)
  const limit = needed && principal.explainLimit?.(needed)
  const cause = limit ?? `the token '${principal.name}' ${lackOf(needed)}`
  const title = `${problem.title}: ${cause}`
  return { problem: { ...problem, title }, headers }
}

/** Without the repository and the groupId, which come from the request. Tools print its URL. */
function lackOf(needed: Permission | undefined): string {
  if (needed === undefined) return 'may not do this'
  const what = needed.groupId === undefined ? '' : ' this groupId'
  const where = needed.repository === undefined ? '' : ' in this repository'
  return `has no permission to ${needed.action}${what}${where}`
}

function problemOf(refusal: Refusal): ProblemResponse {
  const { status, title: name } = STATUS[refusal.kind]
  const title = refusal.summary === undefined ? name : `${name}: ${refusal.summary}`
  return { problem: { status, title, detail: refusal.detail }, headers: headersOf(refusal) }
}

function headersOf({
  kind,
  retryAfterS = RETRY_AFTER_S,
}: Refusal): Readonly<Record<string, string>> {
  switch (kind) {
    case 'unavailable':
    case 'outcome-unknown':
      return { 'Retry-After': String(retryAfterS) }
    case 'read-only':
      return { Allow: 'GET, HEAD' }
    default:
      return {}
  }
}
