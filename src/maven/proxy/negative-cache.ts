/** The negative cache of proxy repositories: the files that count as missing at an upstream. */
import { backOffMs } from '../../base/back-off.ts'
import { boundedMap } from '../../base/bounded-map.ts'
import { isMainFile } from '../model/file-fact.ts'
import { isRelease, type LayoutPath } from '../model/layout.ts'
import { budgeted } from '../store/heap-budget.ts'

/** Lifetime of a cached miss. It doubles with each consecutive miss. */
const MISS_TTL = { firstMs: 60_000, maxMs: 6 * 60 * 60_000 }

/** The lifetime for a release's POM or main file, which a job may be waiting for. */
const RELEASE_MISS_TTL = { ...MISS_TTL, maxMs: 2 * 60_000 }

/** Entry limit. Each entry takes a few hundred bytes. */
const ENTRIES_MAX = 50_000

type CachedMiss = {
  readonly sinceMs: number
  readonly misses: number
  readonly ttlMs: number
  /** The redirect target, if another proxy's rules prevented following the redirect. */
  readonly excludedUrl: string | undefined
}

/** `withheld`: the upstream denied the file or did not deliver it intact, so it may have it. */
export type LastResponse = 'missing' | 'withheld'

/** An in-memory cache of missing files. Each node has its own. */
export class NegativeCache {
  readonly #entries = boundedMap<string, CachedMiss>(budgeted('misses', ENTRIES_MAX))
  readonly #withheld = boundedMap<string, true>(budgeted('misses', ENTRIES_MAX))

  /** Returns the upstream's last response for a file that it has not supplied, however old. */
  lastResponse(key: string): LastResponse | undefined {
    if (this.#withheld.has(key)) return 'withheld'
    const entry = this.#entries.get(key)
    return entry === undefined || entry.excludedUrl !== undefined ? undefined : 'missing'
  }

  addWithheld(key: string): void {
    this.#withheld.set(key, true)
  }

  /** Returns the number of consecutive misses for the file, or 0 if the entry has expired. */
  consecutiveMisses(key: string, nowMs: number): number {
    const entry = this.#entries.get(key)
    if (entry === undefined) return 0
    const ageMs = nowMs - entry.sinceMs
    return ageMs >= 0 && ageMs < entry.ttlMs ? entry.misses : 0
  }

  /** Records that the upstream does not have the file. Returns the number of consecutive misses. */
  add(key: string, path: LayoutPath, nowMs: number, excludedUrl?: string): number {
    const misses = (this.#entries.get(key)?.misses ?? 0) + 1
    const ttlMs = backOffMs(isEssential(path) ? RELEASE_MISS_TTL : MISS_TTL, misses)
    this.#entries.set(key, { sinceMs: nowMs, misses, ttlMs, excludedUrl })
    this.#withheld.delete(key)
    return misses
  }

  excludedUrl(key: string): string | undefined {
    return this.#entries.get(key)?.excludedUrl
  }

  forgetPrefix(prefix: string): void {
    for (const key of [...this.#entries.keys()]) {
      if (key.startsWith(prefix)) this.#entries.delete(key)
    }
  }

  forget(key: string): void {
    this.#withheld.delete(key)
    this.#entries.delete(key)
  }

  /** Forgets the missing files of an artifact, for all upstreams. */
  forgetArtifact(artifactDirectory: string): void {
    for (const key of [...this.#entries.keys()])
      if (key.includes(`/${artifactDirectory}/`)) this.#entries.delete(key)
  }

  /** Forgets the missing files that are directly in these directories. */
  forgetDirectories(directories: ReadonlySet<string>): void {
    if (directories.size === 0) return
    for (const key of [...this.#entries.keys()]) {
      if (directories.has(key.slice(0, key.lastIndexOf('/')))) this.#entries.delete(key)
    }
  }
}

function isEssential(path: LayoutPath): boolean {
  if (path.kind !== 'artifact' || !isRelease(path) || path.signatureOf !== undefined) return false
  const { classifier, extension } = path.coordinates
  return extension === 'pom' || isMainFile({ classifier, extension })
}
