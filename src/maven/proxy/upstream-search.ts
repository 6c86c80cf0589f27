/** Requests a file from a group's upstreams in order, and combines their responses. */
import { err, ok, type Result } from '../../base/result.ts'
import { type ArtifactPath, type OtherPath, parseLayout } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { RedirectTarget } from '../repositories/redirect-target.ts'
import {
  type ProxyRepository,
  proxiesOf,
  type Repository,
  standingInFor,
} from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import type { ArrivingFile } from './arriving-file.ts'
import { isSkippable } from './classification.ts'
import { ABSENT, type FetchOutcome } from './fetch-outcome.ts'
import { isKnownToLack, type KnownAbsenceParts } from './known-absence.ts'
import type { OfflineAnswers } from './offline-answers.ts'

export type UpstreamSearchParts = KnownAbsenceParts & {
  readonly facts: FactSource
  readonly offline: OfflineAnswers
}

export type SearchResult<Found> = Result<FetchOutcome | Found, Refusal>

type SearchRequest<Found> = {
  readonly repository: Repository
  readonly layout: ArtifactPath | OtherPath
  /** The upstreams that may supply the file, in the group's order. */
  readonly upstreams: readonly ProxyRepository[]
  /** The upstreams that are not skipped when they fail, even without credentials. */
  readonly owners: readonly ProxyRepository[]
  readonly fetch: (proxy: ProxyRepository) => Promise<SearchResult<Found>>
}

/** The reason why an upstream has not supplied the file. */
type Miss =
  | { readonly kind: 'absent' }
  /** The file was not requested yet, because the request would have to wait. */
  | { readonly kind: 'paused' }
  /** The upstream is down or rejects its password, but is known to lack the file. */
  | { readonly kind: 'ignored' }
  /**
   * `failed` stops the search unless its error has `maySkip`. `unknown`: the proxy is offline, or
   * the request has looped. `excluded`: another proxy's rule stopped a redirect.
   */
  | { readonly kind: 'failed' | 'unknown' | 'excluded'; readonly refusal: Refusal }

/** The kinds of miss that are reported as errors, most important first. */
const REPORTED_MISS_KINDS = ['failed', 'unknown', 'excluded'] as const

/**
 * The search for one file. It returns `absent` only if none of the upstreams that decide the result
 * has the file or has failed.
 */
export class UpstreamSearch<Found extends ArrivingFile> {
  readonly #parts: UpstreamSearchParts
  readonly #request: SearchRequest<Found>
  readonly #misses = new Map<ProxyRepository, Miss>()

  constructor(parts: UpstreamSearchParts, request: SearchRequest<Found>) {
    this.#parts = parts
    this.#request = request
  }

