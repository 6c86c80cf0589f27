import { err, ok, type Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import { hasRules } from '../../repositories/cleanup-rules.ts'
import {
  CLEANUP_RULE_NAMES,
  type HostedRepository,
  type Member,
  type Repositories,
} from '../../repositories/repository.ts'
import { JsonEntry } from '../../store/json-entry.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'

type CleanupScheduleParts<Kind> = {
  readonly store: ArtifactStore
  readonly repositories: Repositories
  /**
   * Applies the repository's rules. Stops early if `isCancelled` returns true. `sinceMs` is the
   * start of the last run that has finished.
   */
  readonly run: (
    repository: Kind,
    isCancelled: () => boolean,
    sinceMs: number,
  ) => Promise<Result<unknown, Refusal>>
}

/** The last scheduled run. An unfinished run passes its `sinceMs` on to the next. */
type LastRun = {
  readonly startedMs: number
  readonly isFinished: boolean
  readonly sinceMs?: number | undefined
  /** The rules that it has applied, as JSON. Absent if 0.12.0 or older has run it. */
  readonly rules?: string | undefined
}

type Plan<Kind> = {
  readonly sortKey: string
  readonly intervalMs: number
  readonly select: (repositories: Repositories) => readonly Kind[]
}

export const DAILY_RULES: Plan<Member> = {
  sortKey: 'clean-up:',
  intervalMs: 24 * 60 * 60_000,
  select: (repositories) => {
    const online = repositories.proxies().filter(({ offline }) => !offline)
    return [...changeableOf(repositories), ...online].filter(hasRules)
  },
}

export const HOURLY_LIMIT: Plan<HostedRepository> = {
  sortKey: 'build-limit:',
  intervalMs: 60 * 60_000,
  select: (repositories) => changeableOf(repositories).filter((each) => each.snapshotBuildsMax),
}

function changeableOf(repositories: Repositories): readonly HostedRepository[] {
  return repositories.hosted().filter(({ readOnly }) => !readOnly)
}

/**
 * Time after which a run that has failed or not finished is started again. If it is still running,
 * the overlap only wastes work.
 */
const RETRY_MS = 60 * 60_000

/**
 * Runs each repository's cleanup at an interval and when its rules have changed, on the first node
 * that finds it due.
 */
export class CleanupSchedule<Kind extends Member> {
  readonly #parts: CleanupScheduleParts<Kind>
  readonly #plan: Plan<Kind>
  /** This node's last failed run, by repository. */
  readonly #lastFailures = new Map<
    string,
    { readonly startedMs: number; readonly detail: string }
  >()

  constructor(parts: CleanupScheduleParts<Kind>, plan: Plan<Kind>) {
    this.#plan = plan
    this.#parts = parts
  }

  /**
   * Runs the cleanups that are due. Call it every few minutes. Reads nothing if no repository has
   * rules.
   */
  async poll(isStopping: () => boolean): Promise<Result<void, { readonly reason: string }>> {
    const { store, repositories } = this.#parts
    const { sortKey, intervalMs, select } = this.#plan
    const failures: string[] = []
    for (const repository of select(repositories)) {
      const { name } = repository
      const lastRunEntry = new JsonEntry<LastRun>(
        store,
        store.tree,
        partitionKeyOf(name, ''),
        sortKey,
      )
      const startedMs = store.nowMs()
      const rules = JSON.stringify(repository, [...CLEANUP_RULE_NAMES])
      const newRun = { startedMs, isFinished: false, sinceMs: 0, rules }
      if (isStopping()) break
      const latestRun = await lastRunEntry.update((last) => {
        const sinceMs = last?.isFinished ? last.startedMs : last?.sinceMs
        newRun.sinceMs = Math.min(sinceMs ?? startedMs, startedMs - intervalMs)
        return isDue(last, newRun, intervalMs) ? newRun : undefined
      })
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
    repository: Kind,
    lastRunEntry: JsonEntry<LastRun>,
    { startedMs, sinceMs = 0, rules }: LastRun,
    isStopping: () => boolean,
  ): Promise<void> {
    const { repositories, run } = this.#parts
    const { name } = repository
    const settings = JSON.stringify(repositories.settings[name])
    const hasChanged = () => JSON.stringify(repositories.settings[name]) !== settings
    const done = await run(repository, () => isStopping() || hasChanged(), sinceMs)
    if (done.ok) await lastRunEntry.update(() => ({ startedMs, isFinished: true, rules }))
    else this.#lastFailures.set(name, { startedMs, detail: done.error.detail })
  }
}

function isDue(last: LastRun | undefined, next: LastRun, intervalMs: number): boolean {
  if (last === undefined || last.rules !== next.rules) return true
  return Math.abs(next.startedMs - last.startedMs) >= (last.isFinished ? intervalMs : RETRY_MS)
}
