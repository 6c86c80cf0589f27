import type { RequestId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import {
  type Blueprint,
  type FaultAt,
  type ParsedBlueprint,
  reservedName,
  sortByLine,
} from '../blueprint/index.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import { missingRouter, unservedInternalRoutes } from '../routes/internal-routes.ts'
import { takenRoutes } from '../routes/owned-routes.ts'
import type { Artifacts } from '../services/catalog.driver.ts'
import type { Services } from '../services/services.driver.ts'
import type { Deployment, Records } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import type { TaskRecord } from '../state/task-record.ts'
import { planRolloutTask } from '../tasks/new-task.ts'
import { canarySlices, withVersion } from './canary.ts'
import {
  type Author,
  invalidServiceSettings,
  placementFaults,
  sizeLimitViolation,
  unknownSecrets,
  unreachableQuorums,
} from './checks.ts'
import { javaContextOf } from './java-versions.ts'
import type { KeptJars } from './kept-jars.driver.ts'
import { keepRestartedBuild } from './operations.ts'
import { limitsOf, releaseTokenViolation } from './release-token.ts'
import { type ResolvedSlice, resolveSlice } from './slice-resolver.driver.ts'

export type PreflightOptions = {
  readonly jars: JarFiles
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly services: Services
  readonly artifacts: Artifacts
  readonly newRequestId: () => RequestId
  /** Returns the number of members. Absent on a standalone node, which has no write quorums. */
  readonly clusterSize?: (() => number) | undefined
}

type CheckOptions = {
  readonly isDryRun: boolean
  readonly percent: number | undefined
  readonly generation: number
}

type Checked = {
  readonly deployment: Deployment
  readonly resolved: readonly ResolvedSlice[]
  readonly records: Records
  /** The task to create together with the revision. */
  readonly task: TaskRecord | undefined
}

const WITHOUT_ISOLATION =
  'An administrator must apply this change. To let the token do it, run all nodes from the Linux package, or accept the risk: set trust_release_tokens = true on each node, and restart it.'

export const CANNOT_BE_APPLIED = 'this blueprint cannot be applied'

/**
 * Validates a blueprint against its author's permissions and the cluster state before its record is
 * written.
 */
export class Preflight {
  readonly #options: PreflightOptions
  readonly #keptJars: KeptJars

  constructor(options: PreflightOptions, kept: KeptJars) {
    this.#options = options
    this.#keptJars = kept
  }

  /** Rejects a blueprint that the author may not apply. Returns the current version otherwise. */
  async admit(
    blueprint: Blueprint,
    author: Author,
  ): Promise<Result<Deployment | undefined, PlatformRefusal>> {
    const { state, statusReports } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const record = read.value.blueprints.get(blueprint.name)?.record
    const violation = releaseTokenViolation(blueprint, author, limitsOf(record, read.value))
    if (violation !== undefined) return err({ kind: 'forbidden', detail: violation })
    // Even with the same jars, `args` and `env` can run other code.
    const risk = author.releases && (await statusReports.whyNoReleaseTokens())
    if (risk) return err({ kind: 'forbidden', detail: risk, next: WITHOUT_ISOLATION })
    return ok(record?.desired)
  }

  /**
   * Checks that a blueprint can run, and retains its jars if so. Otherwise returns all errors,
   * including `fileFaults`. If it can run and this is no dry run, also records the required
   * services that have no record yet, which fixes their versions.
   */
  async check(
    { blueprint, lineOf }: ParsedBlueprint,
    fileFaults: readonly FaultAt[],
    { by, reader }: Author,
    { isDryRun, percent, generation }: CheckOptions,
  ): Promise<Result<Checked, PlatformRefusal>> {
    const { services, statusReports, state, jars, artifacts, clusterSize } = this.#options
    let requiredServices = await services.ensure(blueprint.requires, true)
    if (!requiredServices.ok && !isBlueprintError(requiredServices.error)) return requiredServices
    await statusReports.ask()
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const records = read.value
    const { secrets, clientKeys } = records
    const descriptors = requiredServices.ok ? requiredServices.value : new Map()
    const running = statusReports.instances()
    const resolution = {
      blueprint,
      kept: this.#keptJars,
      jars,
      secrets,
      clientKeys,
      generation,
      running,
      services: descriptors,
      artifacts,
      hosts: statusReports.hosts(),
      javaContext: javaContextOf(blueprint.name, records, statusReports.hosts()),
      reader,
    }
    const results = await Promise.all(blueprint.slices.map((it) => resolveSlice(it, resolution)))
    const resolved = results.flatMap((result) => (result.ok ? result.value : []))
    const current = records.blueprints.get(blueprint.name)?.record
    const slices = resolved.map(({ slice }) => keepRestartedBuild(slice, current?.desired))
    const deployment = { ...blueprint, slices, revision: 0, appliedMs: Date.now(), by }
    const nextRecord = withVersion(current, deployment, percent)
    const slicesToRun = nextRecord.ok
      ? [...nextRecord.value.desired.slices, ...canarySlices(nextRecord.value)]
      : []
    const sizeError = sizeLimitViolation(deployment, slicesToRun)
    const layout = { ...records, hosts: statusReports.hosts(), nodes: statusReports.nodes() }
    const task = planRolloutTask(deployment, layout, this.#options.newRequestId())
    const routers = { descriptors, services: records.services, reports: statusReports.reports }
    const clusterFaults = [
      ...(task.ok ? [] : [task.error]),
      ...results.flatMap((result) => (result.ok ? [] : result.error)),
      ...reservedName(blueprint, records),
      ...unknownSecrets(blueprint, records),
      ...invalidServiceSettings(blueprint, descriptors),
      ...(clusterSize ? unreachableQuorums(blueprint, clusterSize()) : []),
      ...takenRoutes(deployment, records),
      ...(requiredServices.ok ? missingRouter(blueprint, descriptors) : []),
      ...unservedInternalRoutes(blueprint, routers),
      ...(sizeError === undefined ? [] : [{ path: ['slices'], detail: sizeError }]),
      ...placementFaults(blueprint.name, slicesToRun, records, statusReports.hosts()),
    ]
    const faultsWithLines = clusterFaults.map(({ path, ...fault }) => ({
      line: lineOf(path),
      ...fault,
    }))
    const faults = sortByLine([...fileFaults, ...faultsWithLines])
    const hasNewService = [...descriptors.keys()].some((name) => !records.services.has(name))
    if (hasNewService && !isDryRun && faults.length === 0 && nextRecord.ok) {
      requiredServices = await services.ensure(blueprint.requires, false)
    }
    if (faults.length === 0 && requiredServices.ok && nextRecord.ok && task.ok) {
      const { taskId, created } = task.value
      return ok({ deployment: { ...deployment, taskId }, resolved, records, task: created })
    }
    await this.#keptJars.release(slices)
    if (!requiredServices.ok) {
      return faults.length > 0 ? err({ ...requiredServices.error, faults }) : requiredServices
    }
    if (!nextRecord.ok && faults.length === 0) return nextRecord
    const detail =
      fileFaults.length > 0 ? CANNOT_BE_APPLIED : `${blueprint.name} cannot run as configured`
    return err({ kind: 'invalid', detail, faults })
  }
}

/** Reports whether the blueprint caused an error. Such errors are reported with its other errors. */
function isBlueprintError({ kind }: PlatformRefusal): boolean {
  return kind === 'invalid' || kind === 'not-found'
}
