/** The responses of the HTTP server to requests that no handler answers. */
import type { Problem } from '../../slice/index.ts'

export const GUARD_PROBLEMS = {
  'unknown-host': (detail: string) => ({
    status: 421,
    title: 'Host name not allowed by the hosts setting',
    detail,
  }),
  'foreign-origin': (detail: string) => ({ status: 403, title: 'Foreign origin', detail }),
  'bad-request': (detail: string) => ({ status: 400, title: 'Bad request', detail }),
} as const

export const TOKEN_NEEDED: Problem = {
  status: 401,
  title: 'Token needed',
  detail:
    'Send a token as `Bearer <token>` or as the Basic authentication password. ' +
    'Only /health/ is available without a token.',
}

export const INTERNAL_ERROR: Problem = {
  status: 500,
  title: 'Internal error',
  detail: 'The server could not process the request. Search its log for this request ID.',
}
