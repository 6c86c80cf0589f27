import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import type { Problem } from '../../slice/index.ts'
import { RETRY_SOON } from '../http/refusal.ts'

/** A refusal of the node's own interface, ready to be sent. */
export type ApiRefusal = {
  readonly problem: Problem
  readonly headers?: Readonly<Record<string, string>>
}

/** Undefined once the request has been answered. */
export type Answered = ApiRefusal | undefined | Promise<ApiRefusal | undefined>

/** The request is wrong whatever the state of the cluster. */
export function badRequest(detail: string): ApiRefusal {
  return { problem: { status: 400, title: 'Bad request', detail } }
}

export function notFound(detail: string): ApiRefusal {
  return { problem: { status: 404, title: 'Not found', detail } }
}

/** `methods` as in the header Allow. */
export function methodNotAllowed(methods: string): ApiRefusal {
  const problem = {
    status: 405,
    title: 'Method not allowed',
    detail: `This endpoint accepts ${methods}.`,
  }
  return { problem, headers: { Allow: methods } }
}

/** The current state prevents the request; `next` says what to do. */
export function conflict(kind: string, detail: string, next: string): ApiRefusal {
  return { problem: { status: 409, title: 'Conflict', detail, kind, next } }
}

/** The control state did not confirm a change; `next` says how to find out its outcome. */
export function unanswered(
  { kind, reason }: Unavailable | OutcomeUnknown,
  next: string,
): ApiRefusal {
  if (kind === 'unavailable') {
    const problem = { status: 503, title: 'Unavailable', detail: `${reason}.`, kind, next }
    return { problem, headers: RETRY_SOON }
  }
  const detail = `The operation may or may not have completed: ${reason}.`
  return { problem: { status: 504, title: 'Outcome unknown', detail, kind, next } }
}
