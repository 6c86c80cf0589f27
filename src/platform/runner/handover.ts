/**
 * Divides a node's instances between its current runner and its retired ones. An instance stays in
 * a retired runner until its process exits, and starts in the current one only when no retired one
 * reports it. So it never has two processes.
 */
import type { InstanceSpec, InstanceStatus } from './protocol.ts'

/** Selects the instances that a retired runner keeps, from those that it was allowed so far. */
export function keptByRetired(
  allowed: readonly InstanceSpec[],
  statuses: readonly InstanceStatus[],
): InstanceSpec[] {
  return allowed.filter(({ id, revision, listen }) => {
    const status = statuses.find((it) => it.id === id)
    // The runner binds the router's ports, so that takes effect only in the current runner.
    if (status === undefined || listen !== undefined) return false
    const isBetweenProcesses = status.state === 'waiting' || status.state === 'failed'
    return status.revision === revision && !isBetweenProcesses
  })
}

/** Selects the instances for the current runner, given all that the retired ones report. */
export function forCurrent(
  specs: readonly InstanceSpec[],
  retired: readonly InstanceStatus[],
): InstanceSpec[] {
  return specs.filter((spec) => !retired.some(({ id }) => conflicts(spec, id)))
}

/** The versions of a listening service have different ids, but need the same ports. */
function conflicts({ id, listen }: InstanceSpec, otherId: string): boolean {
  return listen === undefined ? id === otherId : serviceOf(id) === serviceOf(otherId)
}

/** Drops the digest from `<service>.<node>.<digest>`. */
function serviceOf(id: string): string {
  return id.split('.', 2).join('.')
}
