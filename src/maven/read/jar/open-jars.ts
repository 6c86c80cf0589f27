/** Caches the zip directories of recently browsed jars. A Javadoc page makes a dozen requests. */
import { boundedMap } from '../../../base/bounded-map.ts'
import type { Result } from '../../../base/result.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { FoundFile } from '../../store/found-file.ts'
import { budgeted } from '../../store/heap-budget.ts'
import type { JarReader, StoredJar } from './stored-jar.ts'

/** Limit on the entries of all cached directories, at 170 bytes each. Most jars have a few thousand. */
const ENTRIES_MAX = 1_200_000
const JARS_MAX = 8
const TTL_MS = 60_000

type OpenJar = { readonly reading: Promise<Result<StoredJar, Refusal>>; readonly entries: number }

export class OpenJars {
  readonly #reader: JarReader
  readonly #sleep: (ms: number) => Promise<void>
  readonly #entriesMax = budgeted('openJars', ENTRIES_MAX)
  /** The cached jars, keyed by SHA-256. A jar of any size fits alone. */
  readonly #cache = boundedMap<string, OpenJar>(this.#entriesMax, ({ entries }) =>
    Math.min(Math.max(entries, this.#entriesMax / JARS_MAX), this.#entriesMax),
  )

  constructor(reader: JarReader, sleep: (ms: number) => Promise<void>) {
    this.#reader = reader
    this.#sleep = sleep
  }

  async open(file: FoundFile): Promise<Result<StoredJar, Refusal>> {
    const { sha256 } = file.stored.record.sums
    const cached = this.#cache.get(sha256)
    if (cached !== undefined) return cached.reading
    const reading = this.#reader.read(file)
    this.#cache.set(sha256, { reading, entries: 0 })
    void this.#expireLater(sha256)
    const jar = await reading
    const wasCached = this.#cache.delete(sha256)
    if (jar.ok && wasCached) this.#cache.set(sha256, { reading, entries: jar.value.entries.size })
    return jar
  }

  async #expireLater(sha256: string): Promise<void> {
    await this.#sleep(TTL_MS)
    this.#cache.delete(sha256)
  }
}
