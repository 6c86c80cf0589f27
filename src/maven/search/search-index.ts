/** Keeps the search index complete, by indexing each node's changes and by sweeping all records. */
import type { Jobs } from '../../base/jobs.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { IndexerReport, InlineContext } from '../../slice/index.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { JsonEntry } from '../store/json-entry.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { Tree } from '../store/tree.ts'
import { walkDirectories } from '../store/walk.ts'
import type { UpdateRequest } from './artifact-update.ts'
import { Indexer, type IndexerParts } from './indexer.ts'
import { SearchUpdater, type SearchUpdaterParts } from './search-updater.ts'
import { claimSweep, type SweepState } from './sweep-state.ts'

export type SearchIndexParts = IndexerParts &
  SearchUpdaterParts & {
    /** Called when this node has finished a sweep that was due. */
    readonly onSwept: () => void
    readonly tree: Tree
    readonly jobs: Jobs
    readonly context: Pick<InlineContext, 'cluster' | 'hosting'>
  }

/**
 * Timing of the checks for a due sweep: after startup, then hourly, and more often during searches.
 */
const FIRST_CHECK_MS = 10_000
const CHECK_INTERVAL_MS = 60 * 60_000
const SEARCH_CHECK_INTERVAL_MS = 5_000

/** Maximum time that a search waits for indexing. It then reports that indexing is in progress. */
const WAIT_MS = 1_000

const NO_STATE: SweepState = { writers: [] }

export type Sweep = {
  readonly isRebuilt: boolean
  readonly isCancelled: () => boolean
  readonly onArtifact?: (count: number) => void
}

export class SearchIndex {
  readonly #parts: SearchIndexParts
  readonly #indexer: Indexer
  readonly #state: JsonEntry<SweepState>
  #checking: Promise<Result<unknown, Refusal>> | undefined
  /**
   * The sweep check that concurrent searches briefly wait for. If it starts a repeated sweep (see
   * `#claim`), they stop waiting.
   */
  #searchCheck: Promise<void> | undefined
  #checkedMs = 0
  #runningSweeps = 0
  #isWriter = false
  #isClosed = false

  constructor(parts: SearchIndexParts) {
    this.#parts = parts
    this.#indexer = new Indexer(parts, new SearchUpdater(parts))
    this.#state = new JsonEntry(parts.store, parts.space, 'state', 'sweep')
  }

