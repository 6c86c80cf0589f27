import type { Infer, ProblemBody } from '../../api-types/endpoint.ts'
import { errorMessage } from '../../base/text.ts'

export type Problem = Omit<Infer<typeof ProblemBody>, 'type'>

/** A refusal of the node. The status is 0 when there was no answer. */
export class ApiError extends Error {
  readonly problem: Problem

  constructor(problem: Problem) {
    super(problem.detail)
    this.problem = problem
  }
}

export const NO_ANSWER: Problem = {
  status: 0,
  title: 'No answer',
  detail: 'The node cannot be reached. Check the network, and that Aether is running.',
}

/** A proxy in between may answer with a page of its own instead of a problem. */
export function refusalOf(status: number, body: string): ApiError {
  try {
    const problem = JSON.parse(body)
    if (typeof problem.detail === 'string') return new ApiError({ ...problem, status })
  } catch {}
  const detail = 'The answer is not one of Aether. A proxy in front of it may have refused this.'
  return new ApiError({ status, title: `HTTP ${status}`, detail })
}

/** Whatever was thrown, as something to show. */
export function problemOf(cause: unknown): Problem {
  if (cause instanceof ApiError) return cause.problem
  return { status: 0, title: '', detail: errorMessage(cause) }
}
