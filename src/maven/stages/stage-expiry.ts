import { DAY_MS } from '../../base/duration.ts'
import { ok, type Result } from '../../base/result.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { Completion, type CompletionParts } from '../lifecycle/publication/completion.ts'
import type { Refusal } from '../model/refusal.ts'
import {
  isActiveStage,
  type StageRecord,
  stageName,
  stageRepository,
} from '../repositories/stage-store.ts'
import { SERVER } from '../write/entry-points.ts'
import { closedModules, describeModules } from './closed-modules.ts'
import { deleteDirectories, deleteFiles, type StageFileParts } from './stage-files.ts'

export type ExpiryParts = CompletionParts & StageFileParts & { readonly audit: AuditRecorder }

/** Lifetime of an open stage: long enough to test a release candidate by hand. */
const OPEN_DAYS = 14

/**
 * Time for which a finished stage is kept, so that clients can query its outcome. It also lets
 * uploads in progress finish before the stage's files are deleted for the last time.
 */
const RETENTION_MS = DAY_MS

export function expiresMs({ openedMs }: StageRecord): number {
  return openedMs + OPEN_DAYS * DAY_MS
}

/**
 * Drops abandoned stages, and deletes the files of finished stages. Two nodes can safely run it
 * concurrently.
 */
export class StageExpiry {
  readonly #parts: ExpiryParts

  constructor(parts: ExpiryParts) {
    this.#parts = parts
  }

  async run(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { stageStore } = this.#parts
    const all = await stageStore.all()
    if (!all.ok || all.value.length === 0) return all
    const stages = await this.dropOutdated(all.value)
    if (!stages.ok) return stages
    for (const stage of stages.value.filter((each) => !isActiveStage(each))) {
      if (signal.aborted) break
      const isPastRetention = this.#parts.store.reachedMs() - (stage.endedMs ?? 0) >= RETENTION_MS
      const done = isPastRetention ? await this.#deleteStage(stage) : await this.empty(stage)
      if (!done.ok) return done
    }
    return ok(undefined)
  }

  /**
   * Drops open stages that have expired or were restored from a backup. Returns the updated stages.
   */
  async dropOutdated(
    stages: readonly StageRecord[],
  ): Promise<Result<readonly StageRecord[], Refusal>> {
    const { store, stageStore, audit } = this.#parts
    const restoreState = await new Completion(this.#parts).restoreState()
    if (!restoreState.ok) return restoreState
    const current: StageRecord[] = []
    for (const stage of stages) {
      const isRestored = stage.restoreState !== restoreState.value
      const isOutdated =
        stage.state === 'open' && (isRestored || store.reachedMs() >= expiresMs(stage))
      if (!isOutdated) {
        current.push(stage)
        continue
      }
      const outcome = isRestored
        ? 'it was restored from a backup and may be incomplete'
        : `it was not published within ${OPEN_DAYS} days`
      let isDroppedHere = false
      const dropped = await stageStore.update(stage.id, ({ state }) => {
        // Another request may have closed the stage since it was read.
        isDroppedHere = state === 'open'
        return isDroppedHere ? { state: 'dropped', endedMs: store.nowMs(), outcome } : undefined
      })
      if (!dropped.ok) return dropped
      if (isDroppedHere) {
        const detail = `${outcome}; ${await describeModules(this.#parts, stage)}`
        audit.enqueue({ by: SERVER, action: 'drop-stage', subject: stageName(stage.id), detail })
      }
      if (dropped.value !== undefined) current.push(dropped.value)
    }
    return ok(current)
  }

  /** Deletes the files of a published or dropped stage. */
  async empty(stage: StageRecord): Promise<Result<unknown, Refusal>> {
    if (stage.isEmptied) return ok(undefined)
    const remembered = await closedModules(this.#parts, stage)
    if (!remembered.ok) return remembered
    const deleted = await this.#deleteFiles(stage)
    if (!deleted.ok) return deleted
    return this.#parts.stageStore.update(stage.id, () => ({ isEmptied: true }))
  }

  async #deleteStage(stage: StageRecord): Promise<Result<unknown, Refusal>> {
    const files = await this.#deleteFiles(stage)
    if (!files.ok) return files
    const directories = await deleteDirectories(this.#parts, stageName(stage.id))
    if (!directories.ok) return directories
    return this.#parts.stageStore.remove(stage.id)
  }

  /**
   * Deletes the stage's files. A published stage releases no quota, because its bytes now count as
   * the copies in the destination.
   */
  #deleteFiles({ id, repository, state }: StageRecord): Promise<Result<void, Refusal>> {
    const withQuota = this.#parts.repositories.hostedOrRemoved(repository)
    const { quota: _, ...withoutQuota } = withQuota
    const destination = state === 'published' ? withoutQuota : withQuota
    return deleteFiles(this.#parts, stageRepository(id, destination))
  }
}
