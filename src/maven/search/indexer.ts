/** Indexes what this node has changed: in the background, and at once for a search. */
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

/** What an indexer does for one artifact. */
export type Updater = {
  /** Resolves with whether the directory has files. */
  update(request: UpdateRequest): Promise<Result<boolean, Refusal>>
  /** Drops what it remembers of other artifacts: they have changed, or nothing is left to do. */
  forget(): void
  /** The line in the log after a failure that does not pass. */
  readonly failure: string
}

export type IndexerParts = {
  readonly store: ArtifactStore
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
  readonly pace: Pace
}

/** The files of a version arrive within this time of each other, and are indexed together. */
const QUIET_MS = 1_000

/** While deploys go on, indexing is put off for this long. */
const POSTPONED_MS_MAX = 30_000

/** Enough to share syncs. Deploys wait behind no more than these. */
const BUSY_UPDATES_AT_ONCE = 8

/** On a node that has nothing else to do, as after an import. They share reads too. */
export const UPDATES_AT_ONCE_MAX = 32

/** What a search indexes before it answers: the modules of a large build. */
const CAUGHT_UP_MAX = 32

/** With more than that it cannot be complete anyway, and takes only the very latest. */
const BEHIND_CAUGHT_UP_MAX = 2

/** While another node writes the same artifact. */
const BUSY_ATTEMPTS_MAX = 10
const BUSY_WAIT_MS = 25

/** After a failure, such as a lost quorum or a full disk. */
const RETRY_MS = 5_000

export class Indexer {
  readonly pending = new PendingChanges()
  readonly #parts: IndexerParts
  readonly #updater: Updater
  /** The latest update of each artifact. */
  readonly #running = new Map<string, Promise<unknown>>()
  /** The updates of pending changes. */
  readonly #taken = new Set<Promise<boolean>>()
  #changedMs = 0
  #isWorking = false
  #isClosed = false

  constructor(parts: IndexerParts, updater: Updater) {
    this.#parts = parts
    this.#updater = updater
  }

  get isBehind(): boolean {
    return this.pending.size + this.#taken.size > 0
  }

  /** How many updates to begin together. */
  get updatesAtOnce(): number {
    return !this.#parts.pace.isBusy && this.#isQuiet() ? UPDATES_AT_ONCE_MAX : BUSY_UPDATES_AT_ONCE
  }

  /** Called for each write to the records, so it only takes a note. True if that was needed. */
  note(partitionKey: PartitionKey, operations: readonly MapOperation[]): boolean {
    if (!this.pending.note(partitionKey, operations)) return false
    this.#onChange()
    return true
  }

  /** Takes a note of a change that is known already. */
  add(request: UpdateRequest): void {
    this.pending.add(request)
    this.#onChange()
  }

  /** The same for an artifact that is found outdated, unless it is pending or being indexed. */
  addUnlessPending(key: ArtifactKey): void {
    const name = partitionKeyOf(key.repository, key.artifactDirectory)
    if (this.pending.has(name) || this.#running.has(name)) return
    this.pending.add(key)
    if (!this.#isWorking) void this.#work()
  }

  /** Indexes the latest changes now, and waits for those under way. */
  async catchUp(): Promise<void> {
    const count = this.pending.size > CAUGHT_UP_MAX ? BEHIND_CAUGHT_UP_MAX : CAUGHT_UP_MAX
    if (this.#taken.size < CAUGHT_UP_MAX) void this.#begin(this.pending.take(count, 'newest'))
    await Promise.all(this.#taken)
  }

  /** Resolves with whether the directory has files. Never rejects. */
  update(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const key = partitionKeyOf(request.repository, request.artifactDirectory)
    const updated = Promise.resolve(this.#running.get(key))
      .then(() => this.#attempt(request))
      .catch((cause) => {
        const { failure } = this.#updater
        if (!this.#isClosed) this.#parts.log.error({ err: cause, artifact: key }, failure)
        return err(refusal('corrupt', `${key} cannot be indexed.`))
      })
      .finally(() => {
        if (this.#running.get(key) === updated) this.#running.delete(key)
        if (this.#running.size === 0 && this.pending.size === 0) this.#updater.forget()
      })
    this.#running.set(key, updated)
    return updated
  }

  /** Tries the request again later, if its failure may pass. Returns whether it will. */
  retryLater(request: UpdateRequest, why: Refusal): boolean {
    if (!PASSING.has(why.kind)) return false
    this.pending.add(request)
    if (!this.#isWorking) void this.#work()
    return true
  }

  close(): void {
    this.#isClosed = true
  }

  #onChange(): void {
    this.#changedMs = this.#parts.store.nowMs()
    this.#updater.forget()
    if (!this.#isWorking) void this.#work()
  }

  async #work(): Promise<void> {
    const { sleep, pace } = this.#parts
    this.#isWorking = true
    for (let waitedMs = 0; waitedMs < POSTPONED_MS_MAX; waitedMs += QUIET_MS) {
      await sleep(QUIET_MS)
      if (this.#isQuiet()) break
    }
    while (this.pending.size > 0 && !this.#isClosed) {
      const done = await Promise.all(this.#begin(this.pending.take(this.updatesAtOnce, 'oldest')))
      await (done.includes(false) ? sleep(RETRY_MS) : pace.pause())
    }
    this.#isWorking = false
  }

  /** Each resolves with false if it is pending again. */
  #begin(requests: readonly UpdateRequest[]): Promise<boolean>[] {
    return requests.map((request) => {
      const done: Promise<boolean> = this.update(request).then((updated) => {
        this.#taken.delete(done)
        return updated.ok || !this.retryLater(request, updated.error)
      })
      this.#taken.add(done)
      return done
    })
  }

  async #attempt(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const { sleep, log } = this.#parts
    const { failure } = this.#updater
    for (let attempt = 1; !this.#isClosed; attempt++) {
      const updated = await this.#updater.update(request)
      if (updated.ok) return updated
      // It remembers its failures too.
      this.#updater.forget()
      const { kind, detail } = updated.error
      if (!PASSING.has(kind))
        log.warn({ artifact: request.artifactDirectory, reason: detail }, failure)
      if (updated.error !== BUSY || attempt === BUSY_ATTEMPTS_MAX) return updated
      await sleep(BUSY_WAIT_MS)
    }
    return err(refusal('unavailable', 'This node is stopping.'))
  }

  #isQuiet(): boolean {
    return this.#parts.store.nowMs() - this.#changedMs >= QUIET_MS
  }
}

const PASSING: ReadonlySet<string> = new Set(['unavailable', 'outcome-unknown', 'no-space'])
