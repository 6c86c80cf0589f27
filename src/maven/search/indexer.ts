/** Indexes this node's changes: normally in the background, and immediately for a search. */
import type { Pace } from '../../base/pace.ts'
import type { MapOperation } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { Log } from '../../slice/index.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { type ArtifactKey, type PartitionKey, partitionKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { UpdateRequest } from './artifact-update.ts'
import { BUSY } from './index-writer.ts'
import { PendingChanges } from './pending-changes.ts'

/** The index-specific part of an `Indexer`, which updates one artifact at a time. */
export type Updater = {
  /** Updates an artifact's entries, and resolves with whether its directory has files. */
  update(request: UpdateRequest): Promise<Result<boolean, Refusal>>
  /** Clears cached data about other artifacts. Called after a change or error, and when idle. */
  forget(): void
  /** The log message for a permanent failure. */
  readonly failure: string
}

export type IndexerParts = {
  readonly store: ArtifactStore
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
  readonly pace: Pace
}

/** Quiet period before indexing starts, so that the files of a version are indexed together. */
const QUIET_MS = 1_000

/**
 * Quiet period while a build pauses between modules. Indexing them together takes a fraction of the
 * reads and syncs, and a search does not wait for it (`catchUp`).
 */
const BUILD_QUIET_MS = 5_000

/** Number of short pauses in a row that reveal such a build. */
const BUILD_PAUSES_MIN = 2

/** Maximum time for which continuing deploys postpone indexing. */
const POSTPONED_MS_MAX = 30_000

/**
 * While changes continue, each batch is followed by a rest of this many times its duration. `Pace`
 * does not suffice: a node looks idle between a build's uploads, though the build may need its core.
 */
const REST_FACTOR = 9

/** Below `QUIET_MS`, so that an indexer that follows this one sees the changes continue. */
const REST_MS_MAX = 700

/**
 * Number of concurrent updates on a node under load. It is enough to share disk syncs, and low
 * because deploys queue behind the updates.
 */
const CONCURRENT_UPDATES_UNDER_LOAD = 8

/** Concurrent updates on an idle node, as after an import. The updates also share reads. */
const CONCURRENT_UPDATES_MAX = 32

/** Maximum number of artifacts that a search indexes first, enough for a large build's modules. */
const CATCH_UP_MAX = 32

/** Number of a build's modules that are indexed at its next pause, so that a search can catch up. */
const GATHERED_MAX = CATCH_UP_MAX / 2

/**
 * Number of artifacts that a search indexes first if more than `CATCH_UP_MAX` are pending. Its
 * results cannot be complete in that case anyway.
 */
const BACKLOG_CATCH_UP_MAX = 2

/** Retry limits while another node is indexing the same artifact. */
const BUSY_ATTEMPTS_MAX = 10
const BUSY_WAIT_MS = 25

/** Delay after a transient failure, such as a lost quorum or a full disk. */
const RETRY_MS = 5_000

export class Indexer {
  readonly pending = new PendingChanges()
  readonly #parts: IndexerParts
  readonly #updater: Updater
  /** The latest running or queued update of each artifact, by partition key. */
  readonly #latestUpdates = new Map<string, Promise<unknown>>()
  /** The running updates that were taken from `pending`. */
  readonly #inFlight = new Set<Promise<boolean>>()
  #changedMs = 0
  /** The number of pauses between changes since the last one of `BUILD_QUIET_MS`. */
  #shortPauses = 0
  #isDraining = false
  #isClosed = false

  constructor(parts: IndexerParts, updater: Updater) {
    this.#parts = parts
    this.#updater = updater
  }

  get isBehind(): boolean {
    return this.pending.size + this.#inFlight.size > 0
  }

  /** The number of updates to run concurrently. */
  get concurrency(): number {
    const isIdle = !this.#parts.pace.isBusy && this.#isQuiet()
    return isIdle ? CONCURRENT_UPDATES_MAX : CONCURRENT_UPDATES_UNDER_LOAD
  }

  /**
   * Queues a write for indexing, and reports whether it affects the index. It is called for every
   * write to the records, so it must be cheap.
   */
  recordWrite(partitionKey: PartitionKey, operations: readonly MapOperation[]): boolean {
    if (!this.pending.recordWrite(partitionKey, operations)) return false
    this.#onChange()
    return true
  }

  /** Queues an update for an artifact that is known to have changed. */
  add(request: UpdateRequest): void {
    this.pending.add(request)
    this.#onChange()
  }

