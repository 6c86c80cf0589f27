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

/**
 * Error text for each feature that older releases do not support. An older node would misread the
 * feature's records, and it might be the leader.
 */
const UNSUPPORTED = {
  'data-copies': 'does not support the backup setting of slices yet',
  plans: 'does not check the plan of an apply yet',
}

export type PlatformFeature = keyof typeof UNSUPPORTED

/** Returns the error for a feature that some nodes do not support. */
export function mixedCluster(feature: PlatformFeature): PlatformRefusal {
  return {
    kind: 'unavailable',
    detail: `some nodes are down, or run a version of Aether that ${UNSUPPORTED[feature]}`,
    next: 'aether cluster status',
  }
}
