import type { LoadFigure } from 'aether/slice'
import type { MonotonicClock } from '../../base/clock.ts'
import type { InstanceTraffic } from '../../slice/route-table/index.ts'
import type { InstanceStatus } from '../runner/index.ts'
import type { NodeLoad } from '../state/report.ts'

/** A load metric from a service, with the time since it was reported. */
export type AgedFigure = LoadFigure & { readonly ageMs: number }

type CpuUsage = { readonly cpuMs: number; readonly cores: number }

type RouterReport = { readonly atMs: number; readonly traffic: readonly InstanceTraffic[] }

/** Computes the current load of this node's instances from the reports of its runner and router. */
export class LoadMeter {
  readonly #clock: Pick<MonotonicClock, 'nowMs'>
  /** CPU usage by instance id. */
  #cpuUsage = new Map<string, CpuUsage>()
  #runnerReportedAtMs: number | undefined
  /** Latest report by router instance id. Two routers run at the same time during an upgrade. */
  readonly #routers = new Map<string, RouterReport>()

  constructor(clock: Pick<MonotonicClock, 'nowMs'>) {
    this.#clock = clock
  }

  /**
   * Updates the CPU usage. The runner reports at irregular intervals, so the rate is an exponential
   * moving average that decays with elapsed time.
   */
  noteStatuses(statuses: readonly InstanceStatus[]): void {
    const nowMs = this.#clock.nowMs()
    const elapsedMs = nowMs - (this.#runnerReportedAtMs ?? nowMs)
    this.#runnerReportedAtMs = nowMs
    const decay = Math.exp(-elapsedMs / AVERAGING_MS)
    // As `elapsedMs` approaches 0, the weight approaches 1 / AVERAGING_MS.
    const weight = elapsedMs === 0 ? 1 / AVERAGING_MS : (1 - decay) / elapsedMs
    const usage = statuses.map(({ id, cpuMs }): [string, CpuUsage] => {
      const before = this.#cpuUsage.get(id) ?? { cpuMs, cores: 0 }
      // The CPU counter restarts from zero with each process.
      const usedMs = Math.max(0, cpuMs - before.cpuMs)
      return [id, { cpuMs, cores: before.cores * decay + usedMs * weight }]
    })
    this.#cpuUsage = new Map(usage)
    for (const id of this.#routers.keys()) {
      const isStillRunning = this.#cpuUsage.has(id)
      if (!isStillRunning) this.#routers.delete(id)
    }
  }

  noteRequests(router: string, traffic: readonly InstanceTraffic[]): void {
    this.#routers.set(router, { atMs: this.#clock.nowMs(), traffic })
  }

  /**
   * Returns the node's load without stale values. Omits all instances if the runner or a router has
   * stopped reporting.
   */
  read(figures: readonly AgedFigure[]): NodeLoad {
    const nowMs = this.#clock.nowMs()
    const routers = [...this.#routers.values()]
    const reportTimesMs = [this.#runnerReportedAtMs ?? nowMs, ...routers.map(({ atMs }) => atMs)]
    const traffic = routers.flatMap((router) => router.traffic)
    const instances = [...this.#cpuUsage].map(([id, { cores }]) => {
      const requests = traffic
        .filter(({ instance }) => instance === id)
        .reduce((sum, { underWay = 0 }) => sum + underWay, 0)
      return { id, cpuCores: cores, requests }
    })
    const isFresh = reportTimesMs.every((atMs) => nowMs - atMs <= REPORT_AGE_MS_MAX)
    return {
      instances: isFresh ? instances : undefined,
      figures: figures.map(({ blueprint, name, value, ageMs }) => {
        return { blueprint, name, value: ageMs <= REPORT_AGE_MS_MAX ? value : undefined }
      }),
    }
  }
}

/**
 * Time constant of the moving average. It smooths a few of the runner's once-per-second
 * measurements.
 */
const AVERAGING_MS = 4_000

/**
 * Maximum age of a report. Routers and services report every five seconds. Together with the sample
 * gap that the leader tolerates, this bounds the age of any metric in a decision.
 */
const REPORT_AGE_MS_MAX = 8_000
