/** The HTTP status of each error kind in the management API. */
import type { Problem } from '../../slice/index.ts'

export type ErrorStatus = Pick<Problem, 'status' | 'title'>

const CONFLICT = { status: 409, title: 'Conflict' }

export const STATUS_BY_KIND = {
  invalid: { status: 400, title: 'Bad request' },
  forbidden: { status: 403, title: 'Forbidden' },
  'not-found': { status: 404, title: 'Not found' },
  blocked: CONFLICT,
  conflict: CONFLICT,
  exists: CONFLICT,
  'outdated-plan': CONFLICT,
  policy: CONFLICT,
  'read-only': CONFLICT,
  'too-large': { status: 413, title: 'Too large' },
  unavailable: { status: 503, title: 'Unavailable' },
  // Not 503, which implies that nothing was written, and which clients retry blindly.
  'outcome-unknown': { status: 504, title: 'Outcome unknown' },
  quota: { status: 507, title: 'Quota exceeded' },
  'no-space': { status: 507, title: 'Disk full' },
} as const satisfies Record<string, ErrorStatus>
