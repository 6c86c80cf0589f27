/**
 * Keeps an up-to-date copy of the advisories and dismissals in memory, so that requests need not
 * wait.
 */
import { ControlFollower } from '../../../base/control-follower.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { Mutex } from '../../../base/mutex.ts'
import { haveSameItems, type KeyedEntry } from '../../../base/parsed-entries.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { AdvisorySet } from './advisory-set.ts'
import { Dismissals } from './dismissals.ts'
import { Matcher } from './matcher.ts'
import { PREFIX, type Records, recordDecoder, type SetRecord, statusOf } from './records.ts'
import { loadIndex } from './set-index.ts'

export type AdvisoryStoreOptions = {
  readonly control: ControlStore
  readonly store: ArtifactStore
  readonly jobs: Jobs
  readonly sleep: (ms: number) => Promise<void>
}

export class AdvisoryStore {
  readonly #options: AdvisoryStoreOptions
  readonly #follower: ControlFollower
  readonly #loadMutex = new Mutex()
  readonly #loadJob: Job
  readonly #listeners: (() => void)[] = []
  readonly #decode = recordDecoder()
  #records = this.#decode([])
  #loaded: { readonly record: SetRecord; readonly set: AdvisorySet } | undefined
  #matcher: Matcher | undefined

  constructor(options: AdvisoryStoreOptions) {
    const { control, sleep, jobs } = options
    this.#options = options
    this.#follower = new ControlFollower({ control, sleep })
    this.#loadJob = jobs.add({
      name: 'advisories-load',
      run: () => this.#load(),
      failure: 'the advisories could not be loaded',
    })
    this.#rebuildMatcher()
  }

  /**
   * Starts following the control state. Resolves once it is known whether an advisory set exists.
   * The set itself is loaded in the background.
   */
  open(): Promise<void> {
    return this.#follower.followAll(PREFIX, (entries) => this.#use(entries))
  }

  close(): void {
    this.#follower.close()
  }

  /** Registers a listener that is called after the records have changed. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** The records as this node last read them. */
  get records(): Records {
    return this.#records
  }

  /**
   * The matcher in memory. During an update it still uses the previous set. Undefined if a set
   * exists but this node has not loaded any yet.
   */
  get matcher(): Matcher | undefined {
    return this.#matcher
  }

  /** Returns a matcher for the committed set and dismissals, and loads the set if necessary. */
  async current(): Promise<Result<Matcher, Refusal>> {
    const read = await this.read()
    return read.ok ? this.#load() : read
  }

  /** Reads the committed records. Their dismissals are in effect on this node when it resolves. */
  async read(): Promise<Result<Records, Refusal>> {
    const listed = await this.#options.control.list(PREFIX)
    return listed.ok ? ok(this.#use(listed.value)) : err(storeRefusal(listed.error))
  }

  #use(entries: readonly KeyedEntry[]): Records {
    const records = this.#decode(entries)
    if (haveSameItems(Object.values(records), Object.values(this.#records))) return this.#records
    this.#records = records
    this.#rebuildMatcher()
    if (this.#records.set !== undefined) this.#loadJob.start(0)
    for (const listener of this.#listeners) listener()
    return this.#records
  }

  /**
   * Writes to the control state and rereads the records. Returns false if a precondition failed.
   */
  async write(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[] = [],
  ): Promise<Result<boolean, Refusal>> {
    const { control, store } = this.#options
    const requestId = store.newRequestId()
    const written = await control.write(operations, { preconditions, requestId })
    if (!written.ok && written.error.kind !== 'conflict') return err(storeRefusal(written.error))
    await this.read()
    return ok(written.ok)
  }

  #load(): Promise<Result<Matcher, Refusal>> {
    const { store, sleep } = this.#options
    return this.#loadMutex.run(async () => {
      const record = this.#records.set?.value
      if (record !== undefined && record.index.digest !== this.#loaded?.record.index.digest) {
        const set = await loadIndex(store.blobs, record.index.digest, sleep)
        if (!set.ok) {
          // An update may have released the index blob while it was being read.
          await this.read()
          const isCurrent = record.index.digest === this.#records.set?.value.index.digest
          return err(isCurrent ? loadError(set.error) : LOADING)
        }
        this.#loaded = { record, set: set.value }
        this.#rebuildMatcher()
      }
      return this.#matcher === undefined ? err(LOADING) : ok(this.#matcher)
    })
  }

  #rebuildMatcher(): void {
    const { set, download, dismissals, exemptions } = this.#records
    const previous = this.#loaded
    // The record can change while its index stays the same, such as after a check for updates.
    if (previous !== undefined && previous.record.index.digest === set?.value.index.digest) {
      this.#loaded = { record: set.value, set: previous.set }
    }
    const loaded = this.#loaded
    if (set !== undefined && loaded === undefined) {
      this.#matcher = undefined
      return
    }
    this.#matcher = new Matcher({
      set: loaded?.set ?? new AdvisorySet(),
      status: loaded && statusOf(loaded.record, download?.value),
      dismissals: new Dismissals(dismissals),
      exemptions,
      // Dismissals expire by the node's wall clock, as tokens do.
      nowMs: () => this.#options.store.wallMs(),
    })
  }
}

export const LOADING = refusal('unavailable', 'This node is loading the advisories. Try again.')

function loadError(cause: Refusal): Refusal {
  if (cause.kind !== 'corrupt') return cause
  const detail = 'The stored advisories are damaged. Load them again: aether advisories update'
  return refusal('unavailable', detail)
}
