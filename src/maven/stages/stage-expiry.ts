import { ok, type Result } from '../../base/result.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import { Completion, type CompletionParts } from '../lifecycle/publication/completion.ts'
import type { Refusal } from '../model/refusal.ts'
import {
  isUnderWay,
  type StageRecord,
  stageName,
  stageRepository,
} from '../repositories/stage-store.ts'
import type { VersionGuard } from '../repositories/version-guard.ts'
import { SERVER } from '../write/entry-points.ts'
import { deleteDirectories, deleteFiles, type StageFileParts } from './stage-files.ts'

export type ExpiryParts = CompletionParts &
  StageFileParts & { readonly guard: VersionGuard; readonly audit: AuditRecorder }

const DAY_MS = 24 * 60 * 60_000

/** Long enough for a release candidate to be tested by hand. */
const OPEN_DAYS = 14

/** So long a client can learn what became of a stage. No upload that has begun lasts longer. */
const REMEMBERED_MS = DAY_MS

export function expiresMs({ openedMs }: StageRecord): number {
  return openedMs + OPEN_DAYS * DAY_MS
}

/** Drops forgotten stages, and deletes what ended ones have left. Two nodes at once are harmless. */
export class StageExpiry {
  readonly #parts: ExpiryParts

  constructor(parts: ExpiryParts) {
    this.#parts = parts
  }

  async run(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { stageStore, guard } = this.#parts
    const all = await stageStore.all()
    if (!all.ok || all.value.length === 0) return all
    const stages = await this.dropOutdated(all.value)
    if (!stages.ok) return stages
    for (const stage of stages.value.filter((each) => !isUnderWay(each))) {
      if (signal.aborted) break
      const isOld = this.#parts.store.reachedMs() - (stage.endedMs ?? 0) >= REMEMBERED_MS
      const done = isOld ? await this.#forget(stage) : await this.empty(stage)
      if (!done.ok) return done
    }
    // An older `artifact-repo` may run again once no stage is under way.
    return guard.change(undefined, async () => ok(undefined))
  }

  /** The stages as they are after those that have expired or come from a backup were dropped. */
  async dropOutdated(
    stages: readonly StageRecord[],
  ): Promise<Result<readonly StageRecord[], Refusal>> {
    const { store, stageStore, audit } = this.#parts
    const restoreState = await new Completion(this.#parts).restoreState()
    if (!restoreState.ok) return restoreState
    const current: StageRecord[] = []
    for (const stage of stages) {
      const isRestored = stage.restoreState !== restoreState.value
      if (stage.state !== 'open' || !(isRestored || store.reachedMs() >= expiresMs(stage))) {
        current.push(stage)
        continue
      }
      const outcome = isRestored
        ? 'it was restored from a backup and may be incomplete'
        : `it was not published within ${OPEN_DAYS} days`
      let isByUs = false
      const dropped = await stageStore.update(stage.id, ({ state }) => {
        isByUs = state === 'open'
        return isByUs ? { state: 'dropped', endedMs: store.nowMs(), outcome } : undefined
      })
      if (!dropped.ok) return dropped
      const subject = stageName(stage.id)
      if (isByUs) audit.enqueue({ by: SERVER, action: 'drop-stage', subject, detail: outcome })
      if (dropped.value !== undefined) current.push(dropped.value)
    }
    return ok(current)
  }

  /** Deletes the files of a stage that has ended. */
  async empty(stage: StageRecord): Promise<Result<unknown, Refusal>> {
    if (stage.isEmptied) return ok(undefined)
    const deleted = await this.#deleteFiles(stage)
    return deleted.ok
      ? this.#parts.stageStore.update(stage.id, () => ({ isEmptied: true }))
      : deleted
  }

  async #forget(stage: StageRecord): Promise<Result<unknown, Refusal>> {
    const files = await this.#deleteFiles(stage)
    const directories = files.ok ? await deleteDirectories(this.#parts, stageName(stage.id)) : files
    return directories.ok ? this.#parts.stageStore.remove(stage.id) : directories
  }

  /** The bytes of a published stage go on counting against the quota, as those of its copies. */
  #deleteFiles({ id, repository, state }: StageRecord): Promise<Result<void, Refusal>> {
    const { quota, ...unlimited } = this.#parts.repositories.hostedOrRemoved(repository)
    const destination = state === 'published' || !quota ? unlimited : { ...unlimited, quota }
    return deleteFiles(this.#parts, stageRepository(id, destination))
  }
}
