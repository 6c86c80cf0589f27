import { shellWord } from '../../base/shell-word.ts'
import type { Instance, InstanceHealth, Wanted } from '../blueprint/index.ts'
import { directoriesFor, isSamePlace, UNPLACED } from '../data/directories.ts'
import type { DataDirectory } from '../state/records.ts'
import type { Placer } from './placer.ts'

/** The cluster state that a slice's next step is based on. */
export type SchedulingContext = {
  /** Returns an instance's health, or undefined if its node has not reported it yet. */
  readonly healthOf: (id: string) => InstanceHealth | undefined
  /** Reports whether a leaving instance's node has confirmed that the instance has stopped. */
  readonly hasEnded: (instance: Instance) => boolean
  /** Reports whether a node has been down long enough for other nodes to take over. */
  readonly isLost: (place: Pick<Instance, 'node'>) => boolean
  /** Reports whether an instance's node is about to leave the cluster. */
  readonly isDraining: (instance: Instance) => boolean
  readonly placer: Placer
  readonly directories: readonly DataDirectory[]
  /**
   * Reports whether an instance could be started again. That is impossible if its version was
   * dropped from the record before all its instances were replaced.
   */
  readonly hasVersion: (instance: Instance) => boolean
  /**
   * Reports whether an instance must stop before its replacement starts, because it is a singleton
   * or has data.
   */
  readonly mustStopFirst: (instance: Instance) => boolean
  readonly newId: (slice: string) => string
}

/**
 * Returns a slice's instances after one step towards `wanted`. Call it again after each change.
 *
 * New instances start alongside the old instances, which stop once the new instances have stayed
 * healthy. If there is no room for both, old instances stop first, one at a time. Singletons and
 * instances with data are instead replaced in place, one at a time. An instance on a draining node
 * is replaced too, unless it has data.
 */
export function nextInstances(
  wanted: Wanted,
  current: readonly Instance[],
  context: SchedulingContext,
): readonly Instance[] {
  const kept = current.filter((instance) => !isGone(instance, wanted, context))
  if (wanted.hasData) return nextWithData(wanted, kept, context)
  if (wanted.isSingleton) return nextSingleton(wanted, kept, context)
  return replaceRolling(wanted, kept, context)
}

/**
 * Reports whether an instance can be dropped from the assignment. An instance with data waits for
 * its lost node, since a replacement would start empty.
 */
function isGone(instance: Instance, { hasData }: Wanted, context: SchedulingContext): boolean {
  if (instance.isLeaving) return context.hasEnded(instance) || context.isLost(instance)
  return context.isLost(instance) && !hasData
}

function nextSingleton(
  wanted: Wanted,
  kept: readonly Instance[],
  context: SchedulingContext,
): readonly Instance[] {
  // An instance that used to have data is stopped, so that its id stays with the directory.
  const staying = kept.filter((it) => !it.isLeaving && !hasDirectory(it, context))
  const surplus = leastUseful(staying, staying.length - wanted.instances, context)
  const remaining = kept.map((it) => markLeavingIf(it, surplus.has(it) || !staying.includes(it)))
  if (staying.length < wanted.instances) {
    if (mustWait(wanted, kept)) return remaining
    return [...remaining, ...placeInstances(wanted, wanted.instances - staying.length, context)]
  }
  if (context.placer.hasRoom(wanted) && staying.some(context.isDraining)) {
    return remaining.map((instance) => markLeavingIf(instance, context.isDraining(instance)))
  }
  return replaceInPlace(wanted, remaining, context)
}

/** Runs one instance per ordinal, on the ordinal's existing directory or on a new directory. */
function nextWithData(
  wanted: Wanted,
  kept: readonly Instance[],
  context: SchedulingContext,
): readonly Instance[] {
  const { slice, build } = wanted
  const existing = directoriesFor(slice, wanted.instances, context.directories)
  // Instances of a revision without data are upgraded in place, and get new directories there.
  const stateless = kept.filter((it) => !it.isLeaving && !hasDirectory(it, context))
  const missingCount = wanted.instances - existing.length - stateless.length
  const surplusCount = Math.max(0, -missingCount)
  const surplus = leastUseful(stateless, surplusCount, context)
  const remaining = kept.map((instance) => {
    const isNeeded = stateless.includes(instance)
      ? !surplus.has(instance)
      : existing.some((it) => isSamePlace(it, instance))
    return markLeavingIf(instance, !isNeeded)
  })
  if (mustWait(wanted, kept)) return replaceInPlace(wanted, remaining, context)
  const reattached: Instance[] = []
  for (const directory of awaitedDirectories(wanted, kept, context)) {
    if (directory.node === UNPLACED) {
      reattached.push(...placeInstances(wanted, 1, { ...context, newId: () => directory.id }))
      continue
    }
    if (context.isLost(directory)) continue
    const { id, node } = directory
    const isReserved = context.placer.reserveOn(node, wanted)
    if (isReserved) reattached.push({ id, slice, build, node, isLeaving: false })
  }
  const all = [...remaining, ...reattached, ...placeInstances(wanted, missingCount, context)]
  const isIncomplete = all.filter(({ isLeaving }) => !isLeaving).length < wanted.instances
  return isIncomplete && wanted.isNew ? all : replaceInPlace(wanted, all, context)
}

