import type { LoadFigure } from 'aether/slice'
import type { MonotonicClock } from '../../base/clock.ts'
import type { Answered } from '../../slice/route-table/index.ts'
import type { InstanceStatus } from '../runner/index.ts'
import type { NodeLoad } from '../state/report.ts'

/** A figure of a service, with the time since it was reported. */
export type AgedFigure = LoadFigure & { readonly ageMs: number }

type ProcessorUse = { readonly cpuMs: number; readonly cores: number }

type RouterReport = { readonly atMs: number; readonly answered: readonly Answered[] }

/** Turns the reports of this node's runner and router into the current load of its instances. */
export class LoadMeter {
  readonly #clock: Pick<MonotonicClock, 'nowMs'>
  /** By instance. */
  #use = new Map<string, ProcessorUse>()
  #runnerHeardMs: number | undefined
  /** By the router's instance: there are two while one replaces the other. */
  readonly #routers = new Map<string, RouterReport>()

  constructor(clock: Pick<MonotonicClock, 'nowMs'>) {
    this.#clock = clock
  }

  /** The runner reports at irregular times, so the rate is a moving average that decays by time. */
  noteStatuses(statuses: readonly InstanceStatus[]): void {
    const nowMs = this.#clock.nowMs()
    const elapsedMs = nowMs - (this.#runnerHeardMs ?? nowMs)
    this.#runnerHeardMs = nowMs
    const decay = Math.exp(-elapsedMs / AVERAGE_MS)
    // The limit of the second term for reports that come at the same time.
    const weight = elapsedMs === 0 ? 1 / AVERAGE_MS : (1 - decay) / elapsedMs
    const use = statuses.map(({ id, cpuMs }): [string, ProcessorUse] => {
      const before = this.#use.get(id) ?? { cpuMs, cores: 0 }
      // The count begins anew with each process.
      const usedMs = Math.max(0, cpuMs - before.cpuMs)
      return [id, { cpuMs, cores: before.cores * decay + usedMs * weight }]
    })
    this.#use = new Map(use)
    for (const id of this.#routers.keys()) if (!this.#use.has(id)) this.#routers.delete(id)
  }

  noteRequests(router: string, answered: readonly Answered[]): void {
    this.#routers.set(router, { atMs: this.#clock.nowMs(), answered })
  }

  /** Leaves out what is stale: all instances, if the runner or a router has stopped reporting. */
  read(figures: readonly AgedFigure[]): NodeLoad {
    const nowMs = this.#clock.nowMs()
    const routers = [...this.#routers.values()]
    const heardMs = [this.#runnerHeardMs ?? nowMs, ...routers.map(({ atMs }) => atMs)]
    const answered = routers.flatMap((router) => router.answered)
    const instances = [...this.#use].map(([id, { cores }]) => {
      const own = answered.filter(({ instance }) => instance === id)
      const requests = own.reduce((sum, { underWay = 0 }) => sum + underWay, 0)
      return { id, cpuCores: cores, requests }
    })
    return {
      instances: heardMs.every((atMs) => nowMs - atMs <= FRESH_MS) ? instances : undefined,
      figures: figures.map(({ blueprint, name, value, ageMs }) => {
        return { blueprint, name, value: ageMs <= FRESH_MS ? value : undefined }
      }),
    }
  }
}

/** The runner measures once a second; this evens out a few of its measurements. */
const AVERAGE_MS = 4_000

/**
 * Routers and services report every five seconds. With the gap that the leader tolerates, this
 * bounds the age of any figure in a decision.
 */
const FRESH_MS = 8_000
