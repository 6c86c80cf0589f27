/** Collects the `maven-metadata.xml` of several upstreams, some of which may fail. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { Listing, ListingResult } from './upstream-metadata.ts'

type Sources = {
  /** Reads an upstream's list, or its cached list on failure. Repeated calls share one request. */
  readonly read: (proxy: ProxyRepository) => Promise<ListingResult>
  readonly hasCopy: (proxy: ProxyRepository) => Promise<boolean>
  /** Reports whether a request would have to wait for an upstream that may be skipped. */
  readonly isPaused: (proxy: ProxyRepository) => boolean
  /** Resolves when the client should stop waiting for uncached lists. */
  readonly deadline: () => Promise<void>
}

type Collected = Result<readonly Listing[], Refusal>

/**
 * Returns the upstreams' lists. If one upstream has a list, others that fail, are paused or are
 * slow may be left out. Returns an error only if no list was obtained.
 */
export async function collectMetadata(
  upstreams: readonly ProxyRepository[],
  sources: Sources,
): Promise<Collected> {
  const { read, hasCopy, isPaused, deadline } = sources
  if (upstreams.length < 2) return readInOrder(upstreams, sources)
  const hasCopies = await Promise.all(upstreams.map(hasCopy))
  const cached = upstreams.filter((_, at) => hasCopies[at])
  const ready = upstreams.filter((proxy) => cached.includes(proxy) || !isPaused(proxy))
  const areAllReady = ready.length === upstreams.length
  if (cached.length > 0) {
    // A cached list can be served, so the client waits for the others only until the deadline.
    const areAllCached = cached.length === upstreams.length
    const timeout = areAllCached ? undefined : deadline().then(() => err(SLOW_UPSTREAM))
    const responses = ready.map((proxy) => {
      if (timeout === undefined || cached.includes(proxy)) return read(proxy)
      return Promise.race([read(proxy), timeout])
    })
    const merged = merge(await Promise.all(responses))
    if (hasLists(merged) || areAllReady) return merged
  } else if (!areAllReady) {
    const found = await readInOrder(ready, sources)
    if (hasLists(found)) return found
  }
  // Paused upstreams are waited for only if no other upstream has a list.
  return readInOrder(upstreams, sources)
}

/**
 * Reads the upstreams in order until one has a list, and then the rest concurrently. Before the
 * first list, it stops at a failed upstream that must not be skipped, because an attacker could
 * have published the same artifact at a later upstream.
 */
async function readInOrder(
  upstreams: readonly ProxyRepository[],
  { read }: Sources,
): Promise<Collected> {
  const responses: ListingResult[] = []
  for (const [at, proxy] of upstreams.entries()) {
    const response = await read(proxy)
    responses.push(response)
    if (isFailure(response) && !response.error.maySkip) break
    if (!response.ok || response.value === undefined) continue
    responses.push(...(await Promise.all(upstreams.slice(at + 1).map(read))))
    break
  }
  return merge(responses)
}

export const SLOW_UPSTREAM = refusal('unavailable', 'An upstream is slow to respond. Try again.')

function hasLists(collected: Collected): boolean {
  return collected.ok && collected.value.length > 0
}

/** Returns all lists. If there is none, returns the first failure, which must not become a 404. */
function merge(responses: readonly ListingResult[]): Collected {
  const found = responses.flatMap((response) =>
    response.ok && response.value ? [response.value] : [],
  )
  if (found.length > 0) return ok(found)
  return responses.find(isFailure) ?? ok([])
}

/**
 * Reports whether a response is a failure. A proxy loop is not: that upstream has nothing to add.
 */
function isFailure(response: ListingResult): response is Extract<ListingResult, { ok: false }> {
  return !response.ok && response.error.kind !== 'looped'
}
