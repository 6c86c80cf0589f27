import type { Infer, ProblemBody } from '../../api-types/endpoint.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { errorMessage } from '../../base/text.ts'
import type { RequestFailure } from '../../safeguards/doctor/facts.ts'

export type Problem = Omit<Infer<typeof ProblemBody>, 'type'>

/** An error from an API request. The problem's status is 0 if there was no response. */
export class ApiError extends Error {
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.detail)
    this.problem = problem
  }
}

export const NO_RESPONSE: Problem = {
  status: 0,
  title: 'No response',
  detail: 'The node cannot be reached. Check the network, and that Aether is running.',
}

const PROXY_ERRORS: Readonly<Record<number, string>> = {
  413: 'The file is too large for the proxy in front of Aether. For nginx, set client_max_body_size 0.',
  502: 'The reverse proxy cannot reach Aether. Check that Aether is running.',
  504: 'The proxy in front of Aether timed out. The request may still have succeeded.',
}

/**
 * Converts an error response to an `ApiError`. A reverse proxy may have sent its own error page
 * instead of a JSON problem.
 */
export function parseApiError(status: number, body: string): ApiError {
  try {
    const problem = JSON.parse(body)
    // After a colon, a title summarizes the detail for build tools, which print only the title.
    const [title] = `${problem.title ?? ''}`.split(': ')
    if (typeof problem.detail === 'string') return new ApiError({ ...problem, title, status })
  } catch {
    // The body is not a JSON problem, so it does not come from the node.
  }
  const detail = PROXY_ERRORS[status] ?? 'This response comes from a proxy in front of Aether.'
  return new ApiError({ status, title: `HTTP ${status}`, detail })
}

/** Converts any thrown value to a problem that can be displayed. */
export function problemOf(cause: unknown): Problem {
  if (cause instanceof ApiError) return cause.problem
  return { status: 0, title: '', detail: errorMessage(cause) }
}

/** Converts the outcome of a request to a `Result`, so that the returned promise never rejects. */
export function attempt<T>(response: Promise<T>): Promise<Result<T, RequestFailure>> {
  return response.then(ok, (cause: unknown) => {
    const { detail, next, status } = problemOf(cause)
    return err({ message: detail, next, statusCode: status })
  })
}
