import type { NodeId } from '../../base/ids.ts'
import { minHealthyMsOf, type Requirement, type Route } from '../../blueprint/index.ts'
import type { SliceState } from '../../slice/index.ts'
import {
  ownedRoutes,
  type RouteRecords,
  superfluousRoutes,
  urlsOf,
} from '../routes/owned-routes.ts'
import type { Read } from '../state/records.ts'
import {
  type Assignment,
  type BlueprintRecord,
  type DeployedSlice,
  type Failure,
  type ServiceFailure,
  sliceOf,
} from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import { canarySlices } from './canary.ts'

/** The summary of a blueprint. */
export type BlueprintSummary = {
  readonly name: string
  readonly revision: number
  readonly state: 'changing' | 'healthy' | 'degraded' | 'failed' | 'deleting'
  readonly slices: readonly SliceSummary[]
}

export type SliceSummary = {
  readonly name: string
  readonly artifact: string
  /** The wanted and the healthy number of instances. */
  readonly wanted: number
  readonly healthy: number
  /** As in `InstanceReport`, of all its instances. */
  readonly requests: number
  readonly failures: number
}

/** The full status of a blueprint. */
export type BlueprintStatus = BlueprintSummary & {
  readonly appliedMs: number
  readonly by: string
  readonly requires: readonly Requirement[]
  readonly routes: readonly Route[]
  /** The URLs of its routes on the answering node. */
  readonly urls: readonly string[]
  /** The lines of `[routing]` that can go, since slices register the same routes. */
  readonly superfluous: readonly string[]
  readonly instances: readonly InstanceView[]
  /** The version that runs beside this one and gets `percent` of the requests to its slices. */
  readonly canary?: {
    readonly revision: number
    readonly percent: number
    /** All its instances have stayed healthy for `minHealthyMs`. */
    readonly hasStarted?: boolean
    readonly slices: readonly SliceSummary[]
  }
  /** Of the latest version, which may be the canary. Older nodes report neither. */
  readonly minHealthyMs?: number
  /** The longest of its slices. */
  readonly startTimeoutMs?: number
  /** Why the last change was taken back or has failed. */
  readonly failure?: Failure | undefined
  /** Services that have yet to be ACTIVE. */
  readonly waitingFor: readonly string[]
  /** Those of them that do not start. */
  readonly failedServices: readonly string[]
}

export type InstanceView = Omit<InstanceReport, 'build' | 'state'> & {
  readonly node: NodeId
  readonly artifact: string
  /** It belongs to the canary. */
  readonly isCanary?: boolean
  /** The end of what it has written, while something is wrong with it. */
  readonly log?: readonly string[]
  /** `leaving`: it gets no further requests. `lost`: the answering node does not reach its node. */
  readonly state: InstanceReport['state'] | 'leaving' | 'lost'
  /** The same in the words that all slices have, services included. */
  readonly lifecycle: SliceState
}

/** An infrastructure service as administrators see it. */
export type Service = {
  readonly name: string
  /** What runs, or would run if a blueprint required it. */
  readonly version: string
  readonly state: 'ACTIVE' | 'STARTING' | 'FAILED' | 'AVAILABLE'
  /** In the words that all slices have; undefined when it does not run. */
  readonly lifecycle?: SliceState | undefined
  /** It changes its version when nodes restart. */
  readonly isInside: boolean
  /** The version that `aether infra upgrade` takes. */
  readonly newer?: string | undefined
  /**
   * The version that a rolling restart takes: it was deployed to the repository `infra`, and has
   * not failed.
   */
  readonly deployed?: string | undefined
  /** The change that is under way, with the nodes that have made it. */
  readonly next?: { readonly version: string; readonly nodes: readonly string[] } | undefined
  /** Why the last change has stopped. */
  readonly failure?: ServiceFailure | undefined
}

export type View = {
  readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
  readonly assignments: ReadonlyMap<string, Read<Assignment>>
  readonly routes: RouteRecords['routes']
  readonly reports: readonly (InstanceReport & {
    readonly node: NodeId
    readonly isNodeUp: boolean
  })[]
  readonly isActive: (service: string) => boolean
  readonly hasFailed: (service: string) => boolean
  /** Also of a node that has reported nothing since this one has started. */
  readonly isLost: (node: NodeId) => boolean
  /** The address of this node's HTTP router; undefined while it runs none. */
  readonly router: string | undefined
}

/**
 * Every assigned instance with its latest report, and those that still run without being assigned.
 */
