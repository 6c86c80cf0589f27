import { Gauge, type Registry } from 'prom-client'
import type { BlueprintStatus } from '../../api-types/blueprints.ts'

/** Registers the metrics of all blueprints in the cluster, as this node sees them. */
export function registerBlueprintMetrics(
  registry: Registry,
  statuses: () => readonly BlueprintStatus[],
): void {
  new Gauge({
    name: 'aether_blueprint_rollout_seconds',
    help: 'How long a blueprint has been rolling out, including its task. 0 without a rollout.',
    labelNames: ['blueprint'],
    registers: [registry],
    collect() {
      this.reset()
      const nowMs = Date.now()
      for (const { name, rolloutStartedMs = nowMs } of statuses()) {
        this.set({ blueprint: name }, Math.max(0, nowMs - rolloutStartedMs) / 1_000)
      }
    },
  })
  for (const { name, help, field } of INSTANCE_COUNTS) {
    new Gauge({
      name,
      help,
      labelNames: ['blueprint', 'slice'],
      registers: [registry],
      collect() {
        this.reset()
        for (const { name: blueprint, slices } of statuses()) {
          for (const slice of slices) this.set({ blueprint, slice: slice.name }, slice[field])
        }
      },
    })
  }
}

const INSTANCE_COUNTS = [
  {
    name: 'aether_blueprint_instances_desired',
    help: 'Number of instances that a slice should have in the cluster, without its canary.',
    field: 'wanted',
  },
  {
    name: 'aether_blueprint_instances_healthy',
    help: 'Number of healthy instances of a slice in the cluster, without its canary.',
    field: 'healthy',
  },
] as const
