/**
 * Schedules the instances of slices that the desired revision has removed. Any new slice may be a
 * renamed version of them, so they normally keep serving until all desired slices are healthy. They
 * stop earlier if they are singletons or have data, if their memory is needed, or if they are
 * unhealthy and cannot be started again.
 */
import type { Instance, Wanted } from '../blueprint/index.ts'
import {
  awaitedDirectories,
  isHealthy,
  isStable,
  leastUseful,
  markLeavingIf,
  type SchedulingContext,
} from './rollout.ts'

/**
 * State of the desired slices. `needs-room` means that an instance can start only if another stops.
 */
export type Replacement = 'healthy' | 'starting' | 'needs-room'

/** Returns the instances of removed slices after one more step. */
export function nextRemoved(
  removed: readonly Instance[],
  replacement: Replacement,
  context: SchedulingContext,
): readonly Instance[] {
  const next = removed.map((instance) => {
    const isUnhealthyOrphan =
      !context.hasVersion(instance) &&
      context.healthOf(instance.id) !== undefined &&
      !isHealthy(instance, context)
    const shouldStop =
      replacement === 'healthy' || isUnhealthyOrphan || context.mustStopFirst(instance)
    return markLeavingIf(instance, shouldStop)
  })
  if (replacement !== 'needs-room' || next.some(({ isLeaving }) => isLeaving)) return next
  // Evict the last instance of a slice only if no slice has a spare.
  const spare = next.filter((it) => next.some((other) => other !== it && other.slice === it.slice))
  const evicted = leastUseful(spare.length > 0 ? spare : next, 1, context)
  return next.map((instance) => markLeavingIf(instance, evicted.has(instance)))
}

/** Reports whether a slice's rollout is blocked only by a shortage of free memory. */
export function needsRoom(
  wanted: Wanted,
  current: readonly Instance[],
  context: SchedulingContext,
): boolean {
  const updated = current.filter(({ build }) => build === wanted.build)
  const placed = wanted.isSingleton || wanted.hasData ? current : updated
  const awaited = awaitedDirectories(wanted, current, context)
  if (awaited.some(context.isLost)) return false
  if (placed.length >= wanted.instances) return false
  if (current.some(({ isLeaving }) => isLeaving)) return false
  if (!updated.every((instance) => isStable(instance, wanted, context))) return false
  return awaited.length > 0 || !context.placer.hasRoom(wanted)
}
