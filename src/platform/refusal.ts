import { HOLD_TEXT, TAKE_OVER_ADVICE } from '../api-types/backup-pause-text.ts'
import type { OutcomeUnknown, Unavailable } from '../base/port.ts'
import { err, type Result } from '../base/result.ts'

export type PlatformRefusal = {
  readonly kind:
    | 'invalid'
    | 'not-found'
    | 'forbidden'
    | 'unavailable'
    | 'outcome-unknown'
    | 'conflict'
    | 'exists'
    | 'blocked'
    | 'outdated-plan'
  readonly detail: string
  /** All errors in a blueprint, with their line numbers. */
  readonly faults?: readonly { readonly line?: number | undefined; readonly detail: string }[]
  /** Suggested command or next step. */
  readonly next?: string
}

export function unavailable(detail: string): PlatformRefusal {
  return { kind: 'unavailable', detail }
}

export const CONTENDED: PlatformRefusal = {
  kind: 'conflict',
  detail: 'it was changed by another request at the same time: check its state and try again',
}

export const HELD: PlatformRefusal = { kind: 'conflict', detail: HOLD_TEXT, next: TAKE_OVER_ADVICE }

/** Converts a failed control state write into the result of a `retryOnConflict` attempt. */
export function writeFailure(
  error: { readonly kind: 'conflict' } | Unavailable | OutcomeUnknown,
): Result<never, PlatformRefusal> | 'conflict' {
  return error.kind === 'conflict' ? 'conflict' : err({ kind: error.kind, detail: error.reason })
}
