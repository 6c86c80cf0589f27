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
  readonly detail: string
  /** All faults of a blueprint at once, each with its line. */
  readonly faults?: readonly { readonly line?: number | undefined; readonly detail: string }[]
  /** The command that helps. */
  readonly next?: string
}

export function unavailable(detail: string): PlatformRefusal {
  return { kind: 'unavailable', detail }
}

export const CONTENDED: PlatformRefusal = {
  kind: 'conflict',
  detail: 'somebody else has changed it at the same time: check its state and try again',
}

/** Turns a failed write to the control state into the result of an attempt of `retryOnConflict`. */
export function writeFailure(
  error: { readonly kind: 'conflict' } | Unavailable | OutcomeUnknown,
): Result<never, PlatformRefusal> | 'conflict' {
  return error.kind === 'conflict' ? 'conflict' : err({ kind: error.kind, detail: error.reason })
}

/** What nodes of an older release lack. They would misread the records, and might be the leader. */
const LACKS = {
  instances: 'cannot run applications yet',
  autoscaling: 'has no autoscaling yet',
  environments: 'supports neither environment nor route_host yet',
  'slice-options': 'supports neither named slices nor stop_timeout yet',
  canaries: 'has no canaries yet',
  'cache-settings': 'knows no [caches] yet',
  routes: 'knows no hosts in routes yet',
  'route-options': 'knows neither keep_prefix nor sticky yet',
  'program-settings': 'knows neither files nor ports nor port = false yet',
  'class-paths': 'runs no thin jars yet',
  'config-secrets': 'knows no secrets in config yet',
  'data-directories': 'does not track data directories yet',
  'client-keys': 'cannot change the key of a blueprint yet',
  'service-descriptors': 'knows no descriptors of services yet',
}

export type PlatformFeature = keyof typeof LACKS

/** The refusal of a feature that not all nodes have. */
export function mixedCluster(feature: PlatformFeature): PlatformRefusal {
  return {
    kind: 'unavailable',
    detail: `some nodes are down, or run a version of Aether that ${LACKS[feature]}`,
    next: 'aether cluster status',
  }
}
