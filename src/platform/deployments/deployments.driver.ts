import type { rollBackBlueprint } from '../../api-types/blueprints.ts'
import type { Infer } from '../../api-types/endpoint.ts'
import type { Preview } from '../../base/confirm-plan.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Report } from '../../cluster/index.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { examineBlueprint } from '../blueprint/index.ts'
import type { SliceMaps } from '../calls/slice-maps.driver.ts'
import type { DataDirectories } from '../data/data-directories.driver.ts'
import { directoryNotes } from '../data/directory-list.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import { generationOf, putGeneration, wasDeleted } from '../state/generations.ts'
import type { BlueprintRecord, DeployedSlice, Deployment } from '../state/records.ts'
import type { TaskRecord } from '../state/task-record.ts'
import { auditEventOf, putTask } from '../tasks/new-task.ts'
import { BlueprintStore, type BlueprintStoreOptions } from './blueprint-store.driver.ts'
import { canaryNotes, withoutCanary } from './canary.ts'
import { auditDetail } from './changes.ts'
import { type Author, capacityProblem } from './checks.ts'
import { deploymentOf, type PastVersion } from './history.driver.ts'
import { entryWithAlias, expiredVersions, missingHistoryEntry } from './history-rules.ts'
import { javaContextOf, withAvailableJava } from './java-versions.ts'
import { KeptJars } from './kept-jars.driver.ts'
import { keepScale } from './kept-scale.ts'
import {
  checkInheritance,
  type Deletion,
  dataChange,
  type Inheritance,
  leftoverData,
} from './leftovers.ts'
import { type DeploymentPlan, planDeployment } from './plan.driver.ts'
import { CANNOT_BE_APPLIED, Preflight, type PreflightOptions } from './preflight.driver.ts'
import { releaseTokenViolation } from './release-token.ts'
import { blockedRollback, rollbackTarget } from './rollback-target.ts'
import { withCurrentSecrets } from './secret-versions.ts'
import { isAddedTo, planOf, type Submission, withPromotion, withSubmission } from './submission.ts'

export type DeploymentsOptions = PreflightOptions &
  BlueprintStoreOptions & {
    readonly blobs: BlobStore
    readonly directories: DataDirectories
    readonly maps: SliceMaps
    readonly audit: AuditRecorder
    /**
     * Schedules the deletion of a blueprint's maps and files, for when its instances have stopped.
     */
    readonly deleteData: (blueprint: string) => void
    /** Reports whether all nodes derive a blueprint's credentials from its generation. */
    readonly supportsGenerations: () => Promise<boolean>
    readonly report: Report
  }

type ApplyOptions = {
  readonly isDryRun?: boolean
  readonly percent?: number | undefined
  readonly plan?: string | undefined
} & Inheritance

type Committed = { version: Deployment; before: Deployment | undefined; isAdded: boolean }

type RollbackOptions = Infer<typeof rollBackBlueprint.body>

export type Applied = Deployment &
  Preview &
  DeploymentPlan & {
    /** Set if the apply has added no revision, because it equals the current one. */
    readonly isUnchanged?: true | undefined
    /** The id of the task that the apply has created. */
    readonly startedTask?: string | undefined
  }

export type RolledBack = Deployment &
  Preview & {
    readonly stopsCanary?: true
    /** The history's number of the version that the rollback returns to. */
    readonly targetRevision: number
    readonly notes?: readonly string[]
  }

/**
 * Applies, rolls back and deletes blueprints. A blueprint is checked before its record is written,
 * and its errors are reported together. The reconciler carries out the resulting changes.
 */
export class Deployments {
  readonly #options: DeploymentsOptions
  readonly #keptJars: KeptJars
  readonly #store: BlueprintStore
  readonly #preflight: Preflight

  constructor(options: DeploymentsOptions) {
    this.#options = options
    this.#keptJars = new KeptJars(options.blobs, options.artifacts)
    this.#preflight = new Preflight(options, this.#keptJars)
    this.#store = new BlueprintStore(options)
  }

