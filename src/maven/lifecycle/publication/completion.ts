import { err, ok, type Result } from '../../../base/result.ts'
import type { Hosting } from '../../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { StageRecord, StageStore } from '../../repositories/stage-store.ts'
import { isRestoreRunning } from '../../store/restore-state.ts'
import type { Journal, Module, Publication } from '../../write/journal.ts'
import type { Outbox } from '../../write/outbox.ts'
import { mapModules } from './module-plan.ts'
import { ModuleSteps, type ModuleStepsParts } from './module-steps.ts'
import { ABANDONED_AFTER_MS, type OnProgress, Progress } from './progress.ts'

export type CompletionParts = ModuleStepsParts & {
  readonly journal: Journal
  readonly stageStore: StageStore
  readonly outbox: Outbox
  readonly hosting: Hosting
}

type Done = Promise<Result<unknown, Refusal>>

const RESTORING = refusal('unavailable', 'A backup is being restored. Try again after the restore.')

/**
 * Completes a publication after it was committed or aborted. Every write is conditional, so several
 * nodes may do this concurrently.
 */
export class Completion {
  readonly #parts: CompletionParts

  constructor(parts: CompletionParts) {
    this.#parts = parts
  }

  /** Completes the publication. Resolves with false if it is still being prepared. */
  async complete(id: string, onProgress?: OnProgress): Promise<Result<boolean, Refusal>> {
    const { journal, outbox } = this.#parts
    const current = await this.#readCurrent(id)
    if (!current.ok) return current
    const publication = current.value
    if (publication === undefined || publication.isFinished) return ok(true)
    if (publication.state === 'preparing') return ok(false)
    const modules = await journal.modules(id)
    if (!modules.ok) return modules
    const progress = new Progress(this.#parts, publication, onProgress)
    const done = await this.#applyState(publication, modules.value, progress)
    if (!done.ok) return done
    const stageUpdated = await this.#updateStage(publication)
    if (!stageUpdated.ok) return stageUpdated
    const finished = await journal.update(id, () => ({ isFinished: true }))
    if (!finished.ok) return finished
    await Promise.all([outbox.confirm(), this.#removeRecord(id)])
    return ok(true)
  }

  /**
   * Completes or aborts the publications of crashed nodes and of a restored backup, and removes the
   * leftover records of finished publications.
   */
  async recover(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { journal, store } = this.#parts
    const all = await journal.all()
    if (!all.ok || all.value.length === 0) return all
    const restoreState = await this.restoreState()
    if (!restoreState.ok) {
      // A running restore is not a failure: a later run recovers the publications.
      return restoreState.error === RESTORING ? ok(undefined) : restoreState
    }
    let failure: Refusal | undefined
    for (const { id, isFinished, renewedMs, restoreState: recordedRestoreState } of all.value) {
      if (signal.aborted) break
      const isRestored = recordedRestoreState !== restoreState.value
      const isAbandoned = Math.abs(store.nowMs() - renewedMs) >= ABANDONED_AFTER_MS
      if (isFinished && !isRestored) {
        await this.#removeRecord(id)
      } else if (isRestored || isAbandoned) {
        const aborted = await journal.abort(id)
        const completed = aborted.ok ? await this.complete(id) : aborted
        if (!completed.ok) failure ??= completed.error
      }
    }
    return failure === undefined ? ok(undefined) : err(failure)
  }

  /**
   * Returns a value that changes with each restore of a backup, or fails while a restore is
   * running. A publication that has recorded a different value was restored from a backup.
   */
  async restoreState(): Promise<Result<string | undefined, Refusal>> {
    const state = await this.#parts.hosting.restoreState()
    if (!state.ok) return err(storeRefusal(state.error))
    return isRestoreRunning(state.value) ? err(RESTORING) : state
  }

  /**
   * Reads a publication, and reopens it if it was restored from a backup. A backup reads partitions
   * at different times, and the journal last. A restored publication is therefore rolled forward
   * only if it was committed and the backup has all its files, prepared or visible. Otherwise it is
   * rolled back.
   */
  async #readCurrent(id: string): Promise<Result<Publication | undefined, Refusal>> {
    const { journal } = this.#parts
    const [found, restore] = await Promise.all([journal.read(id), this.restoreState()])
    if (!restore.ok) return restore
    const restoreState = restore.value
    if (!found.ok || found.value === undefined) return found
    if (found.value.restoreState === restoreState) return found
    const state = await this.#stateAfterRestore(found.value)
    if (!state.ok) return state
    return journal.update(id, (latest) =>
      latest.restoreState === restoreState
        ? undefined
        : { state: state.value, restoreState, isFinished: false },
    )
  }

  async #stateAfterRestore(publication: Publication) {
    const { id, state } = publication
    if (state === 'preparing') return ok('aborted' as const)
    if (state !== 'decided') return ok(state)
    const modules = await this.#parts.journal.modules(id)
    if (!modules.ok) return modules
    const steps = new ModuleSteps(this.#parts, publication)
    const completeness = await mapModules(modules.value, (module) => steps.hasAllFiles(module))
    if (!completeness.ok) return completeness
    const isComplete = completeness.value.length > 0 && completeness.value.every(Boolean)
    return ok(isComplete ? state : ('undone' as const))
  }

  /**
   * Applies the publication's state to its modules. A committed publication first serves all files,
   * dependencies first, and then updates the version lists in the same order.
   */
  async #applyState(
    publication: Publication,
    modules: readonly Module[],
    progress: Progress,
  ): Done {
    const steps = new ModuleSteps(this.#parts, publication)
    const ascending = modules.toSorted((a, b) => a.level - b.level)
    const levels = [...Map.groupBy(ascending, ({ level }) => level).values()]
    const runByLevel = async (
      message: string,
      order: typeof levels,
      step: (module: Module) => Done,
    ) => {
      progress.begin(message, modules.length)
      for (const level of order) {
        const done = await mapModules(level, async (module) => {
          const stepped = await step(module)
          progress.advance()
          return stepped.ok ? progress.renew() : stepped
        })
        if (!done.ok) return done
      }
      return ok(undefined)
    }
    if (publication.state === 'undone')
      return runByLevel('removing the files', levels.toReversed(), (module) => steps.undo(module))
    if (publication.state === 'aborted')
      return runByLevel('cancelling the version reservations', [ascending], (module) =>
        steps.release(module),
      )
    const served = await runByLevel('publishing the files', levels, (module) => steps.serve(module))
    if (!served.ok) return served
    return runByLevel('updating the version lists', levels, (module) => steps.list(module))
  }

  async #updateStage({ id, stage, state, actor }: Publication): Done {
    const { stageStore, store } = this.#parts
    if (stage === undefined) return ok(undefined)
    return stageStore.update(stage, (latest): Partial<StageRecord> | undefined => {
      if (latest.publication?.id !== id) return undefined
      const endedMs = store.nowMs()
      if (state === 'undone') {
        const outcome =
          'the restored backup was taken while the release was being published and contains only part of the release'
        return { state: 'dropped', endedMs, outcome }
      }
      if (latest.state !== 'publishing') return undefined
      if (state === 'aborted') return { state: 'open' }
      return { state: 'published', endedMs, outcome: `${actor.name} has published it` }
    })
  }

  /**
   * Removes the journal record, unless a backup is running. That backup may contain part of the
   * publication, and then needs the record too.
   */
  async #removeRecord(id: string): Promise<void> {
    const { hosting, journal } = this.#parts
    if (!(await hosting.isBackupRunning())) await journal.remove(id)
  }
}
