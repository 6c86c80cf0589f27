import type { Digest, NodeId } from '../../base/ids.ts'
import type { Revision } from '../../base/port.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { Instance } from '../blueprint/index.ts'
import type { InstanceSpec } from '../runner/index.ts'
import { descriptorOf } from '../services/descriptors.ts'
import { jarsIn, versionsOn } from '../services/service-change.ts'
import {
  type DeployedSlice,
  type Records,
  type ServiceVersion,
  sliceOf,
  versionsIn,
} from '../state/records.ts'
import { revisionsInUse } from '../state/revisions.ts'

/** One instance that this node is to run. */
export type Task = {
  readonly id: string
  readonly blueprint: string
  readonly slice: DeployedSlice
  readonly isLeaving: boolean
  /** The descriptor of a service. `isDeclared`: the descriptor is the one in its jar. */
  readonly service?: { readonly descriptor: ServiceDescriptor; readonly isDeclared: boolean }
}

export type Plan = {
  readonly tasks: readonly Task[]
  /**
   * Instances of versions that no record describes any more: the blueprint was deleted, or changed
   * again before all were replaced. Nothing can start them, and those that run go on until they are
   * to leave.
   */
  readonly remnants: readonly Pick<Task, 'id' | 'isLeaving'>[]
  readonly seen: Readonly<Record<string, Revision>>
}

/**
 * The tasks of `node`: the instances that are assigned to it, and the services that every node
 * runs.
 */
export function tasksOf(node: NodeId, records: Records): Plan {
  const tasks: Task[] = []
  const remnants: Instance[] = []
  for (const [blueprint, { record }] of records.assignments) {
    const known = records.blueprints.get(blueprint)?.record
    for (const instance of record.instances.filter((it) => it.node === node)) {
      const slice = sliceOf(known, instance.build)
      if (slice === undefined) remnants.push(instance)
      else tasks.push({ id: instance.id, blueprint, slice, isLeaving: instance.isLeaving })
    }
  }
  const seen = [...records.assignments].map(([name, { revision }]) => [name, revision] as const)
  return {
    tasks: [...tasks, ...serviceTasks(node, records)],
    remnants,
    seen: Object.fromEntries(seen),
  }
}

/** The services that blueprints need, or that have yet to delete the data of one. */
export function requiredBy(records: Records): ReadonlySet<string> {
  const { blueprints, cleanups } = records
  const versions = [...blueprints.keys()].flatMap((name) => revisionsInUse(name, records))
  return new Set([
    ...versions.flatMap(({ requires }) => requires.map(({ service }) => service)),
    ...[...cleanups.values()].flatMap(({ record }) => record.services),
  ])
}

/** A service that nobody requires does not run. */
function serviceTasks(node: NodeId, records: Records): Task[] {
  const required = requiredBy(records)
  return [...records.services]
    .filter(([name, { record }]) => required.has(name) && !record.isInside)
    .flatMap(([name, { record }]) => {
      const tasks = versionsOn(node, record).map((version) => serviceTask(node, name, version))
      const overlaps = tasks.every(({ service }) => service?.descriptor.upgrade === 'overlap')
      return overlaps ? tasks : tasks.slice(-1)
    })
}

function serviceTask(node: NodeId, name: string, version: ServiceVersion): Task {
  const { jar } = version
  const descriptor = descriptorOf(name, version)
  // Another version under the same id starts when the one before has ended.
  const suffix = descriptor.upgrade === 'overlap' ? `.${jar.digest.slice(0, 8)}` : ''
  return {
    id: `${name}.${node}${suffix}`,
    blueprint: SERVICE_OWNER,
    isLeaving: false,
    service: { descriptor, isDeclared: version.descriptor !== undefined },
    slice: {
      name,
      artifact: jar.artifact,
      jar,
      build: jar.digest,
      instances: 1,
      memoryBytes: descriptor.memoryBytes,
      startTimeoutMs: SERVICE_START_MS,
      env: {},
      args: [],
      config: {},
      isSingleton: false,
      hasData: descriptor.dataDirectory,
    },
  }
}

/** The jars of all that runs or may run without being applied again. */
export function digestsIn({ blueprints, services }: Records): ReadonlySet<Digest> {
  const versions = [...blueprints.values()].flatMap(({ record }) => versionsIn(record))
  const slices = versions.flatMap((version) => version.slices)
  const jars = [
    ...slices.map(({ jar }) => jar),
    ...[...services.values()].flatMap(({ record }) => jarsIn(record)),
  ]
  return new Set(jars.map(({ digest }) => digest))
}

/** The lists of the dependencies of those jars. */
export function classPathListsIn({ blueprints }: Records): readonly Digest[] {
  const versions = [...blueprints.values()].flatMap(({ record }) => versionsIn(record))
  return versions.flatMap(({ slices }) =>
    slices.flatMap((it) => it.dependencies?.list.digest ?? []),
  )
}

/** Where instances of services are listed; no blueprint can have this name. */
export const SERVICE_OWNER = '(platform)'

const SERVICE_START_MS = 30_000

/**
 * How long an instance outlives its node, which falls silent when another one may take over.
 * Undefined for a service that has no lease.
 */
export function leaseMsOf({ service, slice }: Task): number | undefined {
  if (service?.descriptor.lease === false) return undefined
  return slice.isSingleton ? SINGLETON_LEASE_MS : LEASE_MS
}

/**
 * What may exist only once has ended 8 s after a majority has last heard this node: 1 s until the
 * node falls silent (`FRESH_MS`), this long until its runner acts, and 2 s for the end itself.
 * Others start it after 8.7 s at the earliest: 0.7 s until they find this node down, and
 * `TAKEOVER_MS`. Less would end it when its node restarts.
 */
const SINGLETON_LEASE_MS = 5_000
/**
 * Of all others. It counts from when a majority has last heard this node, however late that
 * answers.
 */
export const LEASE_MS = 20_000

/** Whether two of the instance may run for a moment. */
export function mayOverlap({ outlivesNodeMs }: Pick<InstanceSpec, 'outlivesNodeMs'>): boolean {
  return outlivesNodeMs === LEASE_MS
}
