import { SingleFlight } from '../../../base/single-flight.ts'
import type { ObjectStore } from '../../../storage/s3-client/index.ts'
import type { Report } from '../../report.ts'
import { type ChunkObjects, describeFailure } from './chunk-objects.driver.ts'
import type { OffloadedReads } from './offloaded-reads.driver.ts'
import type { Sample } from './offloader.driver.ts'

export type ReadProbeOptions = {
  readonly store: ObjectStore
  readonly objects: ChunkObjects
  readonly reads: OffloadedReads
  readonly sample: () => Sample | undefined
  /** The time between two checks. */
  readonly checkMs: number
  readonly report: Report
}

/** Without a chunk to ask for, "no such key" shows that the store answers and takes our keys. */
const ABSENT_KEY = 'aether-probe'

const UNREADABLE = 'the object store cannot be read'
const READABLE = 'the object store is readable again'

/** Finds out whether this node can read from the store, also while no build asks for anything. */
export class ReadProbe {
  readonly #options: ReadProbeOptions
  readonly #checks = new SingleFlight<void>()
  #checkedMs: number | undefined
  #failure: string | undefined

  constructor(options: ReadProbeOptions) {
    this.#options = options
  }

  /** Why the latest check has failed. */
  get failure(): string | undefined {
    return this.#failure
  }

  /** Whether any check has ended. */
  get isChecked(): boolean {
    return this.#checkedMs !== undefined
  }

  /** Checks if that is due. Call it regularly. */
  async advance(): Promise<void> {
    const sinceMs = performance.now() - (this.#checkedMs ?? Number.NEGATIVE_INFINITY)
    if (sinceMs >= this.#options.checkMs) await this.check()
  }

  /** Never rejects. */
  check(): Promise<void> {
    return this.#checks.of('', async () => {
      const { report } = this.#options
      const reason = await this.#read().then(() => undefined, describeFailure)
      if (reason !== undefined && this.#failure === undefined)
        report('warn', UNREADABLE, { reason })
      if (reason === undefined && this.#failure !== undefined) report('info', READABLE, {})
      this.#failure = reason
      this.#checkedMs = performance.now()
    })
  }

  async #read(): Promise<void> {
    const { store, objects, reads } = this.#options
    await objects.checkStore()
    const sample = this.#options.sample()
    if (sample === undefined) await store.probe(ABSENT_KEY)
    else await reads.check(sample.name, sample.sizeBytes, false)
    // A refusal may concern one object alone, such as an archived one.
    const { failedRead } = reads
    if (failedRead !== undefined) await reads.download(failedRead.blob, failedRead.chunk)
  }
}
