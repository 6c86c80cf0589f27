import type { BlueprintStatus, Instance, SliceSummary } from '../../api-types/blueprints.ts'
import type { NodeId } from '../../base/ids.ts'
import type { SliceState } from '../../slice/index.ts'
import { scaledSlices } from '../autoscaler/scaled.ts'
import {
  DEFAULT_STOP_TIMEOUT_MS,
  type Host,
  minHealthyMsOf,
  workerMinHealthyMsOf,
} from '../blueprint/index.ts'
import { listDirectories } from '../data/directory-list.ts'
import {
  ownedRoutes,
  type RouteRecords,
  type RouterHttps,
  superfluousRoutes,
  urlsOf,
} from '../routes/owned-routes.ts'
import type { Read, Records } from '../state/records.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type DeployedSlice,
  javaOf,
  sliceOf,
  versionsIn,
} from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { rolloutStartOf } from '../state/revisions.ts'
import { canarySlices } from './canary.ts'
import { missingJavaOf } from './java-versions.ts'

export type View = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly directories: Records['directories']
  readonly routes: RouteRecords['routes']
  readonly reports: readonly (InstanceReport & {
    readonly node: NodeId
    readonly isNodeUp: boolean
  })[]
  readonly hosts: readonly Host[]
  readonly isActive: (service: string) => boolean
  readonly hasFailed: (service: string) => boolean
  /**
   * Reports whether a node is down, suspected or no longer a member, even if it has sent no report
   * since this node started.
   */
  readonly isLost: (node: NodeId) => boolean
  /** The address of this node's HTTP router; undefined if no router is running. */
  readonly router: string | undefined
  readonly routerHttps?: RouterHttps | undefined
}

/**
 * Returns every assigned instance with its latest report, plus the instances that are still running
 * without an assignment.
 */
export function instancesOf(view: View): readonly Instance[] {
  const assigned = [...view.assignments].flatMap(([blueprint, { record }]) =>
    record.instances.map((instance) => ({ ...instance, blueprint })),
  )
  const reports = new Map(view.reports.map((report) => [`${report.node} ${report.id}`, report]))
  const assignedKeys = new Set(assigned.map(({ node, id }) => `${node} ${id}`))
  const assignedInstances = assigned.map(
    ({ id, node, blueprint, slice, build, isLeaving }): ReportedInstance => {
      const { build: _, ...reported } = reports.get(`${node} ${id}`) ?? UNREPORTED
      const stateIfReachable = isLeaving ? 'leaving' : reported.state
      const state = view.isLost(node) ? 'lost' : stateIfReachable
      return {
        ...reported,
        id,
        node,
        blueprint,
        slice,
        state,
        minHealthyMs: reported.isWorker ? workerWaitMsOf(view, blueprint, build) : undefined,
        ...versionOf(view, blueprint, build),
      }
    },
  )
  const unassignedInstances = view.reports
    .filter(({ node, id, isNodeUp }) => isNodeUp && !assignedKeys.has(`${node} ${id}`))
    .map(({ build, ...reported }) => ({
      ...reported,
      ...versionOf(view, reported.blueprint, build),
    }))
  return [...assignedInstances, ...unassignedInstances].map(toApiInstance)
}

/** Adds the lifecycle state, and drops the internal field `isNodeUp`. */
function toApiInstance({
  isNodeUp: _,
  ...instance
}: ReportedInstance & { isNodeUp?: boolean }): Instance {
  return { ...instance, lifecycle: lifecycleOf(instance) }
}

type ReportedInstance = Omit<Instance, 'lifecycle'>

/**
 * Maps an instance's state to a lifecycle state. An instance is ACTIVE while it serves requests.
 */
export function lifecycleOf({
  state,
  startedMs,
}: Pick<ReportedInstance, 'state' | 'startedMs'>): SliceState {
  // The instance's jar is being prepared.
  if (state === 'starting' && startedMs === 0) return 'LOADING'
  return LIFECYCLE[state]
}

const LIFECYCLE: Readonly<Record<ReportedInstance['state'], SliceState>> = {
  starting: 'ACTIVATING',
  waiting: 'ACTIVATING',
  healthy: 'ACTIVE',
  unhealthy: 'ACTIVATING',
  leaving: 'DEACTIVATING',
  stopping: 'DEACTIVATING',
  failed: 'FAILED',
  lost: 'FAILED',
}

const UNREPORTED = {
  build: '',
  state: 'starting',
  port: 0,
  startedMs: 0,
  restarts: 0,
  memoryBytes: 0,
  cpuMs: 0,
  isWorker: undefined,
} as const

function versionOf({ blueprints }: View, blueprint: string, build: string) {
  const record = blueprints.get(blueprint)?.record
  const artifact = sliceOf(record, build)?.artifact ?? ''
  const isCanary = canarySlices(record).some((slice) => slice.build === build)
  return isCanary ? { artifact, isCanary } : { artifact }
}

/**
 * Returns how long a worker must run before it counts as healthy. Returns undefined unless its
 * build is being rolled out, the last healthy version does not have that build, and the blueprint
 * sets no `min_healthy_time`.
 */
function workerWaitMsOf(
  { blueprints }: View,
  blueprint: string,
  build: string,
): number | undefined {
  const record = blueprints.get(blueprint)?.record
  if (record === undefined) return undefined
  const { desired, good, canary, state } = record
  const latest = canary?.version ?? desired
  const lastHealthy = canary === undefined ? good : desired
  const isRollingOut = canary === undefined ? state !== 'healthy' : !canary.hasStarted
  if (!isRollingOut || latest.minHealthyMs !== undefined) return undefined
  const hasBuild = (slice: DeployedSlice) => slice.build === build
  const isNew = latest.slices.some(hasBuild) && !lastHealthy?.slices.some(hasBuild)
  return isNew ? workerMinHealthyMsOf(latest) : undefined
}