  /** Starts indexing this node's writes, until `close`. */
  open(): void {
    this.#parts.store.onChanged = (partitionKey, operations) => {
      const affectsIndex = this.#indexer.recordWrite(partitionKey, operations)
      if (!affectsIndex || this.#isWriter) return
      this.#isWriter = true
      this.#register().catch(this.#logFailure)
    }
    const job = this.#parts.jobs.add({
      name: 'search-index',
      intervalMs: CHECK_INTERVAL_MS,
      run: () => this.#check(),
      failure: FAILURE_MESSAGE,
      backOff: { firstMs: 60_000, maxMs: CHECK_INTERVAL_MS },
    })
    job.start(FIRST_CHECK_MS)
  }

  /**
   * Stops indexing after a brief attempt to catch up. Remaining changes are left to the next sweep.
   */
  async close(): Promise<void> {
    const { store, serverId } = this.#parts
    this.#isClosed = true
    store.onChanged = undefined
    const unregister = async () => {
      await this.#indexer.catchUp()
      if (this.#indexer.isBehind || this.#indexer.pending.hasOverflowed) return
      await this.#state.update((state) => {
        if (state === undefined) return undefined
        return { ...state, writers: state.writers.filter((writer) => writer !== serverId) }
      })
    }
    if (this.#isWriter) await this.#waitBriefly(unregister().catch(this.#logFailure))
    this.#indexer.close()
  }

  /** Makes all nodes index their latest changes. Resolves with whether any is still indexing. */
  async refresh(): Promise<boolean> {
    return (await this.#refreshAllNodes()).some(({ isIndexing }) => isIndexing)
  }

  async #refreshAllNodes(): Promise<readonly IndexerReport[]> {
    const isDue = this.#parts.store.nowMs() - this.#checkedMs >= SEARCH_CHECK_INTERVAL_MS
    if (isDue && this.#checking === undefined) {
      const { promise: repeatStarted, resolve } = Promise.withResolvers<void>()
      const checked = this.#check(resolve).catch(this.#logFailure)
      this.#searchCheck = this.#waitBriefly(Promise.race([checked, repeatStarted]))
    }
    await this.#searchCheck
    const { reports } = await this.#parts.context.cluster.indexerReports()
    return reports
  }

  /** Refreshes the index, and reports whether it has every deploy from before this call. */
  async isComplete(): Promise<boolean> {
    const { context } = this.#parts
    const reports = await this.#refreshAllNodes()
    if (reports.some(({ isIndexing }) => isIndexing)) return false
    const state = await this.#state.read()
    const restore = await context.hosting.restoreState()
    if (!state.ok || !restore.ok || this.#indexer.pending.hasOverflowed) return false
    const { sweep, writers } = state.value ?? NO_STATE
    if (!sweep?.isDone || sweep.restore !== restore.value) return false
    // A writer that does not respond may have unindexed deploys, until a sweep replaces it.
    const alive = new Set(reports.map(({ serverId }) => serverId))
    return writers.every((writer) => alive.has(writer))
  }

  /** Indexes this node's latest changes. It is each node's part of `refresh`. */
  async catchUp(): Promise<IndexerReport> {
    await this.#waitBriefly(this.#indexer.catchUp())
    const isIndexing = this.#indexer.isBehind || this.#runningSweeps > 0
    return { serverId: this.#parts.serverId, isIndexing }
  }

  /** Updates the dependencies of versions whose parents or BOMs have arrived or changed. */
  async updateDependencies(key: ArtifactKey, versions: readonly string[]): Promise<void> {
    const request = { ...key, versions, paths: [], hasNewInputs: true }
    const updated = await this.#indexer.update(request)
    if (!updated.ok) this.#indexer.retryLater(request, updated.error)
  }

  /** Compares the index with the records of all repositories. Resolves with the artifact count. */
  async sweep(sweep: Sweep): Promise<Result<number, Refusal>> {
    this.#runningSweeps += 1
    try {
      let count = 0
      for await (const batch of this.#batches(sweep.isRebuilt)) {
        if (!batch.ok) return batch
        if (sweep.isCancelled() || this.#isClosed) return err(CANCELLED)
        count += await this.#sweepBatch(batch.value)
        sweep.onArtifact?.(count)
      }
      return ok(count)
    } finally {
      this.#runningSweeps -= 1
    }
  }

  async *#batches(isRebuilt: boolean): AsyncIterable<Result<UpdateRequest[], Refusal>> {
    const { repositories, tree } = this.#parts
    for (const { name: repository, type } of repositories.all()) {
      if (type === 'group' || repository === INFRA_REPOSITORY) continue
      const batch: UpdateRequest[] = []
      for await (const artifactDirectory of walkDirectories(tree, repository, '')) {
        if (!artifactDirectory.ok) return yield artifactDirectory
        batch.push({ repository, artifactDirectory: artifactDirectory.value, isRebuilt })
        if (batch.length >= this.#indexer.concurrency) yield ok(batch.splice(0))
      }
      yield ok(batch)
    }
  }

  /** Updates the directories of a batch, and resolves with the number that have files. */
  async #sweepBatch(batch: readonly UpdateRequest[]): Promise<number> {
    const found = await Promise.all(
      batch.map(async (request) => {
        const updated = await this.#indexer.update(request)
        if (!updated.ok) this.#indexer.retryLater(request, updated.error)
        return updated.ok && updated.value
      }),
    )
    await this.#parts.pace.pause()
    return found.filter(Boolean).length
  }

  /**
   * Runs a sweep if one is due, or joins the running check. `onRepeated` is called if this call
   * starts a repeated sweep.
   */
  #check(onRepeated?: () => void): Promise<Result<unknown, Refusal>> {
    this.#checking ??= this.#sweepIfDue(onRepeated).finally(() => {
      this.#checking = undefined
      this.#checkedMs = this.#parts.store.nowMs()
    })
    return this.#checking
  }

  /** Claims and runs a sweep if one is due. A failed sweep stays due for the next check. */
  async #sweepIfDue(onRepeated?: () => void): Promise<Result<unknown, Refusal>> {
    const { serverId } = this.#parts
    const claimed = await this.#claim()
    if (!claimed.ok || claimed.value === undefined) return claimed
    if (claimed.value === 'repeated') onRepeated?.()
    this.#indexer.pending.hasOverflowed = false
    const swept = await this.sweep({ isRebuilt: false, isCancelled: () => false })
    if (!swept.ok) return swept
    this.#parts.onSwept()
    return this.#state.update((state) => {
      if (state?.sweep?.by !== serverId) return undefined
      return { ...state, sweep: { ...state.sweep, isDone: true } }
    })
  }

  /**
   * Claims a due sweep for this node. Resolves with undefined if this node has none to run. The
   * sweep is `repeated` if the previous sweep has finished and no backup has been restored since.
   */
  async #claim(): Promise<Result<'first' | 'repeated' | undefined, Refusal>> {
    const { serverId: self, store, context } = this.#parts
    // Register again, since other nodes may have presumed this node dead.
    if (this.#isWriter) await this.#register()
    // Read before querying the nodes, so that a node that starts meanwhile is not presumed dead.
    const before = await this.#state.read()
    const restore = await context.hosting.restoreState()
    if (!before.ok) return before
    if (!restore.ok) return err(refusal('unavailable', restore.error.reason))
    const { reports, hasSilentNodes } = await this.#parts.context.cluster.indexerReports()
    const claimed = claimSweep(before.value ?? NO_STATE, {
      self,
      nowMs: store.nowMs(),
      alive: new Set([self, ...reports.map(({ serverId }) => serverId)]),
      hasSilentNodes,
      restore: restore.value,
      hasDroppedChanges: this.#indexer.pending.hasOverflowed,
    })
    if (claimed === undefined) return ok(undefined)
    const isUnchanged = (state?: SweepState) =>
      JSON.stringify(state) === JSON.stringify(before.value)
    const after = await this.#state.update((state) => (isUnchanged(state) ? claimed : undefined))
    if (!after.ok) return after
    if (after.value !== claimed) return ok(undefined)
    const last = before.value?.sweep
    const wasSwept = last?.isDone && last.restore === restore.value
    return ok(wasSwept ? 'repeated' : 'first')
  }

  /** Lists this node as a writer, so that a sweep follows if it dies with unindexed changes. */
  async #register(): Promise<void> {
    const { serverId } = this.#parts
    await this.#state.update((state = NO_STATE) => {
      if (state.writers.includes(serverId)) return undefined
      return { ...state, writers: [...state.writers, serverId] }
    })
  }

  async #waitBriefly(work: Promise<unknown>): Promise<void> {
    await Promise.race([work, this.#parts.sleep(WAIT_MS)])
  }

  readonly #logFailure = (cause: unknown): void => {
    if (!this.#isClosed) this.#parts.log.error({ err: cause }, FAILURE_MESSAGE)
  }
}

const FAILURE_MESSAGE = 'the search index has failed'
const CANCELLED = storeRefusal({ kind: 'unavailable', reason: 'Indexing was stopped' })
