/** Derives the configuration of the caching service from the node's feed. */
import type { ServiceStatus, ServiceView } from 'aether/slice'
import type { CachePlacement, CachesReport } from '../cache-placement.ts'
import type { CacheRevisions, DeclaredCaches } from '../settings-registry.ts'

type CacheServiceConfig = {
  /** Declared caches, by blueprint. Contains the blueprints that require caching. */
  readonly declared: Readonly<Record<string, DeclaredCaches>>
  /** The revisions of each blueprint. */
  readonly revisions: Readonly<Record<string, CacheRevisions | undefined>>
  /** Undefined on a single node. */
  readonly cluster?: ClusterView | undefined
}

/** The node's view of the cache processes in the cluster. */
export type ClusterView = {
  /** The name of this node. */
  readonly self: string
  /** The number of nodes in the cluster, including those that are down. */
  readonly nodeCount: number
  readonly table: CachePlacement | undefined
  /** `host:port` of each cache process, by node. */
  readonly addresses: Readonly<Record<string, string>>
}

/** Feature flag of processes that place all databases of a blueprint in one row. */
export const COLOCATION = 'colocated-databases'

export function configOf(view: ServiceView): CacheServiceConfig {
  const blueprints = Object.entries(view.blueprints)
  const declared = blueprints.map(([name, { settings }]) => [name, settings['caches'] ?? {}])
  const revisions = blueprints.map(([name, { settings }]) => [name, settings['revisions']])
  return {
    declared: Object.fromEntries(declared),
    revisions: Object.fromEntries(revisions),
    cluster: view.isAlone ? undefined : clusterOf(view),
  }
}

/** Converts the platform's placement to the form that cache processes exchange. */
export function cachePlacementOf(placement: ServiceView['placement']): CachePlacement | undefined {
  if (placement === undefined) return undefined
  const colocatesDatabases = placement.features?.includes(COLOCATION) ? true : undefined
  return { ...placement, colocatesDatabases }
}

export function statusOf(report: CachesReport): ServiceStatus {
  return { ...report, features: [COLOCATION] }
}

function clusterOf({ self, placement, members }: ServiceView): ClusterView {
  const addresses = members.flatMap(({ node, status }) => {
    return status?.address === undefined ? [] : [[node, status.address] as const]
  })
  return {
    self,
    nodeCount: members.length,
    table: cachePlacementOf(placement),
    addresses: Object.fromEntries(addresses),
  }
}
