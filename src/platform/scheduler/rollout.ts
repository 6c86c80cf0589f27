import { shellWord } from '../../base/shell-word.ts'
import type { Instance, InstanceHealth, Wanted } from '../blueprint/index.ts'
import { directoriesFor, isSamePlace } from '../data/directories.ts'
import type { DataDirectory } from '../state/records.ts'
import type { Placer } from './placer.ts'

/** The state on which the next step of a slice is decided. */
export type Situation = {
  /** Undefined when its node has not reported it yet. */
  readonly healthOf: (id: string) => InstanceHealth | undefined
  /** Whether the node of a leaving instance has confirmed that it has stopped. */
  readonly hasEnded: (instance: Instance) => boolean
  /** Whether its node has been down for so long that others take over. */
  readonly isLost: (place: Pick<Instance, 'node'>) => boolean
  /** Whether its node is about to leave the cluster. */
  readonly isDraining: (instance: Instance) => boolean
  readonly placer: Placer
  readonly directories: readonly DataDirectory[]
  /**
   * Whether it could start again. Nothing is left of versions that were replaced before all their
   * instances were.
   */
  readonly hasVersion: (instance: Instance) => boolean
  /** Whether it is a singleton or has data, so that its replacement must not run beside it. */
  readonly mustStopFirst: (instance: Instance) => boolean
  readonly newId: (slice: string) => string
}

/**
 * The next instances of a slice: one step towards `wanted`. Call it again after each change. Pure.
 *
 * New instances start beside the old ones, which leave when the new ones have stayed healthy, so
 * that never fewer serve than before.
 * Singletons and instances with data are replaced in place instead, one after the other.
 * An instance on a draining node is replaced like an old one, unless it has data.
 */
export function nextInstances(
  wanted: Wanted,
  current: readonly Instance[],
  situation: Situation,
): readonly Instance[] {
  const kept = current.filter((instance) => !isGone(instance, wanted, situation))
  if (wanted.hasData) return nextWithData(wanted, kept, situation)
  if (wanted.isSingleton) return nextSingleton(wanted, kept, situation)
  return replaceBeside(wanted, kept, situation)
}

/** An instance with data waits for its node, since a replacement would start with empty data. */
function isGone(instance: Instance, { hasData }: Wanted, situation: Situation): boolean {
  if (instance.isLeaving) return situation.hasEnded(instance) || situation.isLost(instance)
  return situation.isLost(instance) && !hasData
}

function nextSingleton(
  wanted: Wanted,
  kept: readonly Instance[],
  situation: Situation,
): readonly Instance[] {
  // An instance that had data leaves, so that its id stays with the directory.
  const staying = kept.filter((it) => !it.isLeaving && !hasDirectory(it, situation))
  const surplus = leavers(staying, staying.length - wanted.instances, situation)
  const remaining = kept.map((it) => leaving(it, surplus.has(it) || !staying.includes(it)))
  if (staying.length < wanted.instances) {
    if (mustWait(wanted, kept)) return remaining
    return [...remaining, ...start(wanted, wanted.instances - staying.length, situation)]
  }
  if (situation.placer.hasRoom(wanted) && staying.some(situation.isDraining)) {
    return remaining.map((instance) => leaving(instance, situation.isDraining(instance)))
  }
  return replaceInPlace(wanted, remaining, situation)
}

/** Runs an instance for each ordinal: on its existing directory, or else on a new directory. */
function nextWithData(
  wanted: Wanted,
  kept: readonly Instance[],
  situation: Situation,
): readonly Instance[] {
  const { slice, build } = wanted
  const existing = directoriesFor(slice, wanted.instances, situation.directories)
  // Instances of a revision without data get the new directories in their place.
  const stateless = kept.filter((it) => !it.isLeaving && !hasDirectory(it, situation))
  const missing = wanted.instances - existing.length - stateless.length
  const surplus = leavers(stateless, -missing, situation)
  const remaining = kept.map((instance) => {
    const isNeeded = stateless.includes(instance)
      ? !surplus.has(instance)
      : existing.some((it) => isSamePlace(it, instance))
    return leaving(instance, !isNeeded)
  })
  if (mustWait(wanted, kept)) return replaceInPlace(wanted, remaining, situation)
  const reattached = awaitedDirectories(wanted, kept, situation)
    .filter((it) => !situation.isLost(it) && situation.placer.takeOn(it.node, wanted))
    .map(({ id, node }) => ({ id, slice, build, node, isLeaving: false }))
  const all = [...remaining, ...reattached, ...start(wanted, missing, situation)]
  const isIncomplete = all.filter(({ isLeaving }) => !isLeaving).length < wanted.instances
  return isIncomplete && wanted.isNew ? all : replaceInPlace(wanted, all, situation)
}

