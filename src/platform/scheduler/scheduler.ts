import type { NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import { scaledSlices } from '../autoscaler/scaled.ts'
import {
  type Host,
  type Instance,
  type InstanceHealth,
  minHealthyMsOf,
  type Wanted,
  workerMinHealthyMsOf,
} from '../blueprint/index.ts'
import { directoriesOf, firstUnusedNumber, withAttached } from '../data/directories.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { DataDirectory, Read, Records } from '../state/records.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type DeployedSlice,
  type Deployment,
  javaOf,
  sliceOf,
  versionsIn,
} from '../state/records.ts'
import { revisionsInUse } from '../state/revisions.ts'
import { unfinishedTasks } from '../state/task-record.ts'
import { awaitedTask, progressOfTask } from '../tasks/rollout-gate.ts'
import { Placer } from './placer.ts'
import { needsRoom, nextRemoved, type Replacement } from './removed-slices.ts'
import {
  isHealthy,
  nextInstances,
  type Progress,
  progressOf,
  type SchedulingContext,
} from './rollout.ts'

/** A node's latest report: its instances, and the assignments that it has seen. */
export type NodeStatuses = {
  /** Revision of the assignment that the node has applied, by blueprint. */
  readonly seen: ReadonlyMap<string, Revision>
  readonly statuses: ReadonlyMap<string, InstanceHealth>
}

/** The cluster state that scheduling decisions are based on. */
export type World = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly directories: Records['directories']
  readonly tasks: Records['tasks']
  readonly hosts: readonly Host[]
  readonly nodes: ReadonlyMap<NodeId, NodeStatuses>
  /** Reports whether an infrastructure service is running. */
  readonly isActive: (service: string) => boolean
}

/** The next step of one blueprint. */
export type Decision = {
  readonly name: string
  /** The new assignment. Undefined if the blueprint is deleted and has no instances left. */
  readonly assignment: Assignment | undefined
  readonly directories: readonly DataDirectory[]
  /** Progress of the canary if there is one, otherwise of the desired deployment. */
  readonly progress: Progress & { readonly slice?: string }
}

/**
 * Downtime after which other nodes take over a node's instances. A restart is normally faster than
 * this, so a restarting node keeps its instances.
 */
export const TAKEOVER_MS = 8_000

/**
 * Returns the next step for every blueprint, including deleted blueprints that still have
 * instances. The result depends only on `world`.
 */
export function decide(world: World): readonly Decision[] {
  const names = new Set([...world.blueprints.keys(), ...world.assignments.keys()])
  const placer = placerOf(world)
  return [...names].sort().map((name) => decideOn(name, world, placer))
}

/** The part of `World` that describes where instances run. */
export type Layout = Omit<World, 'isActive' | 'directories'>

/** Returns a placer that accounts for the memory of all assigned instances and tasks. */
export function placerOf(world: Layout): Placer {
  return new Placer(world.hosts, [...occupants(world), ...unfinishedTasks(world.tasks)])
}

function decideOn(name: string, world: World, placer: Placer): Decision {
  const record = world.blueprints.get(name)?.record
  const read = world.assignments.get(name)
  const assigned = read?.record ?? { next: 1, instances: [] }
  const slices = revisionsInUse(name, world).flatMap((deployment) => deployment.slices)
  const hasData = ({ build }: Instance) => slices.some((it) => it.build === build && it.hasData)
  const directories = withAttached(directoriesOf(name, world), assigned.instances.filter(hasData))
  let nextNumber = Math.max(assigned.next, firstUnusedNumber(directories))
  const context: SchedulingContext = {
    ...instanceQueries(name, world, assigned.instances, slices),
    directories,
    placer,
    newId: (slice) => `${name}.${slice}.${nextNumber++}`,
  }
  const canaries = desiredCanarySlices(record)
  const regular = assigned.instances.filter(({ build }) =>
    canaries.every((it) => it.build !== build),
  )
  const hasWork = regular.length > 0 || record?.desired.slices.length !== 0
  const task = awaitedTask(record?.canary?.version ?? record?.desired, world.tasks)
  // Until the desired deployment's task has succeeded, the last healthy one is kept running.
  const isAwaitingTask = task !== undefined && record?.canary === undefined
  const active = isAwaitingTask ? withLastHealthyDeployment(record) : record
  const hasNothingToRun = isAwaitingTask && active === undefined
  const waitsForService = hasWork && isServiceMissing(active?.desired, world)
  const mustWait = hasNothingToRun || waitsForService
  const steps = mustWait ? [waiting(regular)] : desiredSteps(active, regular, context)
  const staying = steps.flatMap((step) => step.instances).filter(({ isLeaving }) => !isLeaving)
  const canarySteps = canaries.map((canary) => {
    const current = assigned.instances.filter(({ build }) => build === canary.build)
    const isHeldBack = task !== undefined || isServiceMissing(record?.canary?.version, world)
    if (isHeldBack) return waiting(current)
    const stable = staying.filter(({ slice }) => slice === canary.slice)
    return stepCanary(canary, current, stable, context)
  })
  const instances = [...steps, ...canarySteps].flatMap((step) => step.instances)
  const isDeleted = record === undefined && instances.length === 0
  const rolloutSteps = canaries.length > 0 ? canarySteps : steps
  return {
    name,
    assignment: isDeleted ? undefined : { next: nextNumber, instances },
    directories: withAttached(directories, instances.filter(hasData)),
    progress: task ? progressOfTask(task) : progressOfAll(rolloutSteps),
  }
}

