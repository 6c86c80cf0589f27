import type { NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import { scaledSlices } from '../autoscaler/scaled.ts'
import {
  type Host,
  type Instance,
  type InstanceHealth,
  minHealthyMsOf,
  type Wanted,
} from '../blueprint/index.ts'
import { directoriesOf, firstUnusedNumber, withAttached } from '../data/directories.ts'
import { canarySlices } from '../deployments/canary.ts'
import type { DataDirectory, Read, Records } from '../state/records.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type DeployedSlice,
  type Deployment,
  sliceOf,
  versionsIn,
} from '../state/records.ts'
import { revisionsInUse } from '../state/revisions.ts'
import { Placer } from './placer.ts'
import { needsRoom, nextRemoved, type Replacement } from './removed-slices.ts'
import { isHealthy, nextInstances, type Progress, progressOf, type Situation } from './rollout.ts'

/** The instances of one node, and the assignments that it knows. */
export type NodeStatuses = {
  /** By blueprint, the revision of the assignment that the node carries out. */
  readonly seen: ReadonlyMap<string, Revision>
  readonly statuses: ReadonlyMap<string, InstanceHealth>
}

/** The state on which the instances of the cluster are decided. */
export type World = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly directories: Records['directories']
  readonly hosts: readonly Host[]
  readonly nodes: ReadonlyMap<NodeId, NodeStatuses>
  /** Whether the infrastructure service runs. */
  readonly isActive: (service: string) => boolean
}

/** The next step of one blueprint. */
export type Decision = {
  readonly name: string
  /** Undefined when nothing is left of it. */
  readonly assignment: Assignment | undefined
  readonly directories: readonly DataDirectory[]
  /** The progress of the canary if there is one. */
  readonly progress: Progress & { readonly slice?: string }
}

/**
 * When a node has been down for this long, others take over its instances. A restarting node is
 * back by then and keeps them.
 */
export const TAKEOVER_MS = 8_000

/**
 * The next step for every blueprint, including deleted ones with running instances. Pure: equal
 * worlds give equal decisions.
 */
export function decide(world: World): readonly Decision[] {
  const names = new Set([...world.blueprints.keys(), ...world.assignments.keys()])
  const placer = placerOf(world)
  return [...names].sort().map((name) => decideOn(name, world, placer))
}

/** What tells where instances are. */
type Layout = Omit<World, 'isActive' | 'directories'>

/** Knows the memory that is free beside the assigned instances. */
export function placerOf(world: Layout): Placer {
  return new Placer(world.hosts, occupants(world))
}

function decideOn(name: string, world: World, placer: Placer): Decision {
  const record = world.blueprints.get(name)?.record
  const read = world.assignments.get(name)
  const assigned = read?.record ?? { next: 1, instances: [] }
  const slices = revisionsInUse(name, world).flatMap((revision) => revision.slices)
  const hasData = ({ build }: Instance) => slices.some((it) => it.build === build && it.hasData)
  const directories = withAttached(directoriesOf(name, world), assigned.instances.filter(hasData))
  let nextNumber = Math.max(assigned.next, firstUnusedNumber(directories))
  const situation: Situation = {
    directories,
    healthOf: (id) => healthOf(world, assigned.instances, id),
    hasEnded: (instance) => hasEnded(instance, world, name),
    isLost: ({ node }) => isLost(node, world),
    isDraining: ({ node }) => world.hosts.some((it) => it.id === node && it.isDraining),
    placer,
    hasVersion: ({ build }) => sliceOf(record, build) !== undefined,
    mustStopFirst: ({ build }) => {
      const slice = slices.find((it) => it.build === build)
      return slice === undefined || slice.isSingleton || slice.hasData
    },
    newId: (slice) => `${name}.${slice}.${nextNumber++}`,
  }
  const tried = desiredCanarySlices(record)
  const others = assigned.instances.filter(({ build }) => tried.every((it) => it.build !== build))
  // A missing service delays the start of slices that require it, but never stops any.
  const isHeldBack = (version: Deployment | undefined) =>
    version?.requires.some(({ service }) => !world.isActive(service)) ?? false
  const hasWork = others.length > 0 || record?.desired.slices.length !== 0
  const steps =
    hasWork && isHeldBack(record?.desired)
      ? [waiting(others)]
      : desiredSteps(record, others, situation)
  const staying = steps.flatMap((one) => one.instances).filter(({ isLeaving }) => !isLeaving)
  const trials = tried.map((it) => {
    const current = assigned.instances.filter(({ build }) => build === it.build)
    if (isHeldBack(record?.canary?.version)) return waiting(current)
    const trial = stepOf(it, current, situation)
    const stable = staying.filter(({ slice }) => slice === it.slice)
    const isStableUnhealthy = stable.length > 0 && !stable.some((one) => isHealthy(one, situation))
    // Do not fail the canary while the stable version is unhealthy: both may lack a database.
    return trial.progress.kind === 'failed' && isStableUnhealthy ? waiting(trial.instances) : trial
  })
  const instances = [...steps, ...trials].flatMap((one) => one.instances)
  const isOver = record === undefined && instances.length === 0
  return {
    name,
    assignment: isOver ? undefined : { next: nextNumber, instances },
    directories: withAttached(directories, instances.filter(hasData)),
    progress: progressOfAll(tried.length > 0 ? trials : steps),
  }
}

