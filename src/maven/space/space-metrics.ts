import type { SpaceReport } from '../../api-types/space.ts'
import type { Metrics } from '../../slice/index.ts'

const DAY_SECONDS = 86_400

/** Registers the metrics of the space report. They have no values while `latest` has no report. */
export function registerSpaceMetrics(
  metrics: Metrics,
  latest: () => SpaceReport | undefined,
): void {
  const consumers = () => latest()?.consumers ?? []
  metrics.gauge(
    'aether_stored_bytes',
    'Cluster-wide size of a repository, the open stages or the trash, excluding replicas.',
    ['kind', 'repository'],
    async () =>
      consumers().map(({ kind, repository = '', bytes }) => ({
        labels: { kind, repository },
        value: bytes,
      })),
  )
  metrics.gauge(
    'aether_stored_growth_bytes_per_second',
    'Average change of aether_stored_bytes over the last week, or at least the last six hours.',
    ['kind', 'repository'],
    async () =>
      consumers().flatMap(({ kind, repository = '', growth }) =>
        growth ? { labels: { kind, repository }, value: growth.bytesPerDay / DAY_SECONDS } : [],
      ),
  )
  metrics.gauge(
    'aether_largest_artifact_bytes',
    'Size of all versions of an artifact, for the ten largest artifacts.',
    ['repository', 'artifact'],
    async () =>
      (latest()?.largestArtifacts ?? []).map(({ repository, name, bytes }) => ({
        labels: { repository, artifact: name },
        value: bytes,
      })),
  )
  metrics.gauge(
    'aether_disk_time_to_full_seconds',
    "Time until a member rejects uploads, at its disk's average growth over the last week. Absent if the growth is unknown or not positive.",
    ['member'],
    async () =>
      (latest()?.disks ?? []).flatMap(({ node, fullInMs }) =>
        fullInMs === undefined ? [] : { labels: { member: node }, value: fullInMs / 1_000 },
      ),
  )
}
