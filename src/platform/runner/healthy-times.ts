import type { InstanceStatus } from './protocol.ts'

/**
 * Adds `healthyMs` to an older runner's reports, counted from when this node first saw an instance
 * healthy.
 */
export class HealthyTimes {
  #sinceMs: ReadonlyMap<string, number> = new Map()
  #isRunnerOutdated = false

  /**
   * Whether the last report came from an older runner. An empty report counts as current, since a
   * runner without instances exits anyway.
   */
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

/** Returns a key that changes with each restart, including a restart between two reports. */
function processKey({ id, startedMs }: InstanceStatus): string {
  return `${id} ${startedMs}`
}
