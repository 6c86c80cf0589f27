import type { NodeId } from '../../base/ids.ts'
import type { Autoscaling, InstanceHealth } from '../blueprint/index.ts'
import { hasStayedHealthy } from '../scheduler/rollout.ts'
import type { NodeLoad } from '../state/report.ts'

/** The load of all instances of a slice together, at one moment. */
export type Sample = {
  /** The time of the sample, by a monotonic clock. */
  readonly atMs: number
  /** The CPU use of the instances that have warmed up: a start takes processor time at any load. */
  readonly cpuCores: number
  readonly requests: number
  /** The figures of services that the slice has targets for. */
  readonly load: Readonly<Record<string, number>>
  /** The names in the slice's `load` that no service reports, and those that it does report. */
  readonly unreported?: { readonly names: readonly string[]; readonly others: readonly string[] }
  /** All desired instances are healthy and have warmed up. */
  readonly isSettled: boolean
}

/** A slice and what is known of its instances. */
export type Observed = {
  readonly blueprint: string
  readonly autoscaling: Autoscaling
  readonly desired: number
  /** Those that take requests or are about to. */
  readonly instances: readonly {
    readonly id: string
    readonly node: NodeId
    readonly health: InstanceHealth | undefined
  }[]
}

/** The answers of the nodes that are up; undefined for one that has given none. */
export type Loads = ReadonlyMap<NodeId, NodeLoad | undefined>

/**
 * Adds up what the nodes have just answered. Undefined when a part of a figure is missing or stale.
 */
export function sampleOf(
  { blueprint, autoscaling, desired, instances }: Observed,
  loads: Loads,
  atMs: number,
): Sample | undefined {
  let cpuCores = 0
  let requests = 0
  let warm = 0
  for (const { id, node, health } of instances) {
    const measured = loads.get(node)?.instances
    if (measured === undefined) return undefined
    const own = measured.find((instance) => instance.id === id)
    if (own === undefined) continue
    requests += own.requests
    if (health === undefined || !hasStayedHealthy(health, autoscaling.warmUpMs)) continue
    cpuCores += own.cpuCores
    warm++
  }
  const answers = [...loads.values()]
  const figures = answers
    .flatMap((it) => it?.figures ?? [])
    .filter((it) => it.blueprint === blueprint)
  const load: [string, number][] = []
  const names: string[] = []
  for (const name of Object.keys(autoscaling.load ?? {})) {
    const parts = figures.filter((it) => it.name === name)
    // Any node may have a part of the figure.
    const isPartial = answers.includes(undefined) || parts.some((it) => it.value === undefined)
    if (isPartial) return undefined
    if (parts.length === 0) names.push(name)
    load.push([name, parts.reduce((sum, { value = 0 }) => sum + value, 0)])
  }
  const others = [...new Set(figures.map(({ name }) => name))].sort()
  return {
    atMs,
    cpuCores,
    requests,
    load: Object.fromEntries(load),
    isSettled: warm === desired,
    ...(names.length > 0 && { unreported: { names, others } }),
  }
}
