import {
  DEFAULT_DESTINATION,
  type OutsideReleases,
  type PublishedStage,
  type ShownStage,
  type Stage,
  type StageChecks,
  type StageRun,
} from '../../api-types/stages.ts'
import { stageCommand } from '../../api-types/stages-text.ts'
import { sha256Hex } from '../../base/hash.ts'
import { Plan } from '../../base/plan.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { shellWord } from '../../base/shell-word.ts'
import { STAGE_ID_LENGTH } from '../../base/stage-marker.ts'
import { showCount } from '../../base/text.ts'
import type { AdminCall, AdminRefusal, InlineContext, Principal } from '../../slice/index.ts'
import { Completion } from '../lifecycle/publication/completion.ts'
import { mapModules, moduleName } from '../lifecycle/publication/module-plan.ts'
import { Publisher, type PublisherParts } from '../lifecycle/publication/publisher.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { findWritable } from '../policy/access/writable.ts'
import {
  isActiveStage,
  putStage,
  type StageRecord,
  type StoredStage,
  stageName,
  stageRepository,
} from '../repositories/stage-store.ts'
import { firstOf } from '../store/walk.ts'
import { clientActor } from '../write/entry-points.ts'
import { closedModules, describeModules } from './closed-modules.ts'
import { findOutsideReleases } from './outside-releases.ts'
import {
  describeClosedStage,
  findDestination,
  mayManage,
  noSuchStage,
  stageAccessDenied,
} from './stage-access.ts'
import {
  type CheckedStage,
  type CheckParts,
  checkStage,
  EMPTY_STAGE_FAULT,
} from './stage-checks.ts'
import { type ExpiryParts, StageExpiry } from './stage-expiry.ts'
import { fingerprintOf, readModules, streamModules } from './stage-files.ts'
import { contentsOf, summaryViewOf, viewOf } from './stage-views.ts'

export type StagesParts = PublisherParts &
  CheckParts &
  ExpiryParts & {
    readonly context: Pick<InlineContext, 'cluster'>
    /** Schedules a run of `StageExpiry`. */
    readonly onEnded: () => void
  }

type Call = Pick<AdminCall, 'principal' | 'from' | 'progress' | 'audit'>
type Opening = Pick<StageRecord, 'with' | 'failOn'>
type StageResult<T> = Promise<Result<T, AdminRefusal>>

/**
 * Maximum number of unfinished stages. It is far above the number of concurrent builds, and stops a
 * job that opens stages without finishing them.
 */
const UNFINISHED_STAGES_MAX = 1_000

const CONTENDED = err(
  refusal(
    'unavailable',
    'A build is still deploying to this stage. Try again when it has finished.',
  ),
)

/**
 * Maximum attempts to publish. A concurrent upload or publication causes a retry, which repeats all
 * checks.
 */
const ATTEMPTS_MAX = 8

/** Opens, shows, publishes and drops stages. */
export class Stages {
  readonly #parts: StagesParts
  readonly #expiry: StageExpiry

  constructor(parts: StagesParts) {
    this.#parts = parts
    this.#expiry = new StageExpiry(parts)
  }

  async open(repository: string, opening: Opening, call: Call): StageResult<Stage> {
    const destination = this.#findStageable(repository, call.principal)
    if (!destination.ok) return destination
    return this.#add({ repository: destination.value }, opening, call)
  }

