import { err, ok, type Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import { hasRules } from '../../repositories/cleanup-rules.ts'
import type { HostedRepository, Repositories } from '../../repositories/repository.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'

type CleanupScheduleParts = {
  readonly store: ArtifactStore
  readonly repositories: Repositories
  /** Applies the repository's rules. Stops early if `isCancelled` returns true. */
  readonly run: (
    repository: HostedRepository,
    isCancelled: () => boolean,
  ) => Promise<Result<unknown, Refusal>>
}

/** The last scheduled run. */
type LastRun = { readonly startedMs: number; readonly isFinished: boolean }

const INTERVAL_MS = 24 * 60 * 60_000

/**
 * Time after which a run that has failed or not finished is started again. If it is still running,
 * the overlap only wastes work.
 */
const RETRY_MS = 60 * 60_000

/** Runs each repository's cleanup once a day, on the first node that finds it due. */
export class CleanupSchedule {
  readonly #parts: CleanupScheduleParts
  /** This node's last failed run, by repository. */
  readonly #lastFailures = new Map<
    string,
    { readonly startedMs: number; readonly detail: string }
  >()

  constructor(parts: CleanupScheduleParts) {
    this.#parts = parts
  }

  /**
   * Runs the cleanups that are due. Call it every few minutes. Reads nothing if no repository has
   * rules.
   */
  async poll(isStopping: () => boolean): Promise<Result<void, { readonly reason: string }>> {
    const { store, repositories } = this.#parts
    const failures: string[] = []
    for (const repository of repositories.hosted().filter(hasRules)) {
      const { name } = repository
      const lastRunEntry = new JsonEntry<LastRun>(
        store,
        store.tree,
        partitionKeyOf(name, ''),
        'clean-up:',
      )
      const newRun = { startedMs: store.nowMs(), isFinished: false }
      if (isStopping()) break
      const latestRun = await lastRunEntry.update((last) =>
        isDue(last, newRun.startedMs) ? newRun : undefined,
      )
      if (!latestRun.ok) {
        failures.push(`${name}: ${latestRun.error.detail}`)
        continue
      }
      if (latestRun.value === newRun) await this.#run(repository, lastRunEntry, newRun, isStopping)
      // Keep reporting a failure until any node starts the next run.
      const failed = this.#lastFailures.get(name)
      if (failed && failed.startedMs === latestRun.value?.startedMs)
        failures.push(`${name}: ${failed.detail}`)
    }
    return failures.length === 0 ? ok(undefined) : err({ reason: failures.join('; ') })
  }

  async #run(
    repository: HostedRepository,
    lastRunEntry: JsonEntry<LastRun>,
    { startedMs }: LastRun,
    isStopping: () => boolean,
  ): Promise<void> {
    const { repositories, run } = this.#parts
    const { name } = repository
    const settings = JSON.stringify(repositories.settings[name])
    const hasChanged = () => JSON.stringify(repositories.settings[name]) !== settings
    const done = await run(repository, () => isStopping() || hasChanged())
    if (done.ok) await lastRunEntry.update(() => ({ startedMs, isFinished: true }))
    else this.#lastFailures.set(name, { startedMs, detail: done.error.detail })
  }
}

function isDue(last: LastRun | undefined, nowMs: number): boolean {
  if (last === undefined) return true
  return Math.abs(nowMs - last.startedMs) >= (last.isFinished ? INTERVAL_MS : RETRY_MS)
}
