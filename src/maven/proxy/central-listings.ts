/**
 * Finds out what Central publishes. A request names a domain, or else only what Central has listed
 * itself, so that no internal name leaves the server.
 */
import { boundedMap } from '../../base/bounded-map.ts'
import { text } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Remotes } from '../../slice/index.ts'
import { METADATA_FILE } from '../model/layout.ts'
import { publicPartOf } from '../model/organisation.ts'
import { encodePath } from '../model/path.ts'
import { isVersionNumber } from '../model/version-membership.ts'
import { type ClaimTarget, groupIdOf } from '../policy/claims/claim-target.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { isOutage, isRateLimit } from './classification.ts'
import { parseListing } from './directory-listing.ts'
import { readStart } from './explanation.ts'

/** Central treats many listing requests as scraping. The burst is enough for a project's deploy. */
const PACE = { intervalMs: 1_000, burst: 30 }

/** Size limit of a listing. It has room for 50,000 entries in Central's format. */
const LISTING_BYTES_MAX = 8 * 1_024 * 1_024

/** The modules of a project need the same listings, and are deployed within minutes. */
const CACHE = { ageMsMax: 10 * 60_000, namesMax: 20_000 }

/** Entries of a groupId's directory that are opened to find an artifact among its subgroups. */
const SAMPLED_ENTRIES_MAX = 8

export type ListingParts = {
  readonly remotes: Remotes
  readonly clock: Clock
  readonly sleep: (ms: number) => Promise<void>
}

/** `directory` is the outermost one that Central lacks, unless it only holds something else. */
export type Answer =
  { readonly kind: 'published' } | { readonly kind: 'absent'; readonly directory?: string }

/** `unlisted` concerns one directory, and the other kinds the whole server. */
export type NoAnswer = { readonly kind: 'unlisted' | 'no-listings' | 'rate-limited' | 'failed' }

/** The names in a directory. A `missing` one got 404, and an `unlisted` one no usable page. */
type Listing = readonly string[] | 'missing' | 'unlisted'

const PUBLISHED = ok<Answer>({ kind: 'published' })
const SOMETHING_ELSE = ok<Answer>({ kind: 'absent' })
const UNLISTED = err<NoAnswer>({ kind: 'unlisted' })
const FAILED = err<NoAnswer>({ kind: 'failed' })

export class CentralListings {
  readonly #parts: ListingParts
  readonly #proxy: ProxyRepository
  readonly #cache = boundedMap<string, { readonly listing: Listing; readonly timeMs: number }>(
    CACHE.namesMax,
    ({ listing }) => listing.length,
  )
  #nextRequestMs = 0

  constructor(parts: ListingParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  async ask(target: ClaimTarget): Promise<Result<Answer, NoAnswer>> {
    let directory = publicPartOf(groupIdOf(target)).replaceAll('.', '/')
    let listed = await this.#list(directory)
    // A 404 is an answer only from a server that has listings, which `#list` has checked.
    if (listed.ok && listed.value === 'missing') return ok({ kind: 'absent', directory })
    const remaining = target.directory.slice(directory.length).split('/').filter(Boolean)
    for (;;) {
      if (!listed.ok) return listed
      if (typeof listed.value === 'string') return UNLISTED
      const name = remaining.shift()
      if (name === undefined) return this.#examine(target, listed.value)
      directory = directory === '' ? name : `${directory}/${name}`
      if (!listed.value.includes(`${name}/`)) return ok({ kind: 'absent', directory })
      listed = await this.#list(directory)
    }
  }

  /** Tells a groupId from an artifact or a mere parent of groupIds, which have the same path. */
  async #examine(
    { kind, directory }: ClaimTarget,
    names: readonly string[],
  ): Promise<Result<Answer, NoAnswer>> {
    if (kind === 'organisation') return PUBLISHED
    if (kind !== 'group') return isArtifact(names) ? PUBLISHED : SOMETHING_ELSE
    const children = names.filter((name) => name.endsWith('/')).map((name) => name.slice(0, -1))
    if (children.length > SAMPLED_ENTRIES_MAX) return PUBLISHED
    for (const child of children) {
      const listed = await this.#list(`${directory}/${child}`)
      if (!listed.ok) return listed
      if (typeof listed.value === 'string') return UNLISTED
      if (isArtifact(listed.value)) return PUBLISHED
    }
    return SOMETHING_ELSE
  }

  /** Lists a directory. If that yields nothing, the root shows whether the server has listings. */
  async #list(directory: string): Promise<Result<Listing, NoAnswer>> {
    const listed = await this.#cachedOrRequested(directory)
    if (!listed.ok || typeof listed.value !== 'string') return listed
    const root = await this.#cachedOrRequested('')
    if (!root.ok) return root
    return typeof root.value === 'string' ? err({ kind: 'no-listings' }) : listed
  }

  async #cachedOrRequested(directory: string): Promise<Result<Listing, NoAnswer>> {
    const { clock } = this.#parts
    const cached = this.#cache.get(directory)
    if (cached && clock.nowMs() - cached.timeMs < CACHE.ageMsMax) return ok(cached.listing)
    await this.#pace()
    const listed = await this.#request(directory === '' ? '' : `${encodePath(directory)}/`)
    if (listed.ok) this.#cache.set(directory, { listing: listed.value, timeMs: clock.nowMs() })
    return listed
  }

  async #pace(): Promise<void> {
    const { clock, sleep } = this.#parts
    const { intervalMs, burst } = PACE
    const nowMs = clock.nowMs()
    this.#nextRequestMs = Math.max(this.#nextRequestMs, nowMs - burst * intervalMs) + intervalMs
    if (this.#nextRequestMs > nowMs) await sleep(Math.min(this.#nextRequestMs - nowMs, intervalMs))
  }

  /** Requests a listing outside the proxy's queue and circuit breaker, so that no build suffers. */
  async #request(path: string): Promise<Result<Listing, NoAnswer>> {
    // The listing of another server, or of another directory, is no answer.
    let isRedirected = false
    const mayRedirect = () => {
      isRedirected = true
      return false
    }
    const sent = await this.#parts.remotes.get({ ...this.#proxy, mayRedirect }, path)
    if (!sent.ok) return isRedirected ? ok('unlisted') : FAILED
    const response = sent.value
    if (response.status !== 200) {
      response.discard()
      if (isRateLimit(response)) return err({ kind: 'rate-limited' })
      if (isOutage(response)) return FAILED
      return ok(response.status === 404 ? 'missing' : 'unlisted')
    }
    const page = await readStart(response.body, LISTING_BYTES_MAX).catch(() => undefined)
    if (page === undefined) return FAILED
    const names = page.length < LISTING_BYTES_MAX ? parseListing(text(page)) : []
    return ok(names.length > 0 ? names : 'unlisted')
  }
}

function isArtifact(names: readonly string[]): boolean {
  const isVersion = (name: string) => name.endsWith('/') && isVersionNumber(name.slice(0, -1))
  return names.includes(METADATA_FILE) || names.some(isVersion)
}
