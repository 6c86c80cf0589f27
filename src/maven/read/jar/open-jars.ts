/**
 * The directories of the jars that people are reading: a page of Javadoc makes a dozen requests.
 */
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { FoundFile } from '../../store/found-file.ts'
import type { JarReader, StoredJar } from './stored-jar.ts'

/** A directory takes some megabytes at most, and mostly some hundred kilobytes. */
const JARS_MAX = 8
const KEPT_MS = 60_000

export class OpenJars {
  readonly #jars: JarReader
  readonly #sleep: (ms: number) => Promise<void>
  /** Keyed by SHA-256. */
  readonly #open = boundedMap<string, Promise<Result<StoredJar, Refusal>>>(JARS_MAX)

  constructor(jars: JarReader, sleep: (ms: number) => Promise<void>) {
    this.#jars = jars
    this.#sleep = sleep
  }

  async open(file: FoundFile): Promise<Result<StoredJar, Refusal>> {
    const { sha256 } = file.stored.record.sums
    const known = this.#open.get(sha256)
    if (known !== undefined) return known
    const reading = this.#jars.read(file)
    this.#open.set(sha256, reading)
    void this.#forgetLater(sha256)
    const jar = await reading
    if (!jar.ok) this.#open.delete(sha256)
    return jar
  }

  async #forgetLater(sha256: string): Promise<void> {
    await this.#sleep(KEPT_MS)
    this.#open.delete(sha256)
  }
}