  /**
   * Opens a stage for a build that marks its uploads (`aether stage run`). Without `repository`,
   * the first upload chooses the destination.
   */
  async openRun(
    repository: string | undefined,
    opening: Opening,
    call: Call,
  ): StageResult<StageRun> {
    const { repositories } = this.#parts
    const destinations = repositories
      .names()
      .filter((name) => this.#findStageable(name, call.principal).ok)
    const isUnbound = repository === undefined
    const found = this.#findStageable(repository ?? DEFAULT_DESTINATION, call.principal)
    const canChooseLater = isUnbound && destinations.length > 0
    if (!found.ok && !canChooseLater) return found
    const name = found.ok ? found.value : DEFAULT_DESTINATION
    const added = await this.#add({ repository: name, isRun: true, isUnbound }, opening, call)
    return added.ok ? ok({ ...added.value, destinations }) : added
  }

  async outsideReleases(id: string, principal: Principal): StageResult<OutsideReleases> {
    const found = await this.#find(id, principal)
    if (!found.ok) return found
    return findOutsideReleases(this.#parts.audit, found.value.stage, principal)
  }

  /** Returns the name of the hosted repository, if the principal may stage a release for it. */
  #findStageable(repository: string, principal: Principal): Result<string, Refusal> {
    const destination = findWritable(this.#parts.repositories, principal, repository, 'deploy')
    if (!destination.ok) return destination
    const readOnly = this.#parts.repositories.checkChangeable(destination.value)
    if (readOnly !== undefined) return err(readOnly)
    const { name, versions } = destination.value
    if (versions !== 'snapshot') return ok(name)
    return err(
      refusal('policy', `'${name}' accepts only SNAPSHOTs, but a stage accepts only releases.`),
    )
  }

  async #add(
    destination: Pick<StageRecord, 'repository' | 'isRun' | 'isUnbound'>,
    opening: Opening,
    call: Call,
  ): StageResult<Stage> {
    const { store, stageStore } = this.#parts
    const all = await stageStore.all()
    if (!all.ok) return all
    if (all.value.filter(isActiveStage).length >= UNFINISHED_STAGES_MAX) {
      const next = 'Drop any abandoned stages. To list them: aether stage list'
      return err({
        kind: 'policy',
        detail: `${UNFINISHED_STAGES_MAX} stages are open already.`,
        next,
      })
    }
    const restoreState = await new Completion(this.#parts).restoreState()
    if (!restoreState.ok) return restoreState
    const stage: StageRecord = {
      id: sha256Hex(store.newRequestId()).slice(0, STAGE_ID_LENGTH),
      ...destination,
      state: 'open',
      openedBy: call.principal.name,
      // Grants refer to a token as `token:ci`, but its principal is named `ci`.
      with: [...new Set(opening.with.map((each) => each.replace(/^token:/, '')))],
      failOn: opening.failOn,
      openedMs: store.nowMs(),
      restoreState: restoreState.value,
    }
    const added = await stageStore.add(stage)
    if (!added.ok) return added
    const detail = `for ${stage.isUnbound ? 'the repository that the build deploys to' : stage.repository}`
    await call.audit(stageName(stage.id), { detail })
    return ok(viewOf(stage))
  }

  async list(
    principal: Principal,
    isWanted: (stage: StageRecord) => boolean,
  ): StageResult<Stage[]> {
    const all = await this.#parts.stageStore.all()
    if (!all.ok) return all
    const manageable = all.value.filter((stage) => mayManage(principal, stage))
    const current = await this.#refresh(manageable)
    if (!current.ok) return current
    const wanted = current.value.filter(isWanted).sort((a, b) => b.openedMs - a.openedMs)
    const views = await mapModules(wanted, async (stage) => {
      if (stage.state !== 'open') return ok(viewOf(stage))
      const first = await firstOf(streamModules(this.#parts, stageName(stage.id)))
      if (!first.ok) return first
      return ok(viewOf(stage, first.value && moduleName(first.value)))
    })
    return views.ok ? ok([...views.value]) : views
  }

  async show(id: string, checks: StageChecks, call: Call): StageResult<ShownStage> {
    const found = await this.#find(id, call.principal)
    if (!found.ok) return found
    const { stage } = found.value
    if (stage.state !== 'open') {
      const modules = isActiveStage(stage) ? ok(undefined) : await closedModules(this.#parts, stage)
      return modules.ok ? ok({ ...summaryViewOf(stage, modules.value), faults: [] }) : modules
    }
    // Skip the checks, because the caller may have no permission for the default destination.
    if (stage.isUnbound) {
      const plan = this.#planOf(stage, []).id
      return ok({ ...summaryViewOf(stage), faults: [EMPTY_STAGE_FAULT], plan })
    }
    const checked = await this.#check(stage, checks, call)
    if (!checked.ok) return checked
    const { faults, plan } = checked.value
    return ok({ ...contentsOf(stage, checked.value), faults, plan: plan.id })
  }

  publish(id: string, checks: StageChecks, call: Call, plan?: string): StageResult<PublishedStage> {
    const attempt = async () => {
      const found = await this.#findSettled(id, call.principal)
      if (!found.ok) return found
      const { stage } = found.value
      if (stage.state === 'published') return ok(summaryViewOf(stage))
      if (stage.state !== 'open')
        return err(refusal('policy', `The ${describeClosedStage(stage)}.`))
      return this.#publish(found.value, checks, call, plan)
    }
    return retryOnConflict(CONTENDED, attempt, ATTEMPTS_MAX)
  }

  drop(id: string, call: Call, plan?: string): StageResult<Stage> {
    const { stageStore, store, onEnded } = this.#parts
    return retryOnConflict(CONTENDED, async () => {
      const found = await this.#findSettled(id, call.principal)
      if (!found.ok) return found
      const wasOpen = found.value.stage.state === 'open'
      if (wasOpen && plan !== undefined) {
        const sources = await readModules(this.#parts, stageName(id))
        if (!sources.ok) return sources
        const confirmed = this.#planOf(found.value.stage, sources.value).confirm(plan)
        if (!confirmed.ok) return confirmed
      }
      const outcome = `${call.principal.name} has dropped it`
      const dropped = await stageStore.update(id, ({ state }) =>
        state === 'open' ? { state: 'dropped', endedMs: store.nowMs(), outcome } : undefined,
      )
      if (!dropped.ok) return dropped
      if (dropped.value === undefined) return noSuchStage(id)
      const stage = dropped.value
      if (stage.state === 'publishing') return 'conflict'
      if (stage.state === 'published') return err(cannotDrop(stage))
      if (wasOpen) {
        await call.audit(stageName(id), { detail: await describeModules(this.#parts, stage) })
      }
      // Delete the files before responding, because the next build may need the quota immediately.
      const emptied = await this.#expiry.empty(stage)
      onEnded()
      return emptied.ok ? ok(viewOf(stage)) : emptied
    })
  }

  async #publish({ stage, version }: StoredStage, checks: StageChecks, call: Call, plan?: string) {
    const { store, stageStore, onEnded } = this.#parts
    const checked = await this.#check(stage, checks, call)
    if (!checked.ok) return checked
    const { modules, faults, sources, actor } = checked.value
    if (faults.length > 0) {
      // A gate without advisories cannot be passed, so it is not kept.
      const failOn = this.#parts.advisories.records.set && checks.failOn
      const reread = await stageStore.update(stage.id, ({ state }) =>
        failOn && state === 'open' ? { failOn } : undefined,
      )
      if (!reread.ok) return reread
      // The errors may mean that another request has published this stage in the meantime.
      if (reread.value?.state !== 'open') return 'conflict'
      return err(faultsProblem(stage, faults, checks))
    }
    const confirmed = checked.value.plan.confirm(plan)
    if (!confirmed.ok) return confirmed
    const contents = contentsOf(stage, checked.value)
    const { files, bytes, artifact = '' } = contents
    const published = await new Publisher(this.#parts).publish({
      repository: stage.repository,
      source: stageName(stage.id),
      stage: stage.id,
      actor,
      modules,
      alongside: (id) => [
        putStage(
          { ...stage, state: 'publishing', publication: { id, files, bytes, artifact } },
          version,
        ),
      ],
      // Uploads that finish from here on are rejected. Every earlier upload must be in the plan.
      confirm: async () => {
        const reread = await readModules(this.#parts, stageName(stage.id))
        if (!reread.ok) return reread
        return ok(fingerprintOf(store, reread.value) === fingerprintOf(store, sources))
      },
      onProgress: call.progress,
    })
    if (!published.ok) return published
    if (published.value === 'conflict') return 'conflict'
    onEnded()
    const detail = `${showCount(modules.length, 'module')} in ${stage.repository}`
    await call.audit(stageName(stage.id), { detail })
    return ok({
      ...contents,
      state: 'published' as const,
      outcome: `${actor.name} has published it`,
    })
  }

  async #check(stage: StageRecord, checks: StageChecks, { principal, from, progress }: Call) {
    const to = findDestination(this.#parts.repositories, principal, stage)
    if (!to.ok) return to
    const sources = await readModules(this.#parts, stageName(stage.id))
    if (!sources.ok) return sources
    const actor = clientActor('publication', principal, from)
    const checked = await checkStage(this.#parts, {
      ...checks,
      failOn: checks.failOn ?? stage.failOn,
      from: stageRepository(stage.id, to.value),
      to: to.value,
      actor,
      principal,
      modules: sources.value,
      onProgress: progress,
    })
    if (!checked.ok) return checked
    const plan = this.#planOf(stage, sources.value)
    return ok({ ...checked.value, sources: sources.value, actor, plan })
  }

  #planOf({ repository }: StageRecord, modules: Parameters<typeof fingerprintOf>[1]): Plan {
    return Plan.of(repository, fingerprintOf(this.#parts.store, modules))
  }

  async #find(id: string, principal: Principal): Promise<Result<StoredStage, Refusal>> {
    const found = await this.#parts.stageStore.read(id)
    if (!found.ok) return found
    if (found.value === undefined) return noSuchStage(id)
    const { stage, version } = found.value
    if (!mayManage(principal, stage)) return err(stageAccessDenied(principal, stage))
    const current = await this.#refresh([stage])
    return current.ok ? ok({ stage: current.value[0] ?? stage, version }) : current
  }

  /** Drops outdated stages, and schedules the deletion of files that finished stages still hold. */
  async #refresh(stages: readonly StageRecord[]) {
    const current = await this.#expiry.dropOutdated(stages)
    if (!current.ok) return current
    const hasLeftovers = current.value.some((stage) => !isActiveStage(stage) && !stage.isEmptied)
    if (hasLeftovers) this.#parts.onEnded()
    return current
  }

  /** Finds the stage like `#find`, but first waits for its latest publication to finish. */
  async #findSettled(id: string, principal: Principal): Promise<Result<StoredStage, Refusal>> {
    const publisher = new Publisher(this.#parts)
    let awaitedId: string | undefined
    for (;;) {
      const found = await this.#find(id, principal)
      if (!found.ok) return found
      const latestId = found.value.stage.publication?.id
      if (latestId === undefined || latestId === awaitedId) return found
      awaitedId = latestId
      const ended = await publisher.waitFor(latestId)
      if (!ended.ok) return ended
    }
  }
}

function faultsProblem({ id }: StageRecord, faults: CheckedStage['faults'], checks: StageChecks) {
  const isOnlySnapshots = faults.every(({ kind }) => kind === 'snapshot')
  return {
    status: 409,
    title: 'Stage has errors',
    kind: 'stage-faults',
    detail: `Nothing was published, since stage ${id} has ${showCount(faults.length, 'error')}:`,
    faults,
    next: isOnlySnapshots
      ? `To publish it anyway: ${stageCommand('publish', id, { ...checks, allowSnapshots: true })}`
      : 'The stage is still open. Fix these errors and publish it again, or drop it: ' +
        `aether stage drop ${shellWord(id)}`,
  }
}

function cannotDrop({ id, repository, publication }: StageRecord): AdminRefusal {
  return {
    kind: 'policy',
    detail: `Stage ${id} is published.`,
    next: `An administrator can delete the release: aether delete ${shellWord(publication?.artifact ?? '')} --modules --repository ${shellWord(repository)}`,
  }
}