  /** Queues an update for an outdated artifact, unless one is already pending or running. */
  addUnlessPending(key: ArtifactKey): void {
    const name = partitionKeyOf(key.repository, key.artifactDirectory)
    if (this.pending.has(name) || this.#latestUpdates.has(name)) return
    this.pending.add(key)
    if (!this.#isDraining) void this.#drainPending()
  }

  /**
   * Starts a limited number of the newest pending updates immediately, and waits for all updates in
   * `#inFlight`. Older updates may remain pending.
   */
  async catchUp(): Promise<void> {
    const count = this.pending.size > CATCH_UP_MAX ? BACKLOG_CATCH_UP_MAX : CATCH_UP_MAX
    if (this.#inFlight.size < CATCH_UP_MAX) {
      const requests = this.pending.take(count, 'newest')
      void this.#startUpdates(requests)
    }
    await Promise.all(this.#inFlight)
  }

  /**
   * Updates an artifact after any earlier update of it, and resolves with whether its directory has
   * files. Never rejects.
   */
  update(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const key = partitionKeyOf(request.repository, request.artifactDirectory)
    const updated = Promise.resolve(this.#latestUpdates.get(key))
      .then(() => this.#updateWithRetries(request))
      .catch((cause) => {
        const { failure } = this.#updater
        if (!this.#isClosed) this.#parts.log.error({ err: cause, artifact: key }, failure)
        return err(refusal('corrupt', `${key} cannot be indexed.`))
      })
      .finally(() => {
        if (this.#latestUpdates.get(key) === updated) this.#latestUpdates.delete(key)
        if (this.#latestUpdates.size === 0 && this.pending.size === 0) this.#updater.forget()
      })
    this.#latestUpdates.set(key, updated)
    return updated
  }

  /** Queues the request again if its error is transient, and reports whether it did. */
  retryLater(request: UpdateRequest, error: Refusal): boolean {
    if (!TRANSIENT_KINDS.has(error.kind)) return false
    this.pending.add(request)
    if (!this.#isDraining) void this.#drainPending()
    return true
  }

  close(): void {
    this.#isClosed = true
  }

  #onChange(): void {
    const nowMs = this.#parts.store.nowMs()
    const pauseMs = nowMs - this.#changedMs
    if (pauseMs >= QUIET_MS)
      this.#shortPauses = pauseMs < BUILD_QUIET_MS ? this.#shortPauses + 1 : 0
    this.#changedMs = nowMs
    this.#updater.forget()
    if (!this.#isDraining) void this.#drainPending()
  }

  async #drainPending(): Promise<void> {
    const { sleep, pace, store } = this.#parts
    this.#isDraining = true
    for (let waitedMs = 0; waitedMs < POSTPONED_MS_MAX; waitedMs += QUIET_MS) {
      await sleep(QUIET_MS)
      const isGathering = this.#shortPauses >= BUILD_PAUSES_MIN && this.pending.size < GATHERED_MAX
      if (this.#isQuiet(isGathering ? BUILD_QUIET_MS : QUIET_MS)) break
    }
    while (this.pending.size > 0 && !this.#isClosed) {
      const requests = this.pending.take(this.concurrency, 'oldest')
      const startMs = store.nowMs()
      const done = await Promise.all(this.#startUpdates(requests))
      const restMs = Math.min(REST_FACTOR * (store.nowMs() - startMs), REST_MS_MAX)
      if (done.includes(false)) await sleep(RETRY_MS)
      else if (!this.#isQuiet() && restMs > 0) await sleep(restMs)
      else await pace.pause()
    }
    this.#isDraining = false
  }

  /** Starts the updates. Each promise resolves with false if its request was queued for a retry. */
  #startUpdates(requests: readonly UpdateRequest[]): Promise<boolean>[] {
    return requests.map((request) => {
      const done: Promise<boolean> = this.update(request).then((updated) => {
        this.#inFlight.delete(done)
        if (updated.ok) return true
        const isRequeued = this.retryLater(request, updated.error)
        return !isRequeued
      })
      this.#inFlight.add(done)
      return done
    })
  }

  async #updateWithRetries(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const { sleep, log } = this.#parts
    const { failure } = this.#updater
    for (let attempt = 1; !this.#isClosed; attempt++) {
      const updated = await this.#updater.update(request)
      if (updated.ok) return updated
      // The updater caches failures too, so clear its cache.
      this.#updater.forget()
      const { kind, detail } = updated.error
      if (!TRANSIENT_KINDS.has(kind)) {
        log.warn({ artifact: request.artifactDirectory, reason: detail }, failure)
      }
      if (updated.error !== BUSY || attempt === BUSY_ATTEMPTS_MAX) return updated
      await sleep(BUSY_WAIT_MS)
    }
    return err(refusal('unavailable', 'This node is stopping.'))
  }

  #isQuiet(quietMs = QUIET_MS): boolean {
    return this.#parts.store.nowMs() - this.#changedMs >= quietMs
  }
}

const TRANSIENT_KINDS: ReadonlySet<string> = new Set(['unavailable', 'outcome-unknown', 'no-space'])
