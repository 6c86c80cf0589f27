import { Counter, Gauge, Histogram, type Registry } from 'prom-client'
import type { ConsensusMeter } from '../../cluster/control/consensus.driver.ts'
import type { ClusterStatus, MemberStatus } from '../../cluster/membership/index.ts'
import { DROP_REASONS, type FrameCounts } from '../../cluster/wire/index.ts'

/** Registers the `aether_consensus_` log metrics, and returns the meter that updates them. */
export function consensusMeter(registry: Registry): ConsensusMeter {
  const registers = [registry]
  const slots = new Counter({
    name: 'aether_consensus_slots_total',
    help: 'Number of entries in the consensus log that this node has applied.',
    registers,
  })
  const forfeited = new Counter({
    name: 'aether_consensus_forfeited_slots_total',
    help: 'Number of empty consensus log entries that this node has applied.',
    registers,
  })
  const phases = new Histogram({
    name: 'aether_consensus_phases_per_slot',
    help: 'Voting phases needed to agree on a consensus log entry. Excludes entries whose result this node learned from another node.',
    buckets: [1, 2, 3, 4, 6, 8, 16],
    registers,
  })
  const requests = new Histogram({
    name: 'aether_consensus_requests_per_batch',
    help: 'Number of requests in each batch committed to the consensus log.',
    buckets: [1, 2, 4, 8, 16, 32, 64, 128, 256, 512],
    registers,
  })
  const syncs = new Histogram({
    name: 'aether_consensus_sync_duration_seconds',
    help: 'Time taken to write records durably to the consensus log.',
    buckets: [0.000_1, 0.000_3, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3],
    registers,
  })
  const snapshots = new Counter({
    name: 'aether_consensus_snapshots_total',
    help: 'Control state snapshots saved to disk, whether created locally or received.',
    registers,
  })
  return {
    applied(requestCount, phaseCount, isForfeited) {
      slots.inc()
      if (isForfeited) forfeited.inc()
      else requests.observe(requestCount)
      if (phaseCount > 0) phases.observe(phaseCount)
    },
    synced: (durationMs) => syncs.observe(durationMs / 1_000),
    saved: () => snapshots.inc(),
  }
}

/** Registers the disk sync histogram, and returns a function that records one sync. */
export function syncMeter(registry: Registry): (durationMs: number) => void {
  const syncs = new Histogram({
    name: 'aether_disk_sync_duration_seconds',
    help: 'Duration of completed fsync calls in the data directory.',
    buckets: [0.000_3, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30],
    registers: [registry],
  })
  return (durationMs) => syncs.observe(durationMs / 1_000)
}

/** Registers the metrics for consensus progress, disks, members, connections and partitions. */
export function registerClusterMetrics(registry: Registry, cluster: ClusterMetricsSource): void {
  const registers = [registry]
  new Gauge({
    name: 'aether_consensus_applied_slot',
    help: 'The last consensus log slot that this node has applied.',
    registers,
    collect() {
      this.set(cluster.status().slot)
    },
  })
  new Gauge({
    name: 'aether_cluster_has_quorum',
    help:
      'Whether this node has a quorum (1 or 0). Without a quorum, the node cannot accept writes ' +
      'or give a definite "not found" response.',
    registers,
    collect() {
      this.set(cluster.status().hasQuorum ? 1 : 0)
    },
  })
  registerDiskMetrics(registry, cluster.status)
  registerMemberFaultMetrics(registry, cluster.status)
  registerPeerMetrics(registry, cluster.status)
  registerPartitionMetrics(registry, cluster)
  new Counter({
    name: 'aether_cluster_frames_dropped_total',
    help: 'Undelivered frames between nodes, by reason.',
    labelNames: ['reason'],
    registers,
    collect() {
      this.reset()
      for (const reason of DROP_REASONS) this.inc({ reason }, cluster.dropped[reason])
    },
  })
}

export type ClusterMetricsSource = {
  readonly status: () => ClusterStatus
  readonly dropped: FrameCounts
  readonly partitions: { readonly led: number; readonly failovers: number }
}

