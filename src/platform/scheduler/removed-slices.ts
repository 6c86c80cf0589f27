/**
 * The instances of slices that the desired revision no longer has. Any new slice may be their
 * replacement under another name, so they serve until all desired slices are healthy.
 */
import type { Instance, Wanted } from '../blueprint/index.ts'
import {
  awaitedDirectories,
  isHealthy,
  isStable,
  leavers,
  leaving,
  type Situation,
} from './rollout.ts'

/** The state of the desired slices. `needs-room`: an instance can start only if another stops. */
export type Replacement = 'healthy' | 'starting' | 'needs-room'

/** Returns the instances of removed slices after one more step. */
export function nextRemoved(
  removed: readonly Instance[],
  replacement: Replacement,
  situation: Situation,
): readonly Instance[] {
  const next = removed.map((instance) => {
    const isUseless =
      !situation.hasVersion(instance) &&
      situation.healthOf(instance.id) !== undefined &&
      !isHealthy(instance, situation)
    const isOver = replacement === 'healthy' || isUseless || situation.mustStopFirst(instance)
    return leaving(instance, isOver)
  })
  if (replacement !== 'needs-room' || next.some(({ isLeaving }) => isLeaving)) return next
  // The last instance of a slice is the last to make room.
  const spare = next.filter((it) => next.some((other) => other !== it && other.slice === it.slice))
  const evicted = leavers(spare.length > 0 ? spare : next, 1, situation)
  return next.map((instance) => leaving(instance, evicted.has(instance)))
}

/** Checks whether a slice has come as far as the free memory allows. */
export function needsRoom(
  wanted: Wanted,
  current: readonly Instance[],
  situation: Situation,
): boolean {
  const renewed = current.filter(({ build }) => build === wanted.build)
  const placed = wanted.isSingleton || wanted.hasData ? current : renewed
  const awaited = awaitedDirectories(wanted, current, situation)
  if (awaited.some(situation.isLost)) return false
  return (
    placed.length < wanted.instances &&
    current.every(({ isLeaving }) => !isLeaving) &&
    renewed.every((instance) => isStable(instance, wanted, situation)) &&
    (awaited.length > 0 || !situation.placer.hasRoom(wanted))
  )
}
