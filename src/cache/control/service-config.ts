/** What the feed of the node means for the caches. */
import type { ServiceStatus, ServiceView } from 'aether/slice'
import type { CachePlacement, CachesReport } from '../cache-placement.ts'
import { PARTITIONS_FEATURE } from '../partitions.ts'
import type { CacheRevisions, DeclaredCaches } from '../settings-registry.ts'

type CacheServiceConfig = {
  /** By the blueprints that require caching. */
  readonly declared: Readonly<Record<string, DeclaredCaches>>
  /** By blueprint. Nodes before 0.6.0 send none. */
  readonly revisions: Readonly<Record<string, CacheRevisions | undefined>>
  /** Undefined on a single node. */
  readonly cluster?: ClusterView | undefined
}

/** The other processes that keep caches, as the node knows them. */
export type ClusterView = {
  /** The name of this node. */
  readonly self: string
  readonly table: CachePlacement | undefined
  /** `host:port` of each by its node. */
  readonly addresses: Readonly<Record<string, string>>
  /** The nodes whose processes would not use the cluster's certificates. */
  readonly withoutTls: readonly string[]
}

/** The feature of processes that keep all databases of a blueprint in one row. */
export const COLOCATION = 'colocated-databases'

/** The feature of processes that accept TLS from each other, if their cluster has it. */
const TLS_FEATURE = 'tls'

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

/** The platform's placement, as the processes of the caches pass it to each other. */
export function cachePlacementOf(placement: ServiceView['placement']): CachePlacement | undefined {
  const colocatesDatabases = placement?.features?.includes(COLOCATION) || undefined
  return placement && { ...placement, colocatesDatabases }
}

export function statusOf(report: CachesReport): ServiceStatus {
  return { ...report, features: [COLOCATION, PARTITIONS_FEATURE, TLS_FEATURE] }
}

function clusterOf({ self, placement, members }: ServiceView): ClusterView {
  const addresses = members.flatMap(({ node, status }) => {
    return status?.address === undefined ? [] : [[node, status.address] as const]
  })
  const withoutTls = members.flatMap(({ node, status }) =>
    status === undefined || status.features?.includes(TLS_FEATURE) ? [] : node,
  )
  return {
    self,
    table: cachePlacementOf(placement),
    addresses: Object.fromEntries(addresses),
    withoutTls,
  }
}