/** Registers the metrics for member availability, partitions and failovers. */
function registerPartitionMetrics(
  registry: Registry,
  { status, partitions }: ClusterMetricsSource,
): void {
  const registers = [registry]
  new Gauge({
    name: 'aether_cluster_member_up',
    help: 'Whether this node considers the member up (1 or 0). A member is down when a majority of the voters cannot reach it.',
    labelNames: ['member'],
    registers,
    collect() {
      this.reset()
      for (const { id, state } of status().members) {
        this.set({ member: id }, state === 'down' ? 0 : 1)
      }
    },
  })
  new Gauge({
    name: 'aether_partitions_led',
    help: 'Partitions that this node leads.',
    registers,
    collect() {
      this.set(partitions.led)
    },
  })
  new Gauge({
    name: 'aether_partitions_underreplicated',
    help: 'Partitions, cluster-wide, that have a replica on a down member. This metric is omitted while the node has no quorum.',
    registers,
    collect() {
      const { hasQuorum, partitions } = status()
      if (hasQuorum) this.set(partitions?.underReplicated ?? 0)
      else this.remove()
    },
  })
  new Gauge({
    name: 'aether_partitions_moving',
    help: 'Partitions, cluster-wide, that are moving or waiting to move to other nodes.',
    registers,
    collect() {
      this.set(status().partitions?.moves?.partitions ?? 0)
    },
  })
  new Counter({
    name: 'aether_failovers_total',
    help:
      'Failed members whose partitions this node has reassigned. ' +
      'Only one node counts each failover.',
    registers,
    collect() {
      this.reset()
      this.inc(partitions.failovers)
    },
  })
}

/** Registers the disk space metrics of the data directory. The values are a few seconds old. */
function registerDiskMetrics(registry: Registry, status: () => ClusterStatus): void {
  const register = (name: string, help: string, key: 'diskFreeBytes' | 'diskTotalBytes') => {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        const { members, self } = status()
        this.set(members.find(({ id }) => id === self)?.vitals?.[key] ?? Number.NaN)
      },
    })
  }
  register(
    'aether_disk_free_bytes',
    'Free space on the file system of the data directory.',
    'diskFreeBytes',
  )
  register(
    'aether_disk_total_bytes',
    'Size of the file system of the data directory.',
    'diskTotalBytes',
  )
}

/**
 * Registers fault metrics for all members, since a node with a stalled disk may not respond to a
 * scrape.
 */
function registerMemberFaultMetrics(registry: Registry, status: () => ClusterStatus): void {
  const register = (name: string, help: string, hasFault: (member: MemberStatus) => boolean) => {
    new Gauge({
      name,
      help,
      labelNames: ['member'],
      registers: [registry],
      collect() {
        this.reset()
        for (const each of status().members) this.set({ member: each.id }, hasFault(each) ? 1 : 0)
      },
    })
  }
  register(
    'aether_cluster_member_disk_stalled',
    '1 if the member reports that its disk is too slow to flush writes (fsync), otherwise 0.',
    ({ isDiskStalled }) => isDiskStalled === true,
  )
  register(
    'aether_cluster_member_duplicated',
    'Whether the cluster is rejecting a second process that uses the same member ID (1 or 0).',
    ({ duplicateAt }) => duplicateAt !== undefined,
  )
}

function registerPeerMetrics(registry: Registry, status: () => ClusterStatus): void {
  const peers = () => {
    const { members, self } = status()
    return members.filter(({ id }) => id !== self)
  }
  new Gauge({
    name: 'aether_cluster_peer_lag_slots',
    help: 'Known lag of a peer, in consensus log entries.',
    labelNames: ['peer'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { id, behindSlots } of peers()) {
        if (behindSlots !== undefined) this.set({ peer: id }, behindSlots)
      }
    },
  })
  new Gauge({
    name: 'aether_cluster_peer_connected',
    help: 'Whether this node can reach the peer.',
    labelNames: ['peer'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { id, isConnected } of peers()) this.set({ peer: id }, isConnected ? 1 : 0)
    },
  })
}
