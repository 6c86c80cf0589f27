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
  instances: 'cannot run applications yet',
  autoscaling: 'does not support autoscaling yet',
  environments: 'supports neither environment nor route_host yet',
  'slice-options': 'does not support custom slice names or stop_timeout yet',
  canaries: 'does not support canaries yet',
  'cache-settings': 'does not support [caches] yet',
  routes: 'does not support host-based routing yet',
  'internal-routes': 'does not support internal routes yet',
  'instance-metrics': 'does not support the metrics setting of slices yet',
  'route-options': 'supports neither keep_prefix nor sticky yet',
  'program-settings': 'does not yet support "files", "ports" or "port = false" in a blueprint',
  'class-paths': 'does not support thin jars yet',
  'config-secrets': 'does not support secrets in config yet',
  'data-directories': 'does not support managing the data directories of slices yet',
  'data-copies': 'does not support the backup setting of slices yet',
  'java-versions': 'does not keep the Java version of a revision yet',
  'client-keys': 'cannot yet rotate the keys that blueprints use to access services',
  'service-descriptors': 'does not support services defined by a service.toml file yet',
  approvals: 'does not remember what an administrator has approved yet',
  plans: 'does not check the plan of an apply yet',
  tasks: 'does not support tasks yet',
  'task-settings': 'supports neither variables nor a timeout for tasks yet',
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
