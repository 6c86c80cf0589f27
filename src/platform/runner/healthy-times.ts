import type { InstanceStatus } from './protocol.ts'

/**
 * Adds `healthyMs` to an older runner's reports, counted from when this node first saw an instance
 * healthy.
 */
export class HealthyTimes {
  #healthySinceMs: ReadonlyMap<string, number> = new Map()
  #isRunnerOutdated = false

  /**
   * Whether the last report came from an older runner. An empty report counts as current, since a
   * runner without instances exits anyway.
   */
  get isRunnerOutdated(): boolean {
    return this.#isRunnerOutdated
  }

  /** Returns the statuses with `healthyMs` added to each healthy instance that is missing it. */
  complete(statuses: readonly InstanceStatus[], nowMs: number): readonly InstanceStatus[] {
    this.#isRunnerOutdated = statuses.some(({ healthyMs }) => healthyMs === undefined)
    const healthy = statuses.filter((it) => it.state === 'healthy' && it.healthyMs === undefined)
    this.#healthySinceMs = new Map(
      healthy.map(processKey).map((key) => [key, this.#healthySinceMs.get(key) ?? nowMs]),
    )
    return statuses.map((status) => {
      const sinceMs = this.#healthySinceMs.get(processKey(status))
      return sinceMs === undefined ? status : { ...status, healthyMs: Math.round(nowMs - sinceMs) }
    })
  }
}

/** Returns a key that changes with each restart, including a restart between two reports. */
function processKey({ id, startedMs }: InstanceStatus): string {
  return `${id} ${startedMs}`
}
