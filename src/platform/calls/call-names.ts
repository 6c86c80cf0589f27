import type { NodeId } from '../../base/ids.ts'
import { nearest } from '../../base/nearest.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { CallFailure } from '../../slice/calls/index.ts'
import { serviceOwner } from '../agent/instance-token.ts'
import { SERVICE_OWNER } from '../agent/workloads.ts'
import { DEFAULT_ENVIRONMENT } from '../blueprint/index.ts'
import { canarySlices } from '../deployments/canary.ts'
import { type Assignment, type BlueprintRecord, type Read, versionsIn } from '../state/records.ts'
import type { InstanceReport, NodeReport } from '../state/report.ts'
import { isPaused } from '../state/revisions.ts'
import { ownersOf } from './name-ranks.ts'
import type { ServiceCall } from './service-access.ts'

/** A callable slice and the healthy instances that serve its calls. */
export type Callee = {
  readonly blueprint: string
  readonly slice: string
  readonly instances: readonly PlacedInstance[]
  /** The slice's canary instances, if any, and the percentage of calls that they receive. */
  readonly canary?: { readonly percent: number; readonly instances: readonly PlacedInstance[] }
}

type PlacedInstance = InstanceReport & { readonly node: NodeId }

export type CallView = {
  readonly records: {
    readonly blueprints: ReadonlyMap<string, Read<BlueprintRecord>>
    readonly assignments: ReadonlyMap<string, Read<Assignment>>
    readonly services: ReadonlyMap<string, unknown>
  }
  readonly reports: readonly Pick<NodeReport, 'node' | 'instances'>[]
}

/**
 * Splits instances into stable and canary instances. If only one version has instances, it receives
 * all calls.
 */
function splitByCanary(instances: readonly PlacedInstance[], record: BlueprintRecord | undefined) {
  const canaryBuilds = new Set(canarySlices(record).map(({ build }) => build))
  const stable = instances.filter(({ build }) => !canaryBuilds.has(build))
  if (stable.length === 0 || stable.length === instances.length) return { instances }
  const percent = record?.canary?.percent ?? 0
  const canary = { percent, instances: instances.filter(({ build }) => canaryBuilds.has(build)) }
  return { instances: stable, canary }
}

/** Returns every slice and service with its serving instances, by `<blueprint>/<slice>`. */
function calleesOf({ records, reports }: CallView): ReadonlyMap<string, Callee> {
  const allHealthy = reports.flatMap(({ node, instances }) =>
    instances.filter(({ state }) => state === 'healthy').map((it) => ({ ...it, node })),
  )
  const notLeavingKeys = new Set(
    [...records.assignments.values()]
      .flatMap(({ record }) => record.instances)
      .filter(({ isLeaving }) => !isLeaving)
      .map(({ id, build }) => `${id} ${build}`),
  )
  const callees = new Map<string, Callee>()
  for (const { blueprint, slice } of callableSlicesOf(records)) {
    const healthy = allHealthy.filter((it) => it.blueprint === blueprint && it.slice === slice)
    const notLeaving = healthy.filter(
      ({ id, build }) => blueprint === SERVICE_OWNER || notLeavingKeys.has(`${id} ${build}`),
    )
    const record = records.blueprints.get(blueprint)?.record
    // Draining instances keep serving calls until other instances are healthy.
    const serving = notLeaving.length > 0 || isPaused(record, slice) ? notLeaving : healthy
    callees.set(`${blueprint}/${slice}`, { blueprint, slice, ...splitByCanary(serving, record) })
  }
  return callees
}

/** Lists the slices of all blueprint versions that may have instances, and then the services. */
function callableSlicesOf({
  blueprints,
  services,
}: CallView['records']): readonly Pick<Callee, 'blueprint' | 'slice'>[] {
  const applicationSlices = [...blueprints].flatMap(([blueprint, { record }]) =>
    versionsIn(record)
      .flatMap((version) => version.slices)
      .map(({ name }) => ({ blueprint, slice: name })),
  )
  const serviceSlices = [...services.keys()].map((slice) => ({ blueprint: SERVICE_OWNER, slice }))
  return [...applicationSlices, ...serviceSlices]
}

/** The environment of each blueprint; undefined for the default environment. */
export type Environments = ReadonlyMap<string, string | undefined>

/**
 * Returns the environment of each blueprint. A deleted blueprint keeps its entry from `previous`
 * until its instances have stopped.
 */