  async run(): Promise<SearchResult<Found>> {
    const { upstreams, owners, layout } = this.#request
    const { copies } = this.#parts
    for (const proxy of upstreams) {
      const isPaused = copies.isPaused(proxy, layout)
      if (!isPaused && !(await copies.isLoginRejected(proxy, layout))) continue
      if (await this.#isKnownToLack(proxy)) this.#misses.set(proxy, { kind: 'ignored' })
      else if (isPaused && isSkippable(proxy) && !owners.includes(proxy))
        this.#misses.set(proxy, { kind: 'paused' })
    }
    const found = await this.#findIn(upstreams.filter((proxy) => !this.#misses.has(proxy)))
    if (found !== undefined) return found
    if (upstreams.every((proxy) => this.#misses.get(proxy)?.kind === 'absent')) return ABSENT
    const deciding = await this.#decidingUpstreams()
    if (!deciding.ok) return deciding
    return (await this.#findIn(deciding.value)) ?? this.#responseFor(deciding.value)
  }

  /**
   * Requests the file from each of the upstreams that has not responded yet. Stops when the file is
   * found, or at a failure that must not be skipped.
   */
  async #findIn(upstreams: readonly ProxyRepository[]): Promise<SearchResult<Found> | undefined> {
    for (const proxy of upstreams) {
      const earlierMiss = this.#misses.get(proxy)
      const hasResponded = earlierMiss !== undefined && earlierMiss.kind !== 'paused'
      const result = hasResponded ? err(earlierMiss) : await this.#fetchFrom(proxy)
      if (result.ok) return result
      const miss = result.error
      this.#misses.set(proxy, miss)
      if (miss.kind !== 'failed') continue
      if (!miss.refusal.maySkip || this.#request.owners.includes(proxy)) break
    }
    return undefined
  }

  async #fetchFrom(proxy: ProxyRepository): Promise<Result<FetchOutcome | Found, Miss>> {
    const { upstreams, layout, fetch } = this.#request
    const earlier = upstreams.slice(0, upstreams.indexOf(proxy))
    const skipped = earlier.filter((each) => isSkipped(this.#misses.get(each)))
    const found = proxy.offline
      ? await this.#parts.offline.lookUp(proxy, layout)
      : await fetch(standingInFor(proxy, skipped))
    if (found.ok) {
      if (found.value.kind !== 'absent') return found
      return err(await this.#classifyAbsence(proxy))
    }
    const { kind, isUpstreamDown } = found.error
    if (isUpstreamDown && (await this.#isKnownToLack(proxy))) return err({ kind: 'ignored' })
    const isUnknown = proxy.offline ? kind === 'withheld' : kind === 'looped'
    return err({ kind: isUnknown ? 'unknown' : 'failed', refusal: found.error })
  }

  #isKnownToLack(proxy: ProxyRepository): Promise<boolean> {
    return isKnownToLack(this.#parts, this.#request, proxy)
  }

  /** Distinguishes a missing file from a redirect that another proxy's rules have stopped. */
  async #classifyAbsence(proxy: ProxyRepository): Promise<Miss> {
    const { repository, layout } = this.#request
    const target = proxy.offline ? undefined : this.#parts.copies.excludedBy(proxy, layout)
    if (target === undefined) return { kind: 'absent' }
    const offlineRefusal = await this.#parts.offline.findRefusal([target.proxy], layout)
    if (offlineRefusal !== undefined) return { kind: 'unknown', refusal: offlineRefusal }
    return { kind: 'excluded', refusal: excludedRefusal(repository, proxy, target) }
  }

  /**
   * Returns the upstreams whose responses decide the result. Normally these are all that are not
   * ignored. For an optional file, such as a sources jar, they are those that have supplied its
   * version, if any have, so that one failing member does not fail every build that merely looks
   * for such a file.
   */
  async #decidingUpstreams(): Promise<Result<readonly ProxyRepository[], Refusal>> {
    const { upstreams, layout } = this.#request
    const isDeciding = (proxy: ProxyRepository) => this.#misses.get(proxy)?.kind !== 'ignored'
    if (upstreams.length < 2 || layout.kind !== 'artifact' || !isOptional(layout)) {
      return ok(upstreams.filter(isDeciding))
    }
    const { facts, copies } = this.#parts
    const { directory, coordinates, fileVersion, baseVersion } = layout
    const pom = parseLayout(`${directory}/${coordinates.artifactId}-${fileVersion}.pom`)
    const suppliers: ProxyRepository[] = []
    for (const proxy of upstreams) {
      // A client receives a POM before its record is written.
      const isArriving = pom.kind === 'artifact' && copies.verified(proxy, pom) !== undefined
      const artifactFacts = await facts.of(proxy.name, layout.artifactDirectory)
      if (!artifactFacts.ok) return artifactFacts
      const isStored = artifactFacts.value.files.some((file) => file.baseVersion === baseVersion)
      if (isArriving || isStored) suppliers.push(proxy)
    }
    return ok((suppliers.length > 0 ? suppliers : upstreams).filter(isDeciding))
  }

  #responseFor(upstreams: readonly ProxyRepository[]): SearchResult<never> {
    const misses = upstreams.map((proxy) => this.#misses.get(proxy))
    for (const kind of REPORTED_MISS_KINDS) {
      for (const miss of misses) {
        if (miss?.kind === kind) return err(miss.refusal)
      }
    }
    return ABSENT
  }
}

function isSkipped(miss: Miss | undefined): boolean {
  return miss?.kind === 'paused' || miss?.kind === 'failed' || miss?.kind === 'ignored'
}

function isOptional({ coordinates: { classifier, extension } }: ArtifactPath): boolean {
  return classifier === 'sources' || classifier === 'javadoc' || extension === 'module'
}

function excludedRefusal(
  repository: Repository,
  from: ProxyRepository,
  { proxy, exclusion }: RedirectTarget,
): Refusal {
  // The caller may not have permission to see the other proxy.
  const isVisible = proxiesOf(repository).some(({ name }) => name === proxy.name)
  const target = isVisible ? `'${proxy.name}'` : 'another proxy'
  const subject = isVisible ? target : 'The other proxy'
  const detail = `'${from.name}' redirects to the upstream of ${target}. The redirect is not followed. ${subject} is not queried because ${exclusion}.`
  return refusal(repository.type === 'proxy' ? 'withheld' : 'not-found', detail)
}
