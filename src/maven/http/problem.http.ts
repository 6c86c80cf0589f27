import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange, Permission, Principal, Problem } from '../../slice/index.ts'
import type { Refusal, RefusalKind } from '../model/refusal.ts'

type ProblemResponse = {
  readonly problem: Problem
  readonly headers: Readonly<Record<string, string>>
}

/** Default `Retry-After` delay, about the duration of a failover. */
const RETRY_AFTER_S = 3

export const STATUS: Readonly<
  Record<RefusalKind, { readonly status: number; readonly title: string }>
> = {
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
 * Content type for error responses after which a client should continue. Since 3.9.11, Maven treats
 * every `application/problem+json` response as fatal: after a 404 it would neither try other
 * repositories nor deploy an artifact without metadata, and after a 412 it would not restart the
 * download.
 */
export const NON_FATAL_HEADERS = { 'Content-Type': 'application/json' }

/** Sends the error response for a `Refusal`. */
export function refuse(exchange: Exchange, error: Refusal): void {
  const { method } = exchange.request
  const { problem, headers } =
    error.kind === 'forbidden' ? forbiddenProblem(exchange.principal, error) : problemOf(error)
  const isReadMiss = error.kind === 'not-found' && (method === 'GET' || method === 'HEAD')
  exchange.refuse(problem, isReadMiss ? NON_FATAL_HEADERS : headers)
}

/**
 * Builds a 401 or 403 response. For a token, the status line gives the error's summary if it has
 * one, and otherwise says why the token is not sufficient.
 */
function forbiddenProblem(principal: Principal, error: Refusal): ProblemResponse {
  const { needed, summary } = error
  const { problem, headers } = challengeOf(principal, needed)
  if (principal.isAnonymous) return { problem, headers }
  if (summary !== undefined) return problemOf(error)
  const limit = needed && principal.explainLimit?.(needed)
  const cause = limit ?? `the token '${principal.name}' ${describeMissingPermission(needed)}`
  const title = `${problem.title}: ${cause}`
  return { problem: { ...problem, title }, headers }
}

/**
 * Describes a missing permission. Omits the repository and groupId, because they come from the
 * request URL, which build tools already print.
 */
function describeMissingPermission(needed: Permission | undefined): string {
  if (needed === undefined) return 'may not do this'
  const what = needed.groupId === undefined ? '' : ' this groupId'
  const where = needed.repository === undefined ? '' : ' in this repository'
  return `has no permission to ${needed.action}${what}${where}`
}

function problemOf(refusal: Refusal): ProblemResponse {
  const { status, title: name } = STATUS[refusal.kind]
  const title = refusal.summary === undefined ? name : `${name}: ${refusal.summary}`
  const { kind, detail } = refusal
  return { problem: { status, title, detail, kind }, headers: headersOf(refusal) }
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