/** Reports whether a singleton must wait for its predecessor, which may run even while leaving. */
function mustWait(wanted: Wanted, kept: readonly Instance[]): boolean {
  return wanted.isSingleton && kept.length > 0
}

function hasDirectory(instance: Instance, { directories }: SchedulingContext): boolean {
  return directories.some((directory) => isSamePlace(directory, instance))
}

/** Returns the existing directories of a slice that need an instance and have none. */
export function awaitedDirectories(
  { slice, instances, hasData }: Wanted,
  current: readonly Instance[],
  { directories }: SchedulingContext,
): readonly DataDirectory[] {
  const existing = hasData ? directoriesFor(slice, instances, directories) : []
  return existing.filter(({ id }) => current.every((instance) => instance.id !== id))
}

/** Switches one more instance to the wanted build, once all updated instances are stable. */
function replaceInPlace(
  wanted: Wanted,
  current: readonly Instance[],
  context: SchedulingContext,
): readonly Instance[] {
  const staying = current.filter(({ isLeaving }) => !isLeaving)
  const isServing = (instance: Instance) => isHealthy(instance, context)
  const old = staying.filter(({ build }) => build !== wanted.build)
  const updated = staying.filter(({ build }) => build === wanted.build)
  const next = old.find((instance) => !isServing(instance)) ?? old[0]
  const isDone = (instance: Instance) => isStable(instance, wanted, context)
  if (next === undefined || !updated.every(isDone)) return current
  return current.map((it) => (it === next ? { ...it, build: wanted.build } : it))
}

function replaceRolling(
  wanted: Wanted,
  kept: readonly Instance[],
  context: SchedulingContext,
): readonly Instance[] {
  const staying = kept.filter(({ isLeaving }) => !isLeaving)
  const updated = staying.filter((it) => it.build === wanted.build && !context.isDraining(it))
  const old = staying.filter((instance) => !updated.includes(instance))
  // Stopping an instance on a draining node frees no usable memory.
  const occupying = old.filter((instance) => !context.isDraining(instance))
  const stableCount = updated.filter((instance) => isStable(instance, wanted, context)).length
  const missingCount = wanted.instances - updated.length
  const startingCount = updated.length - stableCount
  const batchSlots = Math.ceil(wanted.instances / BATCHES) - startingCount
  const startCount = old.length === 0 ? missingCount : Math.min(missingCount, batchSlots)
  const started = placeInstances(wanted, startCount, context)
  // If a new instance does not fit, stop old instances one at a time to make room, but never the
  // only instance.
  const isStuck = started.length === 0 && missingCount > 0 && batchSlots > 0
  const isOnlyInstance = old.length + stableCount === 1
  const isAnyLeaving = kept.length !== staying.length
  const mustMakeRoom = isStuck && occupying.length > 0 && !isOnlyInstance && !isAnyLeaving
  const neededCount = Math.max(0, wanted.instances - stableCount)
  const oldKeptCount = mustMakeRoom ? Math.min(neededCount, old.length - 1) : neededCount
  const stoppable = mustMakeRoom ? occupying : old
  const surplus = new Set([
    ...leastUseful(stoppable, old.length - oldKeptCount, context),
    ...leastUseful(updated, updated.length - wanted.instances, context),
  ])
  return [...kept.map((instance) => markLeavingIf(instance, surplus.has(instance))), ...started]
}

/**
 * Number of batches in a rolling update, so that only about a third of the memory is needed twice.
 */
const BATCHES = 3

/** Places up to `count` new instances, as long as there is room. */
function placeInstances(
  wanted: Wanted,
  count: number,
  { placer, newId }: SchedulingContext,
): Instance[] {
  const started: Instance[] = []
  while (started.length < count) {
    const node = placer.reserve(wanted)
    if (node === undefined) break
    const { slice, build } = wanted
    started.push({ id: newId(slice), slice, build, node, isLeaving: false })
  }
  return started
}

/**
 * Chooses the `count` least useful instances. In order of priority, these are instances that are
 * unhealthy, cannot be started again, are on a draining node, or share their node with the most
 * others.
 */
