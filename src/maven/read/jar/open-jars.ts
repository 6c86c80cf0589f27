/** Caches the zip directories of recently browsed jars. A Javadoc page makes a dozen requests. */
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { FoundFile } from '../../store/found-file.ts'
import type { JarReader, StoredJar } from './stored-jar.ts'

/**
 * Maximum number of cached directories. Most take a few hundred kilobytes, some a few megabytes.
 */
const JARS_MAX = 8
const TTL_MS = 60_000

export class OpenJars {
  readonly #reader: JarReader
  readonly #sleep: (ms: number) => Promise<void>
  /** The cached jars, keyed by SHA-256. */
  readonly #cache = boundedMap<string, Promise<Result<StoredJar, Refusal>>>(JARS_MAX)

  constructor(reader: JarReader, sleep: (ms: number) => Promise<void>) {
    this.#reader = reader
    this.#sleep = sleep
  }

  async open(file: FoundFile): Promise<Result<StoredJar, Refusal>> {
    const { sha256 } = file.stored.record.sums
    const cached = this.#cache.get(sha256)
    if (cached !== undefined) return cached
    const reading = this.#reader.read(file)
    this.#cache.set(sha256, reading)
    void this.#expireLater(sha256)
    const jar = await reading
    if (!jar.ok) this.#cache.delete(sha256)
    return jar
  }

  async #expireLater(sha256: string): Promise<void> {
    await this.#sleep(TTL_MS)
    this.#cache.delete(sha256)
  }
}