export function environmentsOf(
  { blueprints, assignments }: CallView['records'],
  previous: Environments = new Map(),
): Environments {
  const environments = new Map([...previous].filter(([name]) => assignments.has(name)))
  for (const [name, { record }] of blueprints) environments.set(name, record.desired.environment)
  return environments
}

/**
 * A snapshot that resolves slice and service names to instances. Invariant: a short name never
 * resolves to a slice outside the caller's environment.
 */
export class CallNames {
  /** Callees by `<blueprint>/<slice>`. */
  readonly #callees: ReadonlyMap<string, Callee>
  readonly #blueprints: CallView['records']['blueprints']
  readonly #environments: Environments

  constructor(view: CallView, environments = environmentsOf(view.records)) {
    this.#blueprints = view.records.blueprints
    this.#environments = environments
    this.#callees = calleesOf(view)
  }

  /**
   * Resolves `name` for a caller in the blueprint `from`. `from` is undefined for an administrator.
   */
  find(name: string, from: string | undefined): Result<Callee, CallFailure> {
    const found = this.#callees.get(name) ?? this.#resolve(name, from)
    return found === undefined
      ? err({ kind: 'unknown', detail: this.#explainUnknown(name, from) })
      : ok(found)
  }

  /** Returns the service that `<service>` or `<blueprint>/<service>` refers to, if any. */
  findService(name: string, from: string | undefined): Omit<ServiceCall, 'caller'> | undefined {
    const slashAt = name.indexOf('/')
    const service = name.slice(slashAt + 1)
    const prefix = slashAt < 0 ? undefined : name.slice(0, slashAt)
    const callee = this.#resolve(service, prefix ?? from)
    if (callee?.blueprint !== SERVICE_OWNER) return undefined
    return { service, named: prefix === SERVICE_OWNER ? undefined : prefix }
  }

  /** Yields every name that an instance of the blueprint `from` can call, with its callee. */
  *all(from: string | undefined): Iterable<readonly [string, Callee]> {
    for (const [name, callee] of this.#callees) {
      yield [name, callee]
      if (this.#resolve(callee.slice, from) === callee) yield [callee.slice, callee]
    }
  }

  #resolve(name: string, from: string | undefined): Callee | undefined {
    const own = from === undefined ? undefined : this.#callees.get(`${from}/${name}`)
    const ownOrService = own ?? this.#callees.get(`${SERVICE_OWNER}/${name}`)
    if (ownOrService !== undefined) return ownOrService
    if (this.#isDeletedCaller(from)) return undefined
    const owners = this.#ownersOf(name, from)
    return owners.length === 1 ? this.#callees.get(`${owners[0]}/${name}`) : undefined
  }

  /**
   * Returns the blueprints that own `name` in the caller's environment. Administrators and services
   * are in the default environment.
   */
  #ownersOf(name: string, from = ''): readonly string[] {
    return ownersOf(name, this.#environments.get(from), this.#blueprints)
  }

  /**
   * Reports whether the caller's blueprint was deleted before this node learned its environment.
   */
  #isDeletedCaller(from = ''): boolean {
    const isAdministrator = from === ''
    const isService = from.startsWith(serviceOwner(''))
    if (isAdministrator || isService) return false
    return !this.#environments.has(from)
  }

  #explainUnknown(name: string, from = ''): string {
    if (this.#isDeletedCaller(from)) return `the calling blueprint ${from} was deleted`
    const matches = [...this.#callees]
      .filter(([, { slice }]) => slice === name)
      .map(([fullName]) => fullName)
    const choice = `specify ${matches.length > 1 ? 'one of ' : ''}${matches.join(', ')}`
    if (this.#ownersOf(name, from).length > 1) {
      return `several blueprints have a slice '${name}'; ${choice}`
    }
    const environment = this.#environments.get(from)
    if (matches.length > 0) {
      return `there is no slice '${name}' in the environment ${environment ?? DEFAULT_ENVIRONMENT}; to call a slice in another environment, ${choice}`
    }
    const callableNames = [...this.#callees].map(([fullName, { blueprint, slice }]) => {
      const hasShortName =
        blueprint === SERVICE_OWNER || this.#environments.get(blueprint) === environment
      return hasShortName ? slice : fullName
    })
    const names = [...new Set(callableNames)].sort()
    const suggestion = nearest(name, names)
    const hint =
      suggestion === undefined ? `available: ${names.join(', ')}` : `did you mean '${suggestion}'?`
    return `there is no slice or service '${name}'; ${hint}`
  }
}