export function instancesOf(view: View): readonly InstanceView[] {
  const assigned = [...view.assignments].flatMap(([blueprint, { record }]) =>
    record.instances.map((instance) => ({ ...instance, blueprint })),
  )
  const reports = new Map(view.reports.map((report) => [`${report.node} ${report.id}`, report]))
  const places = new Set(assigned.map(({ node, id }) => `${node} ${id}`))
  const given = assigned.map(({ id, node, blueprint, slice, build, isLeaving }): Reported => {
    const { build: _, ...reported } = reports.get(`${node} ${id}`) ?? UNREPORTED
    const state = view.isLost(node) ? 'lost' : isLeaving ? 'leaving' : reported.state
    return {
      ...reported,
      id,
      node,
      blueprint,
      slice,
      state,
      ...versionOf(view, blueprint, build),
    }
  })
  const others = view.reports
    .filter(({ node, id, isNodeUp }) => isNodeUp && !places.has(`${node} ${id}`))
    .map(({ build, ...reported }) => ({
      ...reported,
      ...versionOf(view, reported.blueprint, build),
    }))
  return [...given, ...others].map(({ isNodeUp: _, ...it }: Reported & { isNodeUp?: boolean }) => {
    return { ...it, lifecycle: lifecycleOf(it) }
  })
}

type Reported = Omit<InstanceView, 'lifecycle'>

/** An instance is ACTIVE while it takes requests. */
export function lifecycleOf({
  state,
  startedMs,
}: Pick<Reported, 'state' | 'startedMs'>): SliceState {
  // Its jar is being made ready.
  if (state === 'starting' && startedMs === 0) return 'LOADING'
  return LIFECYCLE[state]
}

const LIFECYCLE: Readonly<Record<Reported['state'], SliceState>> = {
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
} as const

function versionOf({ blueprints }: View, blueprint: string, build: string) {
  const record = blueprints.get(blueprint)?.record
  const artifact = sliceOf(record, build)?.artifact ?? ''
  const isCanary = canarySlices(record).some((slice) => slice.build === build)
  return isCanary ? { artifact, isCanary } : { artifact }
}

/** All blueprints, ascending by name, including deleted ones with running instances. */
export function statusesOf(view: View): readonly BlueprintStatus[] {
  const instances = instancesOf(view)
  const owned = ownedRoutes(view)
  const names = new Set([...view.blueprints.keys(), ...view.assignments.keys()])
  return [...names].sort().map((name) => {
    const own = instances.filter(({ blueprint }) => blueprint === name)
    const record = view.blueprints.get(name)?.record
    if (record === undefined) return { ...NOTHING, name, instances: own }
    const { desired, state, failure, canary } = record
    const slices = summariesOf(
      desired.slices,
      own.filter(({ isCanary = false }) => !isCanary),
    )
    const tried = summariesOf(
      canarySlices(record),
      own.filter(({ isCanary = false }) => isCanary),
    )
    const latest = canary?.version ?? desired
    const isWhole = slices.every(({ healthy, wanted }) => healthy >= wanted)
    const { revision, appliedMs, by, requires, routes } = desired
    const waitingFor = requires.flatMap(({ service }) => (view.isActive(service) ? [] : service))
    return {
      urls: view.router === undefined ? [] : urlsOf(name, owned, view.router),
      superfluous: superfluousRoutes(desired, owned),
      name,
      revision,
      appliedMs,
      by,
      requires,
      routes,
      slices,
      failure,
      waitingFor,
      failedServices: waitingFor.filter(view.hasFailed),
      instances: own,
      minHealthyMs: minHealthyMsOf(latest),
      startTimeoutMs: Math.max(0, ...latest.slices.map(({ startTimeoutMs }) => startTimeoutMs)),
      ...(canary && {
        canary: {
          revision: latest.revision,
          percent: canary.percent,
          hasStarted: canary.hasStarted,
          slices: tried,
        },
      }),
      state: state === 'healthy' && !isWhole ? 'degraded' : state,
    }
  })
}

function summariesOf(
  slices: readonly DeployedSlice[],
  instances: readonly InstanceView[],
): readonly SliceSummary[] {
  return slices.map(({ name, artifact, instances: wanted }) => {
    const own = instances.filter(({ slice }) => slice === name)
    const healthy = own.filter(({ state }) => state === 'healthy').length
    const requests = own.reduce((sum, it) => sum + (it.requests ?? 0), 0)
    const failures = own.reduce((sum, it) => sum + (it.failures ?? 0), 0)
    return { name, artifact, wanted, healthy, requests, failures }
  })
}

/** What is left of a blueprint that was deleted. */
const NOTHING = {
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
