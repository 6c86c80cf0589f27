import { Counter, Gauge, type Registry } from 'prom-client'
import type { ReplicationHealth } from '../../cluster/index.ts'
import type { ClusterStatus } from '../../cluster/membership/index.ts'

/** Registers the metrics of this node's replicas, chunks and records. */
export function registerReplicationMetrics(
  registry: Registry,
  health: () => ReplicationHealth,
): void {
  new Gauge({
    name: 'aether_replicas_lagging',
    help: 'Number of partitions in which a member persistently lags. Counts only partitions whose primary is this node.',
    labelNames: ['member'],
    registers: [registry],
    collect() {
      this.reset()
      for (const [member, partitions] of health().replicas.lagging) this.set({ member }, partitions)
    },
  })
  registerGauge(registry, {
    name: 'aether_partitions_taking_over',
    help: 'Partitions that this node leads but is not serving yet.',
    read: () => health().replicas.takingOver,
  })
  registerGauge(registry, {
    name: 'aether_chunks_missing',
    help: 'Blob chunks that are missing from this node.',
    read: () => health().chunks.missing,
  })
  registerCounter(registry, {
    name: 'aether_takeovers_total',
    help: 'Partitions that this node has taken over from another node.',
    read: () => health().replicas.takeovers,
  })
  registerCounter(registry, {
    name: 'aether_fenced_requests_total',
    help: 'Requests from former primaries that this node has rejected.',
    read: () => health().replicas.fenced,
  })
  registerCounter(registry, {
    name: 'aether_quorum_reads_total',
    help: 'Reads of records that this node was asked to confirm with a quorum of replicas.',
    read: () => health().replicas.reads,
  })
  registerCounter(registry, {
    name: 'aether_quorum_refusals_total',
    help: 'Requests that this node could not serve as primary because too few replicas responded.',
    read: () => health().replicas.quorumRefusals,
  })
  registerCounter(registry, {
    name: 'aether_chunks_repaired_total',
    help: 'Missing or damaged chunks that this node fetched again from another node.',
    read: () => health().chunks.repaired,
  })
  registerGauge(registry, {
    name: 'aether_chunks_damaged',
    help: 'Chunks on this disk that are damaged and not repaired yet.',
    read: () => health().chunks.damaged,
  })
  registerGauge(registry, {
    name: 'aether_records_damaged',
    help: 'Records on this disk that are damaged and not repaired yet.',
    read: () => health().records.damaged,
  })
  registerCounter(registry, {
    name: 'aether_records_repaired_total',
    help: 'Records that were restored from another node.',
    read: () => health().records.repaired,
  })
  registerGauge(registry, {
    name: 'aether_scrub_finished_timestamp_seconds',
    help:
      'When the weekly scrub last finished reading all data on this node; ' +
      '0 before the first scrub.',
    read: () => (health().scrubbedMs ?? 0) / 1_000,
  })
}

/** Registers the cluster-wide under-replication metrics, taken from the cluster status. */
export function registerCopyMetrics(registry: Registry, status: () => ClusterStatus): void {
  for (const kind of ['partitions', 'chunks'] as const) {
    new Gauge({
      name: `aether_${kind}_lacking_copies`,
      help: `Under-replicated ${kind} in the cluster, by number of intact copies.`,
      labelNames: ['copies'],
      registers: [registry],
      collect() {
        this.reset()
        // Export zeros, because an alert needs its series to exist before the first failure.
        for (const copies of [0, 1, 2]) this.set({ copies }, 0)
        for (const { copies, count } of status().copies[kind]) this.set({ copies }, count)
      },
    })
  }
  registerGauge(registry, {
    name: 'aether_chunks_count_age_seconds',
    help: 'Time since under-replicated chunks were last counted; 0 if no count is available yet.',
    read: () => (status().copies.chunksAgeMs ?? 0) / 1_000,
  })
  registerGauge(registry, {
    name: 'aether_chunks_counted',
    help: 'Whether the cluster checks for under-replicated chunks (1 or 0). An upgrade can suspend the check.',
    read: () => Number(status().copies.isCounted),
  })
  registerGauge(registry, {
    name: 'aether_blobs_unreferenced_bytes',
    help: 'Size of blobs stored before Aether tracked blob references. These blobs can never be deleted.',
    read: () => status().copies.unreferencedBytes,
  })
}

type MetricDefinition = {
  readonly name: string
  readonly help: string
  readonly read: () => number
}

function registerGauge(registry: Registry, { name, help, read }: MetricDefinition): void {
  new Gauge({
    name,
    help,
    registers: [registry],
    collect() {
      this.set(read())
    },
  })
}

function registerCounter(registry: Registry, { name, help, read }: MetricDefinition): void {
  new Counter({
    name,
    help,
    registers: [registry],
    collect() {
      this.reset()
      this.inc(read())
    },
  })
}