/** Returns the functions of a blueprint's `SchedulingContext` that describe its instances. */
function instanceQueries(
  name: string,
  world: World,
  assigned: readonly Instance[],
  slicesInUse: readonly Pick<DeployedSlice, 'build' | 'isSingleton' | 'hasData'>[],
): Omit<SchedulingContext, 'directories' | 'placer' | 'newId'> {
  const record = world.blueprints.get(name)?.record
  return {
    healthOf: (id) => healthOf(world, assigned, id),
    hasEnded: (instance) => hasEnded(instance, world, name),
    isLost: ({ node }) => isLost(node, world),
    isDraining: ({ node }) => world.hosts.some((it) => it.id === node && it.isDraining),
    hasVersion: ({ build }) => sliceOf(record, build) !== undefined,
    mustStopFirst: ({ build }) => {
      const slice = slicesInUse.find((it) => it.build === build)
      return slice === undefined || slice.isSingleton || slice.hasData
    },
  }
}

/** Returns the record with its last healthy deployment as the desired one, if there is one. */
function withLastHealthyDeployment(
  record: BlueprintRecord | undefined,
): BlueprintRecord | undefined {
  if (record?.good === undefined) return undefined
  return { ...record, desired: record.good }
}

/**
 * Reports whether a deployment requires a service that is not running. A missing service delays the
 * start of instances, but never stops any.
 */
function isServiceMissing(deployment: Deployment | undefined, world: World): boolean {
  return deployment?.requires.some(({ service }) => !world.isActive(service)) ?? false
}

/**
 * Takes one step for a canary slice. The canary does not fail while the slice's `stable` instances
 * are all unhealthy too, since a database may be down.
 */
function stepCanary(
  canary: Wanted,
  current: readonly Instance[],
  stable: readonly Instance[],
  context: SchedulingContext,
): Step {
  const step = stepSlice(canary, current, context)
  const isStableUnhealthy =
    stable.length > 0 && !stable.some((instance) => isHealthy(instance, context))
  if (step.progress.kind === 'failed' && isStableUnhealthy) return waiting(step.instances)
  return step
}

/** Takes one step for each desired slice, and one for all removed slices. */
function desiredSteps(
  record: BlueprintRecord | undefined,
  assigned: readonly Instance[],
  context: SchedulingContext,
): readonly Step[] {
  const wanted = record === undefined ? [] : desiredSlices(record)
  const hasStopped = (instance: Instance) => instance.isLeaving && context.hasEnded(instance)
  const removed = assigned
    .filter(({ slice }) => wanted.every((it) => it.slice !== slice))
    .filter((instance) => !context.isLost(instance) && !hasStopped(instance))
  let replacement: Replacement = 'starting'
  const steps: Step[] = []
  for (const target of wanted) {
    const current = assigned.filter(({ slice }) => slice === target.slice)
    if (isAdded(target, current) && removed.some(context.mustStopFirst)) {
      steps.push(waiting(current))
      continue
    }
    const step = stepSlice(target, current, context)
    if (removed.length > 0 && needsRoom(target, step.instances, context)) {
      replacement = 'needs-room'
      steps.push(waiting(step.instances))
    } else {
      steps.push(step)
    }
  }
  if (removed.length === 0) return steps
  if (record?.state === 'healthy' || progressOfAll(steps).kind === 'done') replacement = 'healthy'
  return [...steps, waiting(nextRemoved(removed, replacement, context))]
}

/**
 * Reports whether a slice may be the replacement of a removed slice. A singleton or a slice with
 * data counts as added until its desired build has started, since other builds may be left from a
 * rollout.
 */
