/** The placement and the status of the caches, as older nodes and processes read and write them. */
import type { Placement, ServiceStatus } from '../slice/service/index.ts'
import { CACHING } from './released-services.ts'

/** What the caches report today in the place of `canColocate`. */
const COLOCATION = 'colocated-databases'

type ReleasedPlacement = Placement & { readonly colocatesDatabases?: true | undefined }

export type ReleasedStatus = ServiceStatus & { readonly canColocate?: true | undefined }

/** In the report of a node. */
export type ReleasedHostFields = { readonly caches?: ReleasedStatus | undefined }

/** The control key of a service's placement, whose ordinary key is `key`. */
export function placementKeyOf(service: string, key: string): string {
  return service === CACHING ? 'platform/caches' : key
}

export function toReleasedPlacement(placement: Placement): ReleasedPlacement {
  return { ...placement, colocatesDatabases: hasColocation(placement) }
}

/** An older node may have changed `colocatesDatabases` and left `features` as it was. */
export function fromReleasedPlacement(stored: ReleasedPlacement): Placement {
  const { colocatesDatabases, ...placement } = stored
  return { ...placement, features: withColocation(stored.features, colocatesDatabases) }
}

export function releasedHostFields(
  statuses: Readonly<Record<string, ServiceStatus>>,
): ReleasedHostFields {
  const status = statuses[CACHING]
  return { caches: status && { ...status, canColocate: hasColocation(status) } }
}

/** The status of a service in the report of an older node. */
export function releasedStatusOf(
  service: string,
  { caches }: ReleasedHostFields,
): ServiceStatus | undefined {
  if (service !== CACHING || caches === undefined) return undefined
  const { canColocate, ...status } = caches
  return { ...status, features: withColocation(status.features, canColocate) }
}

function hasColocation({ features }: Pick<Placement, 'features'>): true | undefined {
  return features?.includes(COLOCATION) || undefined
}

function withColocation(features: readonly string[] = [], has = false): readonly string[] {
  return [...features.filter((it) => it !== COLOCATION), ...(has ? [COLOCATION] : [])].sort()
}
