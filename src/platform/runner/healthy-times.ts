import type { InstanceStatus } from './protocol.ts'

/** Adds `healthyMs` to the reports of an older runner, counted from when this node saw them. */
export class HealthyTimes {
  #sinceMs: ReadonlyMap<string, number> = new Map()
  #isRunnerOutdated = false

  /** Whether the last report was that of an older runner. One without instances ends by itself. */
  get isRunnerOutdated(): boolean {
    return this.#isRunnerOutdated
  }

  complete(statuses: readonly InstanceStatus[], nowMs: number): readonly InstanceStatus[] {
    this.#isRunnerOutdated = statuses.some(({ healthyMs }) => healthyMs === undefined)
    const healthy = statuses.filter((it) => it.state === 'healthy' && it.healthyMs === undefined)
    this.#sinceMs = new Map(
      healthy.map(processKey).map((key) => [key, this.#sinceMs.get(key) ?? nowMs]),
    )
    return statuses.map((status) => {
      const sinceMs = this.#sinceMs.get(processKey(status))
      return sinceMs === undefined ? status : { ...status, healthyMs: Math.round(nowMs - sinceMs) }
    })
  }
}

/** Changes with each restart, also one that falls between two reports. */
function processKey({ id, startedMs }: InstanceStatus): string {
  return `${id} ${startedMs}`
}