/**
 * Returns the status of all blueprints, sorted by name. Includes deleted blueprints that still have
 * instances.
 */
export function statusesOf(view: View): readonly BlueprintStatus[] {
  const instances = instancesOf(view)
  const owned = ownedRoutes(view)
  const names = new Set([...view.blueprints.keys(), ...view.assignments.keys()])
  return [...names].sort().map((name) => {
    const ownInstances = instances.filter(({ blueprint }) => blueprint === name)
    const record = view.blueprints.get(name)?.record
    if (record === undefined) return { ...DELETING_STATUS, name, instances: ownInstances }
    const { desired, state, failure, canary, scaled } = record
    const assigned = view.assignments.get(name)?.record.instances ?? []
    const slices = summariesOf(
      scaledSlices(desired.slices, scaled),
      ownInstances.filter(({ isCanary }) => !isCanary),
      assigned,
    )
    const canarySummaries = summariesOf(
      canarySlices(record),
      ownInstances.filter(({ isCanary }) => isCanary),
      assigned,
    )
    const latest = canary?.version ?? desired
    const isFullyHealthy = slices.every(
      (slice) => slice.healthy + countScalingUp(slice, ownInstances) >= slice.wanted,
    )
    const wantsNone = slices.length > 0 && [...slices, ...canarySummaries].every((it) => !it.wanted)
    const { revision, appliedMs, by, requires, routes } = desired
    const services = new Set([...requires, ...latest.requires].map(({ service }) => service))
    const waitingFor = [...services].filter((service) => !view.isActive(service))
    return {
      urls: view.router === undefined ? [] : urlsOf(name, owned, view.router, view.routerHttps),
      superfluous: superfluousRoutes(desired, owned),
      name,
      environment: desired.environment,
      revision,
      historyRevision: desired.historyRevision,
      failedRevisions: record.failed,
      rolloutStartedMs: rolloutStartOf(record),
      appliedMs,
      by,
      requires,
      routes,
      registeredRoutes: owned
        .filter((it) => it.blueprint === name && it.source === 'registered' && it.isWanted)
        .map(({ method, host, path, slice }) => ({ method, host, path, slice })),
      slices,
      failure,
      scalingDecisions: scaled?.decisions,
      missingJavas: missingJavasOf(record, view),
      waitingFor,
      failedServices: waitingFor.filter(view.hasFailed),
      instances: ownInstances,
      detachedDirectories: listDirectories(name, view).filter((it) => it.state === 'detached'),
      minHealthyMs: minHealthyMsOf(latest),
      startTimeoutMs: Math.max(0, ...latest.slices.map(({ startTimeoutMs }) => startTimeoutMs)),
      stopTimeoutMs: longestStopTimeoutMs(record),
      ...(canary && {
        canary: {
          revision: latest.revision,
          percent: canary.percent,
          hasStarted: canary.hasStarted,
          slices: canarySummaries,
        },
      }),
      state: state === 'healthy' && !isFullyHealthy ? 'degraded' : state,
      isPaused: (state === 'healthy' && wantsNone) || undefined,
    }
  })
}

function missingJavasOf(
  record: BlueprintRecord,
  { assignments, hosts }: View,
): readonly string[] | undefined {
  const instances = assignments.get(record.desired.name)?.record.instances ?? []
  const messages = [...record.desired.slices, ...canarySlices(record)].flatMap(
    (slice) => missingJavaOf(slice, { instances, hosts }) ?? [],
  )
  return messages.length > 0 ? [...new Set(messages)] : undefined
}

function longestStopTimeoutMs(record: BlueprintRecord): number {
  const slices = versionsIn(record).flatMap((version) => version.slices)
  return Math.max(0, ...slices.map((slice) => slice.stopTimeoutMs ?? DEFAULT_STOP_TIMEOUT_MS))
}

/**
 * Counts the instances that the autoscaler is starting above the slice's minimum. They do not make
 * the blueprint degraded.
 */
function countScalingUp(
  { name, healthy, autoscaling }: SliceSummary,
  instances: readonly Instance[],
): number {
  if (autoscaling === undefined || healthy < autoscaling.min) return 0
  const inFirstStart = instances.filter(
    ({ slice, state, restarts }) => slice === name && state === 'starting' && restarts === 0,
  )
  return inFirstStart.length
}

function summariesOf(
  slices: readonly DeployedSlice[],
  instances: readonly Instance[],
  assigned: Assignment['instances'],
): readonly SliceSummary[] {
  return slices.map((slice) => {
    const { name, artifact, instances: wanted, autoscaling } = slice
    const ownInstances = instances.filter((it) => it.slice === name)
    const serving = ownInstances.filter(({ state }) => state === 'healthy')
    const upToDate = new Set(assigned.filter((it) => it.build === slice.build).map(({ id }) => id))
    const outdated = serving.filter(({ id }) => !upToDate.has(id)).length || undefined
    const counts = { wanted, healthy: serving.length, outdated }
    const requests = ownInstances.reduce((sum, it) => sum + (it.requests ?? 0), 0)
    const failures = ownInstances.reduce((sum, it) => sum + (it.failures ?? 0), 0)
    const range = autoscaling && { min: autoscaling.min, max: autoscaling.max }
    const java = javaOf(slice)
    return { name, artifact, java, ...counts, requests, failures, autoscaling: range }
  })
}

/** Status fields of a blueprint that is being deleted. */
const DELETING_STATUS = {
  revision: 0,
  appliedMs: 0,
  by: '',
  state: 'deleting',
  requires: [],
  routes: [],
  urls: [],
  superfluous: [],
  slices: [],
  waitingFor: [],
  failedServices: [],
} as const