/** A leaving instance may still run, and there must not be two singletons. */
function mustWait(wanted: Wanted, kept: readonly Instance[]): boolean {
  return wanted.isSingleton && kept.length > 0
}

function hasDirectory(instance: Instance, { directories }: Situation): boolean {
  return directories.some((directory) => isSamePlace(directory, instance))
}

/** Returns the existing directories of a slice that need an instance and have none. */
export function awaitedDirectories(
  { slice, instances, hasData }: Wanted,
  current: readonly Instance[],
  { directories }: Situation,
): readonly DataDirectory[] {
  const existing = hasData ? directoriesFor(slice, instances, directories) : []
  return existing.filter(({ id }) => current.every((instance) => instance.id !== id))
}

/** Gives one more instance the wanted build, once those that have it are stable. */
function replaceInPlace(
  wanted: Wanted,
  current: readonly Instance[],
  situation: Situation,
): readonly Instance[] {
  const staying = current.filter(({ isLeaving }) => !isLeaving)
  const isServing = (instance: Instance) => isHealthy(instance, situation)
  const old = staying.filter(({ build }) => build !== wanted.build)
  const renewed = staying.filter(({ build }) => build === wanted.build)
  const next = old.find((instance) => !isServing(instance)) ?? old[0]
  const isDone = (instance: Instance) => isStable(instance, wanted, situation)
  if (next === undefined || !renewed.every(isDone)) return current
  return current.map((it) => (it === next ? { ...it, build: wanted.build } : it))
}

function replaceBeside(
  wanted: Wanted,
  kept: readonly Instance[],
  situation: Situation,
): readonly Instance[] {
  const staying = kept.filter(({ isLeaving }) => !isLeaving)
  const renewed = staying.filter((it) => it.build === wanted.build && !situation.isDraining(it))
  const old = staying.filter((instance) => !renewed.includes(instance))
  // Ending an instance on a draining node makes no room for another.
  const occupying = old.filter((instance) => !situation.isDraining(instance))
  const healthy = renewed.filter((instance) => isStable(instance, wanted, situation)).length
  const missing = wanted.instances - renewed.length
  const atOnce = Math.ceil(wanted.instances / STEPS) - (renewed.length - healthy)
  const started = start(wanted, old.length === 0 ? missing : Math.min(missing, atOnce), situation)
  // Without room beside the old ones, one of several old instances leaves first, and the next one
  // after that.
  const isStuck = started.length === 0 && missing > 0 && atOnce > 0
  const isMissed = old.length + healthy === 1
  const makesRoom = isStuck && occupying.length > 0 && !isMissed && kept.length === staying.length
  const needed = Math.max(0, wanted.instances - healthy)
  const oldKept = makesRoom ? Math.min(needed, old.length - 1) : needed
  const surplus = new Set([
    ...leavers(makesRoom ? occupying : old, old.length - oldKept, situation),
    ...leavers(renewed, -missing, situation),
  ])
  return [...kept.map((instance) => leaving(instance, surplus.has(instance))), ...started]
}

/** A rolling change takes this many steps, so that it needs only a part of the memory twice. */
const STEPS = 3

/** Starts up to `count` instances, as far as there is room. */
function start(wanted: Wanted, count: number, { placer, newId }: Situation): Instance[] {
  const started: Instance[] = []
  while (started.length < count) {
    const node = placer.take(wanted)
    if (node === undefined) break
    const { slice, build } = wanted
    started.push({ id: newId(slice), slice, build, node, isLeaving: false })
  }
  return started
}

