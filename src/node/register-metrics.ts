import type { Cluster } from '../cluster/cluster.driver.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { AccessControl } from './access/access-control.ts'
import { findExpiringTokens } from './access/expiring-tokens.ts'
import type { RouteCertificates } from './acme/route-certificates.ts'
import { registerBlueprintMetrics } from './metrics/blueprint-metrics.ts'
import {
  registerCertificateMetrics,
  registerHostCertificateMetrics,
} from './metrics/certificate-metrics.ts'
import { registerClockMetrics } from './metrics/clock-metrics.ts'
import { registerClusterMetrics } from './metrics/cluster-metrics.ts'
import { registerInstanceMetrics } from './metrics/instance-metrics.ts'
import { registerLinkMetrics } from './metrics/link-metrics.ts'
import type { NodeMetrics } from './metrics/metrics.ts'
import { registerObjectStorageMetrics } from './metrics/object-storage-metrics.ts'
import { registerCacheMetrics } from './metrics/read-metrics.ts'
import { registerCopyMetrics, registerReplicationMetrics } from './metrics/replication-metrics.ts'
import { RouteMetrics } from './metrics/route-metrics.ts'
import { registerServiceMetrics } from './metrics/service-metrics.ts'
import { SliceMetrics } from './metrics/slice-metrics.ts'
import { registerTokenMetrics } from './metrics/token-metrics.ts'
import type { NodeServices } from './services/node-services.ts'

type MetricSources = {
  readonly cluster: Cluster
  readonly services: NodeServices
  readonly platform: Platform
  readonly certificates: RouteCertificates
  readonly access: AccessControl
}

/** The metrics that instances report through the API. */
export type ReportedMetrics = {
  readonly sliceMetrics: SliceMetrics
  readonly routeMetrics: RouteMetrics
}

/** Registers the metrics that are read from the cluster and the platform on each scrape. */
export function registerMetrics(
  metrics: NodeMetrics,
  { cluster, services, platform, certificates, access }: MetricSources,
): ReportedMetrics {
  const { registry } = metrics
  registerClusterMetrics(registry, {
    status: () => cluster.members.status(),
    dropped: cluster.dropped,
    partitions: cluster.partitions,
  })
  registerCacheMetrics(registry, cluster.cache)
  registerCertificateMetrics(registry, () => services.certificateExpiries())
  registerHostCertificateMetrics(registry, () => certificates.list().certificates)
  registerTokenMetrics(registry, () => findExpiringTokens(access))
  registerClockMetrics(registry, cluster.clockStatus)
  registerReplicationMetrics(registry, () => cluster.health())
  registerCopyMetrics(registry, () => cluster.members.status())
  registerObjectStorageMetrics(registry, cluster)
  registerServiceMetrics(registry, () => platform.services.serving())
  registerLinkMetrics(registry, () => [
    ...cluster.members.links(),
    ...platform.services.serving().flatMap(({ links }) => links),
  ])
  metrics.setJobs('node', () => cluster.jobs.statuses())
  metrics.setJobs('services', () => platform.feed.jobs())
  const instances = () => platform.own()
  registerInstanceMetrics(registry, instances)
  registerBlueprintMetrics(registry, () => platform.statuses())
  return {
    sliceMetrics: metrics.addTextSource(new SliceMetrics(instances)),
    routeMetrics: metrics.addTextSource(new RouteMetrics(instances)),
  }
}
