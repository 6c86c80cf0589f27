/** The negative cache of proxy repositories: the files that an upstream answered with 404. */
import { backOffMs } from '../../base/back-off.ts'
import { boundedMap } from '../../base/bounded-map.ts'

/** How long a missing file is remembered: this, and twice as long after each confirmation. */
const BELIEVED = { firstMs: 60_000, maxMs: 6 * 60 * 60_000 }

/** Each takes a few hundred bytes. */
const KNOWN_MAX = 50_000

type CachedMiss = {
  readonly sinceMs: number
  readonly misses: number
  /** The URL of a redirect that another proxy's rules have stopped. */
  readonly excludedUrl: string | undefined
}

/** Each node has its own, in memory. */
export class NegativeCache {
  readonly #known = boundedMap<string, CachedMiss>(KNOWN_MAX)

  /** How many times in a row the upstream did not have the file; 0 when that is too long ago. */
  countMiss(key: string, nowMs: number): number {
    const known = this.#known.get(key)
    if (known === undefined) return 0
    const believedMs = backOffMs(BELIEVED, known.misses)
    const passedMs = nowMs - known.sinceMs
    return passedMs >= 0 && passedMs < believedMs ? known.misses : 0
  }

  /** Records that the upstream does not have the file. Returns how many times in a row. */
  add(key: string, nowMs: number, excludedUrl?: string): number {
    const misses = (this.#known.get(key)?.misses ?? 0) + 1
    this.#known.set(key, { sinceMs: nowMs, misses, excludedUrl })
    return misses
  }

  excludedUrl(key: string): string | undefined {
    return this.#known.get(key)?.excludedUrl
  }

  forgetPrefix(prefix: string): void {
    for (const key of [...this.#known.keys()]) if (key.startsWith(prefix)) this.#known.delete(key)
  }

  forget(key: string): void {
    this.#known.delete(key)
  }

  /** Forgets the missing files of an artifact, whichever upstream did not have them. */
  forgetArtifact(artifactDirectory: string): void {
    for (const key of [...this.#known.keys()])
      if (key.includes(`/${artifactDirectory}/`)) this.#known.delete(key)
  }

  /** Forgets the missing files in these directories. */
  forgetBelow(directories: ReadonlySet<string>): void {
    if (directories.size === 0) return
    for (const key of [...this.#known.keys()]) {
      if (directories.has(key.slice(0, key.lastIndexOf('/')))) this.#known.delete(key)
    }
  }
}
