import type { NodeId } from '../../base/ids.ts'
import type { Autoscaling, InstanceHealth } from '../blueprint/index.ts'
import { hasStayedHealthy } from '../scheduler/rollout.ts'
import type { NodeLoad } from '../state/report.ts'

/** The total load of a slice's instances at one point in time. */
export type Sample = {
  /** The time of the sample, by a monotonic clock. */
  readonly atMs: number
  /**
   * CPU usage of the warmed-up instances. Starting instances are excluded, since they use CPU
   * regardless of load.
   */
  readonly cpuCores: number
  readonly requests: number
  /** Values of the service metrics for which the slice has targets. */
  readonly load: Readonly<Record<string, number>>
  /**
   * Set if no service reports some metric in the slice's `load`. `names` lists the missing metrics,
   * and `others` the metrics that are reported.
   */
  readonly unreported?: { readonly names: readonly string[]; readonly others: readonly string[] }
  /** Whether all desired instances are healthy and warmed up. */
  readonly isSettled: boolean
}

/** An autoscaled slice and the observed state of its instances. */
export type ObservedSlice = {
  readonly blueprint: string
  readonly autoscaling: Autoscaling
  readonly desired: number
  /** The instances that serve requests or are about to. */
  readonly instances: readonly {
    readonly id: string
    readonly node: NodeId
    readonly health: InstanceHealth | undefined
  }[]
}

/** The load of each node that is up. The value is undefined if the node did not respond. */
export type Loads = ReadonlyMap<NodeId, NodeLoad | undefined>

/**
 * Sums the nodes' loads into a sample. Returns undefined if a node that may contribute to it has
 * not responded, or if a part of a service metric has no current value.
 */
export function sampleOf(slice: ObservedSlice, loads: Loads, atMs: number): Sample | undefined {
  const { blueprint, autoscaling, desired } = slice
  const totals = sumInstanceLoads(slice, loads)
  if (totals === undefined) return undefined
  const { cpuCores, requests, warmCount } = totals
  const responses = [...loads.values()]
  const figures = responses
    .flatMap((response) => response?.figures ?? [])
    .filter((figure) => figure.blueprint === blueprint)
  const load: [string, number][] = []
  const missingNames: string[] = []
  for (const name of Object.keys(autoscaling.load ?? {})) {
    const parts = figures.filter((figure) => figure.name === name)
    // Any node may contribute to the metric, so all nodes must have responded.
    const isPartial =
      responses.includes(undefined) || parts.some(({ value }) => value === undefined)
    if (isPartial) return undefined
    if (parts.length === 0) missingNames.push(name)
    load.push([name, parts.reduce((sum, { value = 0 }) => sum + value, 0)])
  }
  const reportedNames = [...new Set(figures.map(({ name }) => name))].sort()
  return {
    atMs,
    cpuCores,
    requests,
    load: Object.fromEntries(load),
    isSettled: warmCount === desired,
    ...(missingNames.length > 0 && { unreported: { names: missingNames, others: reportedNames } }),
  }
}

/**
 * Sums the requests of all instances, and the CPU usage of the warmed-up instances. Returns
 * undefined if the load of an instance's node is missing.
 */
function sumInstanceLoads({ autoscaling, instances }: ObservedSlice, loads: Loads) {
  let cpuCores = 0
  let requests = 0
  let warmCount = 0
  for (const { id, node, health } of instances) {
    const measured = loads.get(node)?.instances
    if (measured === undefined) return undefined
    const instanceLoad = measured.find((instance) => instance.id === id)
    if (instanceLoad === undefined) continue
    requests += instanceLoad.requests
    if (health === undefined || !hasStayedHealthy(health, autoscaling.warmUpMs)) continue
    cpuCores += instanceLoad.cpuCores
    warmCount++
  }
  return { cpuCores, requests, warmCount }
}