  /**
   * Applies the blueprint in `file`, or only validates it in a dry run. Resolves when the change is
   * committed. With `percent`, the version becomes a canary that gets this share of requests.
   */
  async apply(
    file: Uint8Array,
    author: Author,
    { isDryRun = false, percent, plan: confirmed, ...inheritance }: ApplyOptions = {},
  ): Promise<Result<Applied, PlatformRefusal>> {
    const { jars, blobs, artifacts, state, maps } = this.#options
    const { written: parsed, faults } = examineBlueprint(file)
    const invalid = err<PlatformRefusal>({ kind: 'invalid', detail: CANNOT_BE_APPLIED, faults })
    if (parsed === undefined) return invalid
    const { text, blueprint } = parsed
    const admitted = await this.#preflight.admit(blueprint, author)
    if (!admitted.ok) return faults.length > 0 ? invalid : admitted
    const isNew = admitted.value === undefined && faults.length === 0
    const inherited = isNew
      ? await checkInheritance(blueprint.name, state.records, maps, inheritance)
      : ok([])
    if (!inherited.ok) return inherited
    const isReuse = isNew && !inheritance.inherits && wasDeleted(blueprint.name, state.records)
    const startsGeneration = isReuse && (await this.#options.supportsGenerations())
    const generation = generationOf(blueprint.name, state.records) + (startsGeneration ? 1 : 0)
    const checkOptions = { isDryRun, percent, generation }
    const checked = await this.#preflight.check(parsed, faults, author, checkOptions)
    if (!checked.ok) return checked
    const { deployment, resolved, records, task } = checked.value
    const { slices } = deployment
    const release = () => this.#keptJars.release(slices)
    const planned = await planDeployment(admitted.value, deployment, {
      records,
      resolved,
      task,
      jars,
      blobs,
      artifacts,
      hosts: this.#options.statusReports.hosts(),
      reader: author.reader,
    })
    const plan = { ...planned, notes: [...inherited.value, ...planned.notes] }
    const submission = { action: 'apply', deployment, text, author, percent } as const
    if (isDryRun) {
      await release()
      const canary = records.blueprints.get(blueprint.name)?.record.canary
      const { id } = planOf({ desired: admitted.value, canary }, submission)
      return ok({ ...deployment, ...plan, plan: id })
    }
    const written = await this.#commit({ ...submission, plan: confirmed }, task, generation)
    if (!written.ok) {
      // Keep the jar references if the record may have been written.
      if (written.error.kind !== 'outcome-unknown') await release()
      return written
    }
    const { version, isAdded, before } = written.value
    const action = percent === undefined ? 'apply' : `apply as a canary with ${percent}%`
    await this.#audit(action, version, author, auditDetail(before, version))
    if (!isAdded) {
      await release()
      return ok({ ...version, ...plan, isUnchanged: percent === undefined || undefined })
    }
    if (task) await this.#options.audit.record(auditEventOf('run-task', task, author))
    return ok({ ...version, ...plan, startedTask: task?.id })
  }

  /** Returns the plan of promoting or deleting the blueprint. */
  currentPlan(name: string): string {
    return planOf(this.#options.state.records.blueprints.get(name)?.record).id
  }

  /** Makes the canary the desired version. */
  async promote(
    name: string,
    author: Author,
    plan?: string,
  ): Promise<Result<Deployment, PlatformRefusal>> {
    const promoted = await this.#store.change(name, (found, records) => {
      if (found === undefined) return err(this.unknown(name))
      const confirmed = planOf(found).confirm(plan)
      return confirmed.ok ? withPromotion(found, author, records) : confirmed
    })
    if (!promoted.ok) return promoted
    const { desired } = promoted.value.after as BlueprintRecord
    await this.#audit(
      'promote',
      desired,
      author,
      auditDetail(promoted.value.before?.desired, desired),
    )
    return ok(desired)
  }

  /**
   * Cancels the canary if there is one and no `revision` is given. Otherwise reapplies `revision`,
   * or the `defaultRollbackTarget`.
   */
  async rollback(
    name: string,
    options: RollbackOptions,
    author: Author,
  ): Promise<Result<RolledBack, PlatformRefusal>> {
    const { revision, allowBlocked } = options
    const { history, state } = this.#options
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const current = read.value.blueprints.get(name)?.record
    if (current === undefined) return err(this.unknown(name))
    if (current.canary !== undefined && revision === undefined) {
      if (!options.dryRun) return this.#cancelCanary(name, author, options.plan)
      return ok({ ...afterCanary(current.desired), plan: planOf(current).id })
    }
    const versionHistory = await history.versions(name)
    if (!versionHistory.ok) return err(unavailable(versionHistory.error.reason))
    const target = rollbackTarget(current, revision, {
      history: versionHistory.value,
      records: read.value,
      reports: this.#options.statusReports.reports,
    })
    if (!target.ok) return target
    const blocks = await this.#keptJars.blockReasons(target.value.slices)
    if (blocks.length > 0 && !allowBlocked) return err(blockedRollback(target.value, blocks))
    return this.#reapply(target.value, current, blocks, author, options)
  }

  /**
   * Applies a past revision with the scaled instance counts, and with the current secrets, since an
   * old value may have been revoked.
   */
  async #reapply(
    past: PastVersion,
    current: BlueprintRecord,
    blocks: readonly string[],
    author: Author,
    { dryRun, plan }: RollbackOptions,
  ): Promise<Result<RolledBack, PlatformRefusal>> {
    const { state, statusReports } = this.#options
    await statusReports.ask()
    const { records } = state
    const hosts = statusReports.hosts()
    const javaContext = javaContextOf(past.name, records, hosts)
    const scaled = keepScale(past, current.desired, (slices) =>
      capacityProblem({ name: past.name, slices }, slices, records, hosts),
    )
    const deployment = { ...deploymentOf(past), slices: scaled.slices }
    const notes = new Set([
      ...canaryNotes(current, past),
      ...scaled.notes,
      ...directoryNotes(deployment, records),
      ...blocks,
    ])
    const slices: DeployedSlice[] = []
    const release = () => this.#keptJars.release(slices)
    for (const slice of deployment.slices) {
      const jars = await this.#keptJars.keepAgain(slice)
      if (!jars.ok) {
        await release()
        return err(unavailable(jars.error))
      }
      const renewed = withCurrentSecrets(slice, past.appliedMs, records.secrets)
      const runnable = withAvailableJava(renewed.slice, javaContext)
      slices.push({ ...runnable, ...jars.value })
      if (slice.javaVersion !== undefined && slice.javaVersion !== runnable.javaVersion) {
        notes.add(
          `${slice.name} ran on Java ${slice.javaVersion}, which is missing, so the rollback uses Java ${runnable.javaVersion}`,
        )
      }
      for (const secret of renewed.changed) {
        notes.add(
          `the secret "${secret}" has changed since revision ${past.revision}, and the rollback uses its current value`,
        )
      }
    }
    const reapplied = { ...deployment, slices, appliedMs: Date.now(), by: author.by }
    const { text } = past
    const submission = { action: 'rollback', deployment: reapplied, text, author, plan } as const
    const outcome = { targetRevision: past.revision, notes: [...notes] }
    if (dryRun) {
      await release()
      return ok({ ...reapplied, ...outcome, plan: planOf(current, submission).id })
    }
    const written = await this.#commit(submission)
    if (!written.ok) {
      if (written.error.kind !== 'outcome-unknown') await release()
      return written
    }
    const { version, before } = written.value
    const detail = auditDetail(before, version, `to revision ${past.revision}`)
    await this.#audit('rollback', version, author, detail)
    return ok({ ...version, ...outcome })
  }

  /**
   * Stops all instances of a blueprint and deletes it. Deletes its data only with `withData`. That
   * also works if the blueprint was deleted earlier, in which case the result has revision 0.
   */
  async delete(
    name: string,
    author: Author,
    deletion: Deletion & Preview,
  ): Promise<Result<Deployment, PlatformRefusal>> {
    const { history, state, maps, services, directories, deleteData, report } = this.#options
    const { withData } = deletion
    const deletesOnlyData = withData && !state.records.blueprints.has(name)
    const data = deletesOnlyData ? await leftoverData(name, state.records, maps) : ok([])
    if (!data.ok) return data
    // Read the history before the deletion, so that the versions of a blueprint that is applied
    // again immediately afterwards are not removed.
    const versionHistory = await history.versions(name)
    const remove = (found: BlueprintRecord | undefined): Result<undefined, PlatformRefusal> => {
      const confirmed = planOf(found).confirm(deletion.plan)
      if (!confirmed.ok) return confirmed
      if (found === undefined) {
        const retained = state.records.retained.get(name)?.record
        const mayHaveData = (retained && !retained.isDataDeleted) || data.value.length > 0
        return withData && mayHaveData ? ok(undefined) : err(this.unknown(name))
      }
      const stateful = found.desired.slices.find(({ hasData }) => hasData)
      if (stateful === undefined || withData) return ok(undefined)
      const detail = `${stateful.name} has data directories, so ${name} cannot be deleted without its data`
      const next =
        'To delete the directories too, add --data. To keep the directories on disk, remove every slice that has data = true from the blueprint file. Apply that file, then delete the blueprint.'
      return err({ kind: 'conflict', detail, next })
    }
    const pastVersions = versionHistory.ok ? versionHistory.value : []
    const written = await this.#store.change(name, remove, (records) =>
      dataChange(name, records, services.cleanupFor(name, pastVersions), directories, deletion),
    )
    if (!written.ok) return written
    const { before } = written.value
    const desired = before?.desired ?? { ...NO_REVISION, name }
    await this.#audit(
      'delete',
      desired,
      author,
      before ? auditDetail(undefined, desired) : 'its data',
    )
    // A blueprint that overloads the nodes must be deletable even if they cannot list its versions.
    if (versionHistory.ok) {
      this.#inBackground(this.#removeVersions(versionHistory.value))
    } else {
      const { reason } = versionHistory.error
      report('warn', HISTORY_CLEANUP_FAILED, { blueprint: name, reason })
    }
    if (withData) deleteData(name)
    return ok(desired)
  }

  /** Returns the not-found error for an unknown blueprint name. */
  unknown(name: string): PlatformRefusal {
    const names = [...this.#options.state.records.blueprints.keys()]
    const hint = names.length === 0 ? 'none exist yet' : `available: ${names.join(', ')}`
    return { kind: 'not-found', detail: `there is no blueprint "${name}"; ${hint}` }
  }

  async #cancelCanary(
    name: string,
    author: Author,
    plan: string | undefined,
  ): Promise<Result<RolledBack, PlatformRefusal>> {
    const canceled = await this.#store.change(name, (found) => {
      if (found === undefined) return err(this.unknown(name))
      const confirmed = planOf(found).confirm(plan)
      if (!confirmed.ok) return confirmed
      const violation = releaseTokenViolation(found.desired, author, found.desired, 'rollback')
      return violation === undefined
        ? ok(withoutCanary(found))
        : err({ kind: 'forbidden', detail: violation })
    })
    if (!canceled.ok) return canceled
    const { desired, canary } = canceled.value.before as BlueprintRecord
    if (canary)
      await this.#options.history.amend(name, canary.version.revision, { isStoppedCanary: true })
    await this.#audit('rollback', desired, author, 'of the canary')
    return ok(afterCanary(desired))
  }

  /**
   * Writes the desired version or the canary as the next revision, and adds it to the history with
   * its source text. An unchanged apply, or a change of only the canary's share, adds no revision.
   */
  async #commit(
    submission: Submission,
    task?: TaskRecord,
    generation = 0,
  ): Promise<Result<Committed, PlatformRefusal>> {
    const { history, state, report } = this.#options
    const { name, appliedMs } = submission.deployment
    const past = await history.versions(name)
    if (!past.ok) return err(unavailable(past.error.reason))
    const written = await this.#store.change(
      name,
      (found, records) => withSubmission(found, submission, { history: past.value, records }),
      (records, after) => {
        const operations = task && isAddedTo(after, submission) ? [putTask(task)] : []
        if (!records.blueprints.has(name) && generation > generationOf(name, records)) {
          operations.push(putGeneration(name, generation, appliedMs))
        }
        return { operations, preconditions: [] }
      },
    )
    if (!written.ok) return written
    const after = written.value.after as BlueprintRecord
    const version = after.canary?.version ?? after.desired
    const added = missingHistoryEntry(past.value, after, submission.text)
    const endedCanary = written.value.before?.canary?.version.revision
    const entry = added ? { ...added, endedCanary } : entryWithAlias(past.value, version)
    if (entry !== undefined && !(await history.keep(entry))) {
      report('warn', HISTORY_WRITE_FAILED, { blueprint: name })
    }
    if (added !== undefined) {
      const expired = expiredVersions([...past.value, added], after, state.records.tasks)
      this.#inBackground(this.#removeVersions(expired))
    }
    return ok({
      version,
      before: written.value.before?.desired,
      isAdded: isAddedTo(after, submission),
    })
  }

  /** Logs the failure of a history cleanup that nothing awaits. */
  #inBackground(work: Promise<void>): void {
    work.catch((cause: Error) => {
      this.#options.report('warn', HISTORY_CLEANUP_FAILED, { reason: cause.message })
    })
  }

  /** Removes versions from the history and releases their jars. */
  async #removeVersions(versions: readonly PastVersion[]): Promise<void> {
    for (const { name, revision, slices } of versions) {
      // If the removal fails, the version remains a rollback target and still needs its jars.
      const isRemoved = await this.#options.history.forget(name, revision)
      if (isRemoved) await this.#keptJars.release(slices)
    }
  }

  async #audit(action: string, { name }: Deployment, { by, from }: Author, detail: string) {
    await this.#options.audit.record({ by, from, action, subject: `blueprint ${name}`, detail })
  }
}

function afterCanary(desired: Deployment): RolledBack {
  const targetRevision = desired.historyRevision ?? desired.revision
  return { ...desired, targetRevision, stopsCanary: true }
}

const NO_REVISION = { revision: 0, appliedMs: 0, by: '', slices: [], requires: [], routes: [] }

const HISTORY_WRITE_FAILED =
  'a blueprint revision is missing from the history, so it is not available for rollback'
const HISTORY_CLEANUP_FAILED = 'old versions of a blueprint could not be removed'
