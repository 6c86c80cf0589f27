import { SingleFlight } from '../../../base/single-flight.ts'
import type { ObjectStore } from '../../../storage/s3-client/index.ts'
import type { Report } from '../../report.ts'
import type { ChunkObjects } from './chunk-objects.driver.ts'
import type { OffloadedReads } from './offloaded-reads.driver.ts'
import type { Sample } from './offloader.driver.ts'
import { describeFailure } from './store-errors.ts'
import { ABSENT_KEY, type StoreOutage, TRIAL_PAUSE_MS } from './store-outage.driver.ts'

export type ReadProbeOptions = {
  readonly store: ObjectStore
  readonly objects: ChunkObjects
  readonly reads: OffloadedReads
  readonly outage: StoreOutage
  readonly sample: () => Sample | undefined
  /** Interval between checks while no read fails. */
  readonly checkMs: number
  readonly report: Report
}

const UNREADABLE = 'the object store cannot be read'
const READABLE = 'the object store is readable again'

/**
 * Checks periodically that this node can read from the object store, even when there are no
 * downloads.
 */
export class ReadProbe {
  readonly #options: ReadProbeOptions
  readonly #checks = new SingleFlight<void>()
  #checkedMs: number | undefined
  #failure: string | undefined

  constructor(options: ReadProbeOptions) {
    this.#options = options
  }

  /** The reason why the latest check failed, if it did. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** The reason why the store or one of its objects cannot be read, if any. */
  get readFailure(): string | undefined {
    const { reads, outage } = this.#options
    return reads.failedRead?.reason ?? this.#failure ?? outage.reason
  }

  /** True once a check has finished. */
  get isChecked(): boolean {
    return this.#checkedMs !== undefined
  }

  /** Runs a check if it is due. Call it regularly. */
  async advance(): Promise<void> {
    const elapsedMs = performance.now() - (this.#checkedMs ?? Number.NEGATIVE_INFINITY)
    const { checkMs } = this.#options
    const pauseMs = this.readFailure === undefined ? checkMs : Math.min(checkMs, TRIAL_PAUSE_MS)
    if (elapsedMs >= pauseMs) await this.check()
  }

  /** Probes the store, and logs when it becomes unreadable or recovers. Never rejects. */
  check(): Promise<void> {
    return this.#checks.run('', async () => {
      const { report } = this.#options
      const reason = await this.#tryRead()
      const wasFailing = this.#failure !== undefined
      if (reason !== undefined && !wasFailing) report('warn', UNREADABLE, { reason })
      if (reason === undefined && wasFailing) report('info', READABLE, {})
      this.#failure = reason
      this.#checkedMs = performance.now()
    })
  }

  /** Reads from the store. Returns the reason for a failure, or undefined on success. */
  async #tryRead(): Promise<string | undefined> {
    const { outage } = this.#options
    if (outage.reason !== undefined) await outage.runTrial()
    if (outage.reason !== undefined) return outage.reason
    try {
      await this.#read()
      return undefined
    } catch (cause) {
      return describeFailure(cause)
    }
  }

  async #read(): Promise<void> {
    const { store, objects, reads, outage } = this.#options
    await objects.checkStore()
    const sample = this.#options.sample()
    if (sample === undefined) await outage.observe(store.probe(ABSENT_KEY))
    else await outage.observe(reads.check(sample.name, sample.sizeBytes, false))
    // Retry the last failed read too, since an error may affect a single object, such as an
    // archived object.
    const { failedRead } = reads
    if (failedRead !== undefined) await reads.download(failedRead.blob, failedRead.chunk)
  }
}
