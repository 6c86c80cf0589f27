import type * as z from 'zod/mini'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { describeIssues, invalidInputsOf, type Problem } from '../../slice/index.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import { STATUS_BY_KIND } from './error-status.ts'

/** An error response of the management API. */
export type ApiRefusal = {
  readonly problem: Problem
  readonly headers?: Readonly<Record<string, string>>
}

/** Result of a handler: an error to send, or undefined if the handler has sent the response. */
export type HandlerResult = ApiRefusal | undefined | Promise<ApiRefusal | undefined>

/** Returns the response for a problem. A 503 tells the client to retry soon. */
export function refusalOf(problem: Problem): ApiRefusal {
  return problem.status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}

/** Returns a 400, for a request that is invalid regardless of the cluster's state. */
export function badRequest(detail: string): ApiRefusal {
  return { problem: { ...STATUS_BY_KIND.invalid, detail } }
}

/** Returns a 400 for a request that fails its schema. `usage` describes a valid request. */
export function invalidRequest(error: z.core.$ZodError, usage?: string): ApiRefusal {
  const issues = describeIssues(error)
  const inputs = invalidInputsOf(error)
  const problem = { ...badRequest(usage ?? issues).problem, kind: 'invalid', inputs }
  return { problem: usage === undefined ? problem : { ...problem, issues } }
}

export function notFound(detail: string): ApiRefusal {
  return { problem: { ...STATUS_BY_KIND['not-found'], detail } }
}

/** Returns a 405. `methods` is the value of the `Allow` header. */
export function methodNotAllowed(methods: string): ApiRefusal {
  const problem = {
    status: 405,
    title: 'Method not allowed',
    detail: `This endpoint accepts ${methods}.`,
  }
  return { problem, headers: { Allow: methods } }
}

/** Returns a 409, for a request that the current state prevents. `next` says what to do. */
export function conflict(kind: string, detail: string, next: string): ApiRefusal {
  return { problem: { ...STATUS_BY_KIND.conflict, detail, kind, next } }
}

/**
 * Returns a 503 if the cluster was unavailable, or a 504 if the operation's outcome is unknown.
 * `next` says what to do or how to check the outcome.
 */
export function clusterFailure(
  { kind, reason }: Unavailable | OutcomeUnknown,
  next: string,
): ApiRefusal {
  const detail =
    kind === 'unavailable'
      ? `${reason}.`
      : `The operation may or may not have completed: ${reason}.`
  return refusalOf({ ...STATUS_BY_KIND[kind], detail, kind, next })
}
