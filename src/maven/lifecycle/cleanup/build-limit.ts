import { err, ok, type Result } from '../../../base/result.ts'
import { SEARCH_SPACE } from '../../../base/stored-names.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { Blocks } from '../../policy/blocks/blocks.ts'
import type { HostedRepository } from '../../repositories/repository.ts'
import type { SearchIndex } from '../../search/search-index.ts'
import { serverActor } from '../../write/entry-points.ts'
import { newRemovalCause } from '../../write/removal.ts'
import { Cleanup, type CleanupParts, type CleanupReport } from './cleanup.ts'
import { findDeployedSnapshots, IndexedChanges } from './indexed-changes.ts'
import type { SelectChanged } from './kept-versions.ts'
import { NeededBuilds } from './needed-builds.ts'

type BuildLimitParts = CleanupParts & {
  readonly index: Pick<SearchIndex, 'isComplete'>
  readonly blocks: Blocks
  readonly sleep: (ms: number) => Promise<void>
}

/** What this node has learnt since it last read all versions. */
type Memory = {
  readonly startedMs: number
  /** The settings and blocks, which decide which POMs builds get. */
  readonly context: string
  readonly builds: NeededBuilds
  readonly changes: IndexedChanges
}

/** Interval at which all versions are read again, so that no error of the index lasts. */
const MEMORY_AGE_MS_MAX = 24 * 60 * 60_000

/** Overlap with the previous run, for nodes whose clocks differ. */
const OVERLAP_MS = 60_000

/** A run waits half an hour for the index, which is enough for the sweep of a large server. */
const INDEX_CHECKS_MAX = 1_800
const INDEX_CHECK_INTERVAL_MS = 1_000

const INDEX_BEHIND = refusal(
  'unavailable',
  'The search index does not have the latest deploys yet.',
)

/**
 * Applies `snapshot_builds_max` to recently deployed versions, as a cleanup without other rules.
 * The search index only says which versions have changed. What they need is read from their POMs.
 */
export class BuildLimit {
  readonly #parts: BuildLimitParts
  #memory: Memory | undefined

  constructor(parts: BuildLimitParts) {
    this.#parts = parts
  }

  /** Runs must not overlap. */
  async run(
    repository: HostedRepository,
    isCancelled: () => boolean,
    sinceMs: number,
  ): Promise<Result<CleanupReport, Refusal>> {
    const { store, map } = this.#parts
    const indexed = await this.#waitForIndex(isCancelled)
    if (!indexed.ok) return indexed
    const space = map.space(SEARCH_SPACE)
    const deployed = await findDeployedSnapshots(space, repository.name, sinceMs - OVERLAP_MS)
    if (!deployed.ok) return deployed
    const memory = this.#currentMemory()
    const selectChanged: SelectChanged = async () => {
      // A run that fails from here on may not have read the changes that it has taken.
      this.#memory = undefined
      const indexedAgain = await this.#waitForIndex(isCancelled)
      const changed = indexedAgain.ok ? await memory.changes.next() : indexedAgain
      return changed.ok ? ok(changed.value && memory.builds.withChildren(changed.value)) : changed
    }
    const report = await new Cleanup(this.#parts, {
      repository,
      cause: newRemovalCause(store, serverActor('buildLimit')),
      isScheduled: true,
      isCancelled,
      limitOnly: { versions: deployed.value, builds: memory.builds, selectChanged },
    }).run()
    if (report.ok) this.#memory = memory
    return report
  }

  #currentMemory(): Memory {
    const { store, map, repositories, blocks } = this.#parts
    const memory = this.#memory
    const context = JSON.stringify([repositories.settings, blocks.all])
    const isCurrent =
      memory?.context === context &&
      memory.builds.isReusable &&
      Math.abs(store.nowMs() - memory.startedMs) < MEMORY_AGE_MS_MAX
    if (isCurrent) return memory
    const changes = new IndexedChanges(map.space(SEARCH_SPACE))
    return { startedMs: store.nowMs(), context, builds: new NeededBuilds(), changes }
  }

  async #waitForIndex(isCancelled: () => boolean): Promise<Result<void, Refusal>> {
    for (let checks = 0; checks < INDEX_CHECKS_MAX && !isCancelled(); checks++) {
      if (await this.#parts.index.isComplete()) return ok(undefined)
      await this.#parts.sleep(INDEX_CHECK_INTERVAL_MS)
    }
    return err(INDEX_BEHIND)
  }
}