/** Takes one step for each desired slice, and one for all removed slices. */
function desiredSteps(
  record: BlueprintRecord | undefined,
  assigned: readonly Instance[],
  situation: Situation,
): readonly Step[] {
  const wanted = record === undefined ? [] : desiredSlices(record)
  const removed = assigned
    .filter(({ slice }) => wanted.every((it) => it.slice !== slice))
    .filter((it) => !situation.isLost(it) && !(it.isLeaving && situation.hasEnded(it)))
  let replacement: Replacement = 'starting'
  const steps = wanted.map((it) => {
    const current = assigned.filter(({ slice }) => slice === it.slice)
    if (isAdded(it, current) && removed.some(situation.mustStopFirst)) return waiting(current)
    const step = stepOf(it, current, situation)
    if (removed.length === 0 || !needsRoom(it, step.instances, situation)) return step
    replacement = 'needs-room'
    return waiting(step.instances)
  })
  if (removed.length === 0) return steps
  if (record?.state === 'healthy' || progressOfAll(steps).kind === 'done') replacement = 'healthy'
  return [...steps, waiting(nextRemoved(removed, replacement, situation))]
}

/**
 * Checks whether a slice may be the replacement of a removed slice. A singleton or a slice with data
 * counts as added until its desired build has started: other builds may be left from a rollout.
 */
function isAdded(wanted: Wanted, current: readonly Instance[]): boolean {
  const staying = current.filter(({ isLeaving }) => !isLeaving)
  if (!wanted.isSingleton && !wanted.hasData) return staying.length === 0
  return staying.every(({ build }) => build !== wanted.build)
}

function stepOf(wanted: Wanted, current: readonly Instance[], situation: Situation): Step {
  const instances = nextInstances(wanted, current, situation)
  const progress = { ...progressOf(wanted, instances, situation), slice: wanted.slice }
  return { instances, progress }
}

function waiting(instances: readonly Instance[]): Step {
  return { instances, progress: { kind: 'under-way' } }
}

/** Until a version is healthy, its instances have to stay healthy for a while to count. */
function desiredSlices({ desired, good, state, scaled }: BlueprintRecord): readonly Wanted[] {
  const slices = scaledSlices(desired.slices, scaled)
  if (state === 'healthy') return slices.map(wantedOf)
  return slices.map((slice) => ({
    ...wantedOf(slice),
    minHealthyMs: minHealthyMsOf(desired),
    isNew: !good?.slices.some(({ build }) => build === slice.build),
  }))
}

function desiredCanarySlices(record: BlueprintRecord | undefined): readonly Wanted[] {
  if (record?.canary === undefined) return []
  const { version, hasStarted } = record.canary
  const minHealthyMs = minHealthyMsOf(version)
  return canarySlices(record).map((slice) => {
    return { ...wantedOf(slice), minHealthyMs, isNew: !hasStarted }
  })
}

type Step = {
  readonly instances: readonly Instance[]
  readonly progress: Decision['progress']
}

function progressOfAll(steps: readonly Step[]): Decision['progress'] {
  return (
    steps.find(({ progress: { kind } }) => kind === 'failed')?.progress ??
    steps.find(({ progress: { kind } }) => kind === 'under-way')?.progress ?? { kind: 'done' }
  )
}

export function wantedOf(slice: DeployedSlice): Wanted {
  const { name, build, instances, memoryBytes, isSingleton, hasData } = slice
  const java = slice.java ?? slice.javaLeast
  const isJavaExact = slice.java !== undefined
  return { slice: name, build, instances, memoryBytes, java, isJavaExact, isSingleton, hasData }
}

/** The instances that take memory now, without those that have ended. */
function occupants(world: Layout) {
  return [...world.assignments].flatMap(([name, { record }]) => {
    const { record: blueprint } = world.blueprints.get(name) ?? {}
    const known = blueprint && versionsIn(blueprint).flatMap(({ slices }) => slices)
    const left = record.instances.filter((it) => !it.isLeaving || !hasEnded(it, world, name))
    return left.map(({ slice, build, node }) => {
      const found =
        known?.find((it) => it.build === build) ?? known?.find((it) => it.name === slice)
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

/** A report about an older assignment may predate the instance. */
function hasEnded({ id, node }: Instance, world: Layout, name: string): boolean {
  const { seen, statuses } = world.nodes.get(node) ?? {}
  const revision = world.assignments.get(name)?.revision ?? 0
  return (seen?.get(name) ?? 0) >= revision && statuses?.has(id) === false
}

/** A removed member is a host that is down, since it may still run its instances. */
function isLost(node: NodeId, { hosts }: World): boolean {
  const host = hosts.find(({ id }) => id === node)
  return host === undefined || host.downMs >= TAKEOVER_MS
}
