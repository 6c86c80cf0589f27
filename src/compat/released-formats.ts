/** Converts the placement and status of the caching service to and from the 0.2.0 formats. */
import type { Placement, ServiceStatus } from '../slice/service/index.ts'
import { CACHING } from './released-services.ts'

/** Feature name that corresponds to the 0.2.0 flags `canColocate` and `colocatesDatabases`. */
const COLOCATION = 'colocated-databases'

type ReleasedPlacement = Placement & { readonly colocatesDatabases?: true | undefined }

export type ReleasedStatus = ServiceStatus & { readonly canColocate?: true | undefined }

/** The 0.2.0 fields of a node's host report. */
export type ReleasedHostFields = { readonly caches?: ReleasedStatus | undefined }

/**
 * Returns the control key of a service's placement: the 0.2.0 key for the caching service, and
 * `key` for all other services.
 */
export function placementKeyOf(service: string, key: string): string {
  return service === CACHING ? 'platform/caches' : key
}

export function toReleasedPlacement(placement: Placement): ReleasedPlacement {
  return { ...placement, colocatesDatabases: colocationFlag(placement) }
}

/**
 * Converts a stored placement. `colocatesDatabases` takes precedence, because an older node may
 * have changed it without updating `features`.
 */
export function fromReleasedPlacement(stored: ReleasedPlacement): Placement {
  const { colocatesDatabases, ...placement } = stored
  return { ...placement, features: withColocation(stored.features, colocatesDatabases) }
}

export function releasedHostFields(
  statuses: Readonly<Record<string, ServiceStatus>>,
): ReleasedHostFields {
  const status = statuses[CACHING]
  return { caches: status && { ...status, canColocate: colocationFlag(status) } }
}

/** Extracts a service's status from the host report of a 0.2.0 node. */
export function releasedStatusOf(
  service: string,
  { caches }: ReleasedHostFields,
): ServiceStatus | undefined {
  if (service !== CACHING || caches === undefined) return undefined
  const { canColocate, ...status } = caches
  return { ...status, features: withColocation(status.features, canColocate) }
}

/** Returns the value for a 0.2.0 flag, which is either true or absent. */
function colocationFlag({ features }: Pick<Placement, 'features'>): true | undefined {
  return features?.includes(COLOCATION) ? true : undefined
}

function withColocation(features: readonly string[] = [], isColocated = false): readonly string[] {
  return [
    ...features.filter((feature) => feature !== COLOCATION),
    ...(isColocated ? [COLOCATION] : []),
  ].sort()
}
