import type { Digest, NodeId } from '../../base/ids.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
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
import { unfinishedTasks } from '../state/task-record.ts'

/** An instance that this node should run. */
export type Workload = {
  readonly id: string
  readonly blueprint: string
  readonly slice: DeployedSlice
  readonly isLeaving: boolean
  /** Set for services only. `isDeclared` is true if the descriptor comes from the service's jar. */
  readonly service?: { readonly descriptor: ServiceDescriptor; readonly isDeclared: boolean }
}

export type Plan = {
  readonly workloads: readonly Workload[]
  /**
   * Instances whose version is missing from the records, because the blueprint was deleted or was
   * changed again in the middle of a rollout. They cannot be started, but running instances
   * continue until they are marked as leaving.
   */
  readonly remnants: readonly Pick<Workload, 'id' | 'isLeaving'>[]
  /** Revision of the assignment on which this plan is based, by blueprint. */
  readonly seen: Readonly<Record<string, Revision>>
}

/** Returns the workloads of `node`: its assigned instances, and the required services. */
export function planWorkloads(node: NodeId, records: Records): Plan {
  const workloads: Workload[] = []
  const remnants: Instance[] = []
  for (const [blueprint, { record }] of records.assignments) {
    const blueprintRecord = records.blueprints.get(blueprint)?.record
    for (const instance of record.instances) {
      if (instance.node !== node) continue
      const slice = sliceOf(blueprintRecord, instance.build)
      if (slice === undefined) remnants.push(instance)
      else workloads.push({ id: instance.id, blueprint, slice, isLeaving: instance.isLeaving })
    }
  }
  const seen = [...records.assignments].map(([name, { revision }]) => [name, revision] as const)
  return {
    workloads: [...workloads, ...serviceWorkloads(node, records)],
    remnants,
    seen: Object.fromEntries(seen),
  }
}

/**
 * Returns the services that a blueprint requires, or that still have to delete the data of a
 * deleted blueprint.
 */
export const requiredServices = oncePerObject((records: Records): ReadonlySet<string> => {
  const { blueprints, cleanups } = records
  const versions = [...blueprints.keys()].flatMap((name) => revisionsInUse(name, records))
  return new Set([
    ...versions.flatMap(({ requires }) => requires.map(({ service }) => service)),
    ...[...cleanups.values()].flatMap(({ record }) => record.services),
  ])
})

/** Returns the workloads of the services. A service that nothing requires does not run. */
function serviceWorkloads(node: NodeId, records: Records): Workload[] {
  const required = requiredServices(records)
  return [...records.services]
    .filter(([name, { record }]) => required.has(name) && !record.isInside)
    .flatMap(([name, { record }]) => {
      const workloads = versionsOn(node, record).map((version) =>
        serviceWorkload(node, name, version),
      )
      const overlaps = workloads.every(({ service }) => service?.descriptor.upgrade === 'overlap')
      // Unless the versions may overlap, the version that is starting replaces the current version.
      return overlaps ? workloads : workloads.slice(-1)
    })
}

function serviceWorkload(node: NodeId, name: string, version: ServiceVersion): Workload {
  const { jar } = version
  const descriptor = descriptorOf(version)
  // Versions that share an id run one after the other, so overlapping versions need distinct ids.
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

/**
 * Returns the digests of the jars that may start without another apply: those of blueprint
 * versions, services and unfinished tasks. Their dependencies are not included.
 */
export function digestsIn({ blueprints, services, tasks }: Records): ReadonlySet<Digest> {
  const versions = [...blueprints.values()].flatMap(({ record }) => versionsIn(record))
  const slices = versions.flatMap((version) => version.slices)
  const jars = [
    ...slices.map(({ jar }) => jar),
    ...[...services.values()].flatMap(({ record }) => jarsIn(record)),
  ]
  return new Set([
    ...jars.map(({ digest }) => digest),
    ...unfinishedTasks(tasks).map(({ jar }) => jar),
  ])
}

/** Returns the digests of the class path lists of blueprint versions and unfinished tasks. */
export function classPathListsIn({ blueprints, tasks }: Records): readonly Digest[] {
  const versions = [...blueprints.values()].flatMap(({ record }) => versionsIn(record))
  const slices = versions.flatMap((version) => version.slices)
  return [
    ...slices.flatMap(({ dependencies }) => dependencies?.list.digest ?? []),
    ...unfinishedTasks(tasks).flatMap(({ classPathList }) => classPathList ?? []),
  ]
}

/**
 * Reports whether an id is that of an application's instance or task. The id of a service's process
 * has no third part, or eight hex digits, which may all be decimal.
 */
export function isApplicationId(id: string): boolean {
  return /^[^.]+\.[^.]+\.(?![0-9a-f]{8}$)/.test(id)
}

/** Pseudo-blueprint that owns the instances of services. It is not a valid blueprint name. */
export const SERVICE_OWNER = '(platform)'

const SERVICE_START_MS = 30_000

/**
 * Returns how long an instance keeps running after its node stops renewing the lease, which the
 * node does when another node might take over. Returns undefined for a service without a lease.
 */
export function leaseMsOf({ service, slice }: Workload): number | undefined {
  if (service?.descriptor.lease === false) return undefined
  return slice.isSingleton ? SINGLETON_LEASE_MS : LEASE_MS
}

/**
 * Lease of a singleton. The instance has exited 8 s after the last heartbeat that a majority
 * acknowledged: 1 s until the node stops renewing (`FRESH_MS`), this lease, and 2 s to stop the
 * process. Other nodes start a replacement after 8.7 s at the earliest: 0.7 s to detect the
 * failure, plus `TAKEOVER_MS`. A shorter lease would not survive a node restart.
 */
const SINGLETON_LEASE_MS = 5_000
/**
 * Lease of all other instances. It counts from the last heartbeat that a majority acknowledged,
 * however late the responses arrive.
 */
export const LEASE_MS = 20_000

/**
 * Reports whether two copies of the instance may briefly run at the same time. That applies to
 * instances that have a lease and are not singletons.
 */
export function mayOverlap({ outlivesNodeMs }: Pick<InstanceSpec, 'outlivesNodeMs'>): boolean {
  return outlivesNodeMs === LEASE_MS
}
