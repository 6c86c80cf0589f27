/** Indexes what this node has changed: in the background, and at once for a search. */
import type { MapOperation } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { Log } from '../../slice/index.ts'
import type { JarReader } from '../jar/stored-jar.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { Repositories } from '../repositories/repository.ts'
import { StoredPoms } from '../stored/stored-poms.ts'
import { type UpdateRequest, updateArtifact } from './artifact-update.ts'
import { BUSY, type WriterParts } from './index-writer.ts'
import { PendingChanges } from './pending-changes.ts'

export type IndexerParts = WriterParts & {
  readonly repositories: Repositories
  readonly jars: JarReader
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
  /** Waits a moment, and resolves with whether the process had other work meanwhile. */
  readonly isLoaded: () => Promise<boolean>
}

/** The files of a version arrive within this time of each other, and are indexed together. */
const QUIET_MS = 1_000

/** While deploys go on, indexing is put off for this long. */
const POSTPONED_MS_MAX = 30_000

/** Beside deploys or downloads, indexing takes a tenth of the time. */
const BUSY_PAUSE_FACTOR = 9

/** Enough to share syncs. Deploys wait behind no more than these. */
export const UPDATES_AT_ONCE = 8

/** What a search indexes before it answers: the modules of a large build. */
const CAUGHT_UP_MAX = 32

/** With more than that it cannot be complete anyway, and takes only the very latest. */
const BEHIND_CAUGHT_UP_MAX = 2

/** While another node writes the same artifact. */
const BUSY_ATTEMPTS_MAX = 10
const BUSY_WAIT_MS = 25

/** After a failure, such as a lost quorum or a full disk. */
const RETRY_MS = 5_000

/** Modules share parents and BOMs, which are parsed once for so many artifacts. */
const POM_USES_MAX = 64

export class Indexer {
  readonly pending = new PendingChanges()
  readonly #parts: IndexerParts
  /** The latest update of each artifact. */
  readonly #running = new Map<string, Promise<unknown>>()
  /** The updates of pending changes. */
  readonly #taken = new Set<Promise<boolean>>()
  readonly #poms = new Map<string, StoredPoms>()
  #pomUses = 0
  #changedMs = 0
  #isWorking = false
  #isClosed = false

  constructor(parts: IndexerParts) {
    this.#parts = parts
  }

  get isBehind(): boolean {
    return this.pending.size + this.#taken.size > 0
  }

  /** Called for each write to the records, so it only takes a note. True if that was needed. */
  note(partitionKey: string, operations: readonly MapOperation[]): boolean {
    if (!this.pending.note(partitionKey, operations)) return false
    this.#changedMs = this.#parts.store.nowMs()
    if (this.#poms.size > 0) this.#poms.clear()
    if (!this.#isWorking) void this.#work()
    return true
  }

  /** Indexes the latest changes now, and waits for those under way. */
  async catchUp(): Promise<void> {
    const count = this.pending.size > CAUGHT_UP_MAX ? BEHIND_CAUGHT_UP_MAX : CAUGHT_UP_MAX
    if (this.#taken.size < CAUGHT_UP_MAX) void this.#begin(this.pending.take(count, 'newest'))
    await Promise.all(this.#taken)
  }

  /** Resolves with whether the directory has files. Never rejects. */
  update(request: UpdateRequest): Promise<Result<boolean, Refusal>> {
    const key = `${request.repository}/${request.artifactDirectory}`
    const updated = Promise.resolve(this.#running.get(key))
      .then(() => this.#attempt(request))
      .catch((cause) => {
        if (!this.#isClosed) this.#parts.log.error({ err: cause, artifact: key }, FAILED)
        return err(refusal('corrupt', `${key} cannot be indexed.`))
      })
      .finally(() => {
        if (this.#running.get(key) === updated) this.#running.delete(key)
        if (this.#running.size === 0 && this.pending.size === 0) this.#poms.clear()
      })
    this.#running.set(key, updated)
    return updated
  }

  /** Gives way to builds after background work that began at `startMs`. */
  async pause(startMs: number): Promise<void> {
    const { store, sleep, isLoaded } = this.#parts
    const workedMs = Math.min(store.nowMs() - startMs, QUIET_MS)
    if (!this.#isQuiet() || (await isLoaded())) await sleep(BUSY_PAUSE_FACTOR * workedMs)
  }

  /** Tries the request again later, if its failure may pass. Returns whether it will. */
  retryLater(request: UpdateRequest, why: Refusal): boolean {
    if (!PASSING.has(why.kind)) return false
    this.pending.restore(request)
    if (!this.#isWorking) void this.#work()
    return true
  }

  close(): void {
    this.#isClosed = true
  }

  async #work(): Promise<void> {
    const { store, sleep } = this.#parts
    this.#isWorking = true
    for (let waitedMs = 0; waitedMs < POSTPONED_MS_MAX; waitedMs += QUIET_MS) {
      await sleep(QUIET_MS)
      if (this.#isQuiet()) break
    }
    while (this.pending.size > 0 && !this.#isClosed) {
      const startMs = store.nowMs()
      const done = await Promise.all(this.#begin(this.pending.take(UPDATES_AT_ONCE, 'oldest')))
      await (done.includes(false) ? sleep(RETRY_MS) : this.pause(startMs))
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
    const { store, space, serverId, repositories, jars, sleep, log } = this.#parts
    const isHosted = repositories.hosted().some(({ name }) => name === request.repository)
    for (let attempt = 1; !this.#isClosed; attempt++) {
      const poms = this.#pomsFor(request.repository)
      const updated = await updateArtifact(
        { store, space, serverId, isHosted, poms, jars },
        request,
      )
      if (updated.ok) return updated
      // They remember their failures.
      this.#poms.clear()
      const { kind, detail } = updated.error
      if (!PASSING.has(kind))
        log.warn({ artifact: request.artifactDirectory, reason: detail }, FAILED)
      if (updated.error !== BUSY || attempt === BUSY_ATTEMPTS_MAX) return updated
      await sleep(BUSY_WAIT_MS)
    }
    return err(refusal('unavailable', 'This node is stopping.'))
  }

  /** Parents and BOMs may be in any repository. Postings name those, and readers' rights apply. */
  #pomsFor(repository: string): StoredPoms {
    const { store, repositories } = this.#parts
    if (++this.#pomUses % POM_USES_MAX === 0) this.#poms.clear()
    const known = this.#poms.get(repository)
    if (known !== undefined) return known
    const all = [...repositories.hosted(), ...repositories.proxies()].map(({ name }) => name)
    const poms = new StoredPoms(store, () => [...new Set([repository, ...all])])
    this.#poms.set(repository, poms)
    return poms
  }

  #isQuiet(): boolean {
    return this.#parts.store.nowMs() - this.#changedMs >= QUIET_MS
  }
}

const PASSING: ReadonlySet<string> = new Set(['unavailable', 'outcome-unknown', 'no-space'])

const FAILED = 'an artifact cannot be indexed, so searches may miss it'