/**
 * The `count` least useful instances: first those that do not serve, then those that could not
 * start again, those on draining nodes, and those that share their node with most others.
 */
export function leavers(
  among: readonly Instance[],
  count: number,
  situation: Situation,
): ReadonlySet<Instance> {
  const neighbours = ({ node }: Instance) => among.filter((other) => other.node === node).length
  const worth = (instance: Instance) =>
    (isHealthy(instance, situation) ? 10_000 : 0) +
    (situation.hasVersion(instance) ? 1_000 : 0) -
    (situation.isDraining(instance) ? 500 : 0) -
    neighbours(instance)
  return new Set([...among].sort((a, b) => worth(a) - worth(b)).slice(0, Math.max(0, count)))
}

export function leaving(instance: Instance, isLeaving: boolean): Instance {
  return isLeaving && !instance.isLeaving ? { ...instance, isLeaving } : instance
}

/** Whether it takes requests, and as the build that it is to be. */
export function isHealthy(
  { id, build }: Instance,
  { healthOf }: Pick<Situation, 'healthOf'>,
): boolean {
  const health = healthOf(id)
  return health?.state === 'healthy' && health.build === build
}

export function isStable(
  instance: Instance,
  { minHealthyMs = 0 }: Wanted,
  situation: Situation,
): boolean {
  const health = situation.healthOf(instance.id)
  return health?.build === instance.build && hasStayedHealthy(health, minHealthyMs)
}

/** On an older node, which reports no time, being healthy is enough. */
export function hasStayedHealthy(
  { state, healthyMs }: Pick<InstanceHealth, 'state' | 'healthyMs'>,
  minHealthyMs: number,
): boolean {
  return state === 'healthy' && (healthyMs ?? minHealthyMs) >= minHealthyMs
}

/** The progress of a change. */
export type Progress =
  | { readonly kind: 'done' }
  | { readonly kind: 'under-way' }
  | { readonly kind: 'failed'; readonly instance: string | undefined; readonly reason: string }

/**
 * Whether the slice has reached the `wanted` state, or why it cannot. `current` is what
 * `nextInstances` gave.
 */
export function progressOf(
  wanted: Wanted,
  current: readonly Instance[],
  situation: Situation,
): Progress {
  const renewed = current.filter(({ build, isLeaving }) => build === wanted.build && !isLeaving)
  for (const { id, build } of renewed) {
    const health = situation.healthOf(id)
    if (health?.build !== build || health.state === 'healthy') continue
    // A build that was healthy before may be waiting for the very change that is under way.
    const hasRelapsed = health.state === 'unhealthy' && wanted.isNew
    const isHopeless = health.state === 'failed' || health.restarts >= CRASHES_MAX || hasRelapsed
    if (isHopeless)
      return { kind: 'failed', instance: id, reason: health.reason ?? 'it has crashed' }
  }
  const healthy = renewed.filter((instance) => isStable(instance, wanted, situation)).length
  if (healthy === wanted.instances && current.length === healthy) return { kind: 'done' }
  const [awaited] = awaitedDirectories(wanted, current, situation)
  if (awaited !== undefined && current.every(({ isLeaving }) => !isLeaving)) {
    const reason = whyUnattached(awaited, wanted, situation)
    return { kind: 'failed', instance: undefined, reason }
  }
  const isWaiting = current.length > renewed.length || healthy < renewed.length
  if (renewed.length >= wanted.instances || isWaiting) return { kind: 'under-way' }
  return { kind: 'failed', instance: undefined, reason: situation.placer.explain(wanted) }
}

function whyUnattached(directory: DataDirectory, wanted: Wanted, situation: Situation): string {
  const { id, node } = directory
  const obstacle = situation.isLost(directory)
    ? `is down or was removed. To discard the data and start the instance with an empty data directory: aether blueprint delete-data ${shellWord(id)}`
    : situation.placer.obstacleOn(node, wanted)
  return `the instance needs the data directory ${id} on ${node}, but ${node} ${obstacle}`
}

/** A single crash may have a passing cause, such as a database that is starting too. */
const CRASHES_MAX = 2