export function leastUseful(
  candidates: readonly Instance[],
  count: number,
  context: SchedulingContext,
): ReadonlySet<Instance> {
  const neighbours = ({ node }: Instance) =>
    candidates.filter((other) => other.node === node).length
  const usefulness = (instance: Instance) => {
    let score = -neighbours(instance)
    if (isHealthy(instance, context)) score += WEIGHTS.healthy
    if (context.hasVersion(instance)) score += WEIGHTS.restartable
    if (context.isDraining(instance)) score -= WEIGHTS.draining
    return score
  }
  const sorted = candidates.toSorted((a, b) => usefulness(a) - usefulness(b))
  return new Set(sorted.slice(0, Math.max(0, count)))
}

/**
 * Weights of the criteria of `leastUseful`. Each outweighs all later criteria, as long as a node
 * has fewer than 500 of the candidates.
 */
const WEIGHTS = { healthy: 10_000, restartable: 1_000, draining: 500 }

export function markLeavingIf(instance: Instance, isLeaving: boolean): Instance {
  return isLeaving && !instance.isLeaving ? { ...instance, isLeaving } : instance
}

/** Reports whether an instance is healthy and runs its assigned build. */
export function isHealthy(
  { id, build }: Instance,
  { healthOf }: Pick<SchedulingContext, 'healthOf'>,
): boolean {
  const health = healthOf(id)
  return health?.state === 'healthy' && health.build === build
}

/** Reports whether an instance runs its assigned build, and has stayed healthy for long enough. */
export function isStable(
  instance: Instance,
  { minHealthyMs = 0, workerMinHealthyMs = minHealthyMs, isNew }: Wanted,
  context: SchedulingContext,
): boolean {
  const health = context.healthOf(instance.id)
  const requiredMs = isNew && health?.isWorker ? workerMinHealthyMs : minHealthyMs
  return health?.build === instance.build && hasStayedHealthy(health, requiredMs)
}

/** Reports whether an instance has been healthy for `minHealthyMs`. */
export function hasStayedHealthy(
  { state, healthyMs }: Pick<InstanceHealth, 'state' | 'healthyMs'>,
  minHealthyMs: number,
): boolean {
  return state === 'healthy' && (healthyMs ?? minHealthyMs) >= minHealthyMs
}

/** The progress of a rollout. */
export type Progress =
  | { readonly kind: 'done' }
  | { readonly kind: 'under-way' }
  | { readonly kind: 'failed'; readonly instance: string | undefined; readonly reason: string }

/**
 * Returns a slice's progress towards `wanted`, or the reason why it has failed. `current` is the
 * result of `nextInstances`.
 */
export function progressOf(
  wanted: Wanted,
  current: readonly Instance[],
  context: SchedulingContext,
): Progress {
  const updated = current.filter(({ build, isLeaving }) => build === wanted.build && !isLeaving)
  for (const { id, build } of updated) {
    const health = context.healthOf(id)
    if (health?.build !== build || health.state === 'healthy') continue
    // Only a new build fails by being unhealthy. A build that was healthy before may recover when
    // this rollout completes.
    const hasRelapsed = health.state === 'unhealthy' && wanted.isNew
    const hasFailed = health.state === 'failed' || health.restarts >= CRASHES_MAX || hasRelapsed
    if (hasFailed) {
      return { kind: 'failed', instance: id, reason: health.reason ?? 'it has crashed' }
    }
  }
  const stableCount = updated.filter((instance) => isStable(instance, wanted, context)).length
  if (stableCount === wanted.instances && current.length === stableCount) return { kind: 'done' }
  const [awaited] = awaitedDirectories(wanted, current, context)
  if (awaited !== undefined && current.every(({ isLeaving }) => !isLeaving)) {
    const reason = whyUnattached(awaited, wanted, context)
    return { kind: 'failed', instance: undefined, reason }
  }
  const isWaiting = current.length > updated.length || stableCount < updated.length
  if (updated.length >= wanted.instances || isWaiting) return { kind: 'under-way' }
  return { kind: 'failed', instance: undefined, reason: context.placer.explain(wanted) }
}

function whyUnattached(
  directory: DataDirectory,
  wanted: Wanted,
  context: SchedulingContext,
): string {
  const { id, node } = directory
  if (node === UNPLACED) return context.placer.explain(wanted)
  const obstacle = context.isLost(directory)
    ? `is down or was removed. To discard the data and start the instance with an empty data directory: aether blueprint delete-data ${shellWord(id)}`
    : context.placer.obstacleOn(node, wanted)
  return `the instance needs the data directory ${id} on ${node}, but ${node} ${obstacle}`
}

/**
 * Restarts that fail a rollout. A single crash may be transient, as when a database is starting.
 */
const CRASHES_MAX = 2
