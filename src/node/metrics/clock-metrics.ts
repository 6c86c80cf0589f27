import { Gauge, type Registry } from 'prom-client'
import type { ClockStatus } from '../../cluster/time/index.ts'

/** Registers the `aether_clock_` metrics for the cluster time on which deletions are based. */
export function registerClockMetrics(registry: Registry, status: () => ClockStatus): void {
  const registers = [registry]
  new Gauge({
    name: 'aether_clock_offset_seconds',
    help: "How far a member's clock is ahead of the time that most nodes agree on. Absent if the offset is unknown.",
    labelNames: ['member'],
    registers,
    collect() {
      this.reset()
      for (const { node, aheadMs } of status().offsets) this.set({ member: node }, aheadMs / 1_000)
    },
  })
  new Gauge({
    name: 'aether_clock_known',
    help: '1 if enough voters report their time for this node to check its clock, otherwise 0. While the value is 0, this node does not delete expired data.',
    registers,
    collect() {
      this.set(status().isKnown ? 1 : 0)
    },
  })
}
