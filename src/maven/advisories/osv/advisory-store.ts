/** Keeps this node's copy of the advisories and dismissals current, so that no request waits. */
import { ControlFollower } from '../../../base/control-follower.ts'
import type { Job, Jobs } from '../../../base/jobs.ts'
import { Mutex } from '../../../base/mutex.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { AdvisorySet } from './advisory-set.ts'
import { Dismissals } from './dismissals.ts'
import { Matcher } from './matcher.ts'
import { PREFIX, parseRecords, type Records, type SetRecord, statusOf } from './records.ts'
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
  readonly #loading = new Mutex()
  readonly #loadJob: Job
  readonly #listeners: (() => void)[] = []
  #records: Records = parseRecords([])
  /** The revisions of the records, which tell whether they have changed. */
  #revisions = ''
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
    this.#rebuild()
  }

  /** Resolves when it is known whether there is a set. That is loaded in the background. */
  open(): Promise<void> {
    return this.#follower.follow(PREFIX, () => this.#follower.answer(() => this.read()))
  }

  close(): void {
    this.#follower.close()
  }

  /** The listener is called when the records have changed. */
  onChange(listener: () => void): void {
    this.#listeners.push(listener)
  }

  /** The records as this node has last seen them. */
  get records(): Records {
    return this.#records
  }

  /**
   * What is in memory: during an update still the previous set. Undefined while there is a set and
   * this node has loaded none.
   */
  get matcher(): Matcher | undefined {
    return this.#matcher
  }

  /** The committed set and dismissals. */
  async current(): Promise<Result<Matcher, Refusal>> {
    const read = await this.read()
    return read.ok ? this.#load() : read
  }

  /** The committed records. Their dismissals are in force on this node when this resolves. */
  async read(): Promise<Result<Records, Refusal>> {
    const listed = await this.#options.control.list(PREFIX)
    if (!listed.ok) return err(storeRefusal(listed.error))
    const revisions = listed.value.map(({ revision }) => revision).join()
    if (revisions === this.#revisions) return ok(this.#records)
    this.#revisions = revisions
    this.#records = parseRecords(listed.value)
    this.#rebuild()
    if (this.#records.set !== undefined) this.#loadJob.start(0)
    for (const listener of this.#listeners) listener()
    return ok(this.#records)
  }

  /** Resolves with false when a precondition did not hold. */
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
    return this.#loading.run(async () => {
      const record = this.#records.set?.value
      if (record !== undefined && record.index.digest !== this.#loaded?.record.index.digest) {
        const set = await loadIndex(store.blobs, record.index.digest, sleep)
        if (!set.ok) {
          // An update may have released the index while it was read.
          await this.read()
          const isCurrent = record.index.digest === this.#records.set?.value.index.digest
          return err(isCurrent ? notLoaded(set.error) : LOADING)
        }
        this.#loaded = { record, set: set.value }
        this.#rebuild()
      }
      return this.#matcher === undefined ? err(LOADING) : ok(this.#matcher)
    })
  }

  #rebuild(): void {
    const { set, download, dismissals, exemptions } = this.#records
    if (
      this.#loaded !== undefined &&
      this.#loaded.record.index.digest === set?.value.index.digest
    ) {
      this.#loaded = { record: set.value, set: this.#loaded.set }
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
      // A dismissal ends by the node's own clock, like a token.
      nowMs: () => this.#options.store.wallMs(),
    })
  }
}

export const LOADING = refusal('unavailable', 'This node is loading the advisories. Try again.')

function notLoaded(why: Refusal): Refusal {
  if (why.kind !== 'corrupt') return why
  const detail = 'The stored advisories are damaged. Load them again: aether advisories update'
  return refusal('unavailable', detail)
}