function isAdded(wanted: Wanted, current: readonly Instance[]): boolean {
  const staying = current.filter(({ isLeaving }) => !isLeaving)
  if (!wanted.isSingleton && !wanted.hasData) return staying.length === 0
  return staying.every(({ build }) => build !== wanted.build)
}

function stepSlice(wanted: Wanted, current: readonly Instance[], context: SchedulingContext): Step {
  const instances = nextInstances(wanted, current, context)
  const progress = { ...progressOf(wanted, instances, context), slice: wanted.slice }
  return { instances, progress }
}

function waiting(instances: readonly Instance[]): Step {
  return { instances, progress: { kind: 'under-way' } }
}

/**
 * Returns the desired slices. During a rollout, instances count only after they have stayed healthy
 * for a minimum time.
 */
function desiredSlices({ desired, good, state, scaled }: BlueprintRecord): readonly Wanted[] {
  const slices = scaledSlices(desired.slices, scaled)
  if (state === 'healthy') return slices.map(wantedOf)
  return slices.map((slice) => ({
    ...wantedOf(slice),
    minHealthyMs: minHealthyMsOf(desired),
    workerMinHealthyMs: workerMinHealthyMsOf(desired),
    isNew: !good?.slices.some(({ build }) => build === slice.build),
  }))
}

function desiredCanarySlices(record: BlueprintRecord | undefined): readonly Wanted[] {
  if (record?.canary === undefined) return []
  const { version: deployment, hasStarted } = record.canary
  const minHealthyMs = minHealthyMsOf(deployment)
  const workerMinHealthyMs = workerMinHealthyMsOf(deployment)
  return canarySlices(record).map((slice) => {
    return { ...wantedOf(slice), minHealthyMs, workerMinHealthyMs, isNew: !hasStarted }
  })
}

type Step = {
  readonly instances: readonly Instance[]
  readonly progress: Decision['progress']
}

/** Returns the first failure, or else the first unfinished progress, or else `done`. */
function progressOfAll(steps: readonly Step[]): Decision['progress'] {
  const failed = steps.find(({ progress }) => progress.kind === 'failed')
  if (failed !== undefined) return failed.progress
  const unfinished = steps.find(({ progress }) => progress.kind === 'under-way')
  return unfinished?.progress ?? { kind: 'done' }
}

export function wantedOf(slice: DeployedSlice): Wanted {
  const { name, build, instances, memoryBytes, isSingleton, hasData } = slice
  const java = javaOf(slice) ?? slice.javaLeast
  const isJavaExact = javaOf(slice) !== undefined
  return { slice: name, build, instances, memoryBytes, java, isJavaExact, isSingleton, hasData }
}

/** Returns the instances that use memory, which excludes those that have already stopped. */
function occupants(world: Layout) {
  return [...world.assignments].flatMap(([name, { record }]) => {
    const { record: blueprint } = world.blueprints.get(name) ?? {}
    const deployed = blueprint ? versionsIn(blueprint).flatMap(({ slices }) => slices) : []
    const running = record.instances.filter((it) => !it.isLeaving || !hasEnded(it, world, name))
    return running.map(({ slice, build, node }) => {
      // A build that the record no longer has is estimated from another build of its slice.
      const found =
        deployed.find((it) => it.build === build) ?? deployed.find((it) => it.name === slice)
      return { slice, build, node, memoryBytes: found?.memoryBytes ?? 0 }
    })
  })
}

function healthOf(
  { nodes }: World,
  instances: readonly Instance[],
  id: string,
): InstanceHealth | undefined {
  const node = instances.find((instance) => instance.id === id)?.node
  return node === undefined ? undefined : nodes.get(node)?.statuses.get(id)
}

/**
 * Reports whether an instance's node has confirmed that it has stopped. The node must have seen the
 * current assignment, since an older report may predate the instance.
 */
function hasEnded({ id, node }: Instance, world: Layout, name: string): boolean {
  const report = world.nodes.get(node)
  if (report === undefined) return false
  const seenRevision = report.seen.get(name) ?? 0
  const currentRevision = world.assignments.get(name)?.revision ?? 0
  return seenRevision >= currentRevision && !report.statuses.has(id)
}

/**
 * Reports whether other nodes may take over from `node`. A removed member is listed as a host that
 * is down, since it may still be running its instances.
 */
function isLost(node: NodeId, { hosts }: World): boolean {
  const host = hosts.find(({ id }) => id === node)
  return host === undefined || host.downMs >= TAKEOVER_MS
}
