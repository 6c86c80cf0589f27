import { Counter, Gauge, type Registry } from 'prom-client'
import type { ReplicationHealth } from '../../cluster/index.ts'
import type { ClusterStatus } from '../../cluster/membership/index.ts'

/** Registers the metrics of this node's replicas, chunks and records. */
export function registerReplicationMetrics(
  registry: Registry,
  health: () => ReplicationHealth,
): void {
  const registers = [registry]
  new Gauge({
    name: 'aether_replicas_lagging',
    help: 'Number of partitions in which a member persistently lags. Counts only partitions whose primary is this node.',
    labelNames: ['member'],
    registers,
    collect() {
      this.reset()
      for (const [member, partitions] of health().replicas.lagging) this.set({ member }, partitions)
    },
  })
  gauge(
    'aether_partitions_taking_over',
    'Partitions that this node leads but is not serving yet.',
    {
      registers,
      read: () => health().replicas.takingOver,
    },
  )
  gauge('aether_chunks_missing', 'Blob chunks that are missing from this node.', {
    registers,
    read: () => health().chunks.missing,
  })
  counter('aether_takeovers_total', 'Partitions that this node has taken over from another node.', {
    registers,
    read: () => health().replicas.takeovers,
  })
  counter(
    'aether_fenced_requests_total',
    'Requests from former primaries that this node has rejected.',
    { registers, read: () => health().replicas.fenced },
  )
  counter(
    'aether_quorum_refusals_total',
    'Requests that this node could not serve as primary because too few replicas responded.',
    { registers, read: () => health().replicas.quorumRefusals },
  )
  counter(
    'aether_chunks_repaired_total',
    'Missing or damaged chunks that this node fetched again from another node.',
    { registers, read: () => health().chunks.repaired },
  )
  gauge('aether_chunks_damaged', 'Chunks on this disk that are damaged and not repaired yet.', {
    registers,
    read: () => health().chunks.damaged,
  })
  gauge('aether_records_damaged', 'Records on this disk that are damaged and not repaired yet.', {
    registers,
    read: () => health().records.damaged,
  })
  counter('aether_records_repaired_total', 'Records that were restored from another node.', {
    registers,
    read: () => health().records.repaired,
  })
  gauge(
    'aether_scrub_finished_timestamp_seconds',
    'When the weekly scrub last finished reading all data on this node; ' +
      '0 before the first scrub.',
    { registers, read: () => (health().scrubbedMs ?? 0) / 1_000 },
  )
}

/** Registers the cluster-wide under-replication metrics, taken from the cluster status. */
export function registerCopyMetrics(registry: Registry, status: () => ClusterStatus): void {
  const registers = [registry]
  for (const kind of ['partitions', 'chunks'] as const) {
    new Gauge({
      name: `aether_${kind}_lacking_copies`,
      help: `Under-replicated ${kind} in the cluster, by number of intact copies.`,
      labelNames: ['copies'],
      registers,
      collect() {
        this.reset()
        // Export zeros, because an alert needs its series to exist before the first failure.
        for (const copies of [0, 1, 2]) this.set({ copies }, 0)
        for (const { copies, count } of status().copies[kind]) this.set({ copies }, count)
      },
    })
  }
  gauge(
    'aether_chunks_count_age_seconds',
    'Time since under-replicated chunks were last counted; 0 if no count is available yet.',
    {
      registers,
      read: () => (status().copies.chunksAgeMs ?? 0) / 1_000,
    },
  )
  gauge(
    'aether_chunks_counted',
    'Whether the cluster checks for under-replicated chunks (1 or 0). An upgrade can suspend the check.',
    {
      registers,
      read: () => Number(status().copies.isCounted),
    },
  )
  gauge(
    'aether_blobs_unreferenced_bytes',
    'Size of blobs stored before Aether tracked blob references. These blobs can never be deleted.',
    {
      registers,
      read: () => status().copies.unreferencedBytes,
    },
  )
}

type MetricSource = { readonly registers: Registry[]; readonly read: () => number }

function gauge(name: string, help: string, { registers, read }: MetricSource): void {
  new Gauge({
    name,
    help,
    registers,
    collect() {
      this.set(read())
    },
  })
}

function counter(name: string, help: string, { registers, read }: MetricSource): void {
  new Counter({
    name,
    help,
    registers,
    collect() {
      this.reset()
      this.inc(read())
    },
  })
}
