/**
 * Divides a node's instances between its current runner and its retired runners. An instance stays
 * in a retired runner until its process exits, and starts in the current runner only when no
 * retired runner reports it. This ensures that an instance never has two processes.
 */
import type { InstanceSpec, InstanceStatus } from './protocol.ts'

/** Returns the instances in `allowed` that a retired runner keeps running. */
export function keptByRetired(
  allowed: readonly InstanceSpec[],
  statuses: readonly InstanceStatus[],
): InstanceSpec[] {
  return allowed.filter(({ id, revision, listen }) => {
    const status = statuses.find((it) => it.id === id)
    // An instance with `listen`, such as the router, is not kept. Its runner binds its ports, and
    // must do that with the node's new user and limits.
    if (status === undefined || listen !== undefined) return false
    const isBetweenProcesses = status.state === 'waiting' || status.state === 'failed'
    return status.revision === revision && !isBetweenProcesses
  })
}

/**
 * Returns all versions of the listening services that a runner has. They share its sockets, and
 * would refuse connections while they moved to another runner.
 */
export function listeningIn(
  specs: readonly InstanceSpec[],
  statuses: readonly InstanceStatus[],
): InstanceSpec[] {
  return specs.filter((spec) => spec.listen && statuses.some(({ id }) => conflicts(spec, id)))
}

/** Returns the instances for the current runner, given the statuses from all retired runners. */
export function forCurrent(
  specs: readonly InstanceSpec[],
  retired: readonly InstanceStatus[],
): InstanceSpec[] {
  return specs.filter((spec) => !retired.some(({ id }) => conflicts(spec, id)))
}

/**
 * Reports whether two instances cannot run in different runners concurrently. The versions of a
 * listening service have different ids, but need the same ports.
 */
function conflicts({ id, listen }: InstanceSpec, otherId: string): boolean {
  return listen === undefined ? id === otherId : serviceOf(id) === serviceOf(otherId)
}

/** Drops the digest from `<service>.<node>.<digest>`. */
function serviceOf(id: string): string {
  return id.split('.', 2).join('.')
}
