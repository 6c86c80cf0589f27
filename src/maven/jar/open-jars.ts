/** The directories of the jars that people are reading: a page of Javadoc makes a dozen requests. */
import { err, type Result } from '../../base/result.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { FoundFile } from '../read/found-file.ts'
import type { ArtifactStore } from '../store/store.ts'
import { readJar, type StoredJar } from './stored-jar.ts'

/** A directory takes some megabytes at most, and mostly some hundred kilobytes. */
const JARS_MAX = 8
const KEPT_MS = 60_000

const READS_AT_ONCE = 2
const READS_WAITING_MAX = 64

export class OpenJars {
  readonly #store: ArtifactStore
  readonly #sleep: (ms: number) => Promise<void>
  readonly #reads = new Semaphore(READS_AT_ONCE, READS_WAITING_MAX)
  /** By SHA-256, the oldest first. */
  readonly #open = new Map<string, Promise<Result<StoredJar, Refusal>>>()

  constructor(store: ArtifactStore, sleep: (ms: number) => Promise<void>) {
    this.#store = store
    this.#sleep = sleep
  }

  async open(file: FoundFile): Promise<Result<StoredJar, Refusal>> {
    const { sha256 } = file.stored.record.sums
    const known = this.#open.get(sha256)
    if (known !== undefined) return known
    const reading = this.#read(file)
    this.#open.set(sha256, reading)
    const [oldest = ''] = this.#open.keys()
    if (this.#open.size > JARS_MAX) this.#open.delete(oldest)
    void this.#forgetLater(sha256)
    const jar = await reading
    if (!jar.ok) this.#open.delete(sha256)
    return jar
  }

  async #read(file: FoundFile): Promise<Result<StoredJar, Refusal>> {
    const jar = await this.#reads.take(() => readJar(this.#store, file))
    return jar ?? err(refusal('unavailable', 'Many jars are being opened. Try again.'))
  }

  async #forgetLater(sha256: string): Promise<void> {
    await this.#sleep(KEPT_MS)
    this.#open.delete(sha256)
  }
}
