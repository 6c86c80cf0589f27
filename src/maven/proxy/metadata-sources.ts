/** Collects the `maven-metadata.xml` of several upstreams, of which some may fail. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { Listing, ListingResult } from './upstream-metadata.ts'

type Sources = {
  /** Returns the cached list while the upstream fails. Repeated calls share one request. */
  readonly read: (proxy: ProxyRepository) => Promise<ListingResult>
  readonly hasCopy: (proxy: ProxyRepository) => Promise<boolean>
  /** Whether a request would have to wait for an upstream that may be skipped. */
  readonly isPaused: (proxy: ProxyRepository) => boolean
  /** Resolves when a client has waited long enough for additions to what is cached. */
  readonly deadline: () => Promise<void>
}

type Collected = Result<readonly Listing[], Refusal>

/** Returns the lists of all upstreams that have one. Without any list, a failure is the result. */
export async function collectMetadata(
  upstreams: readonly ProxyRepository[],
  sources: Sources,
): Promise<Collected> {
  const { read, hasCopy, isPaused, deadline } = sources
  if (upstreams.length < 2) return readInOrder(upstreams, sources)
  const cached = await Promise.all(upstreams.map(hasCopy))
  const ready = upstreams.filter((proxy, at) => cached[at] || !isPaused(proxy))
  if (cached.includes(true)) {
    const late = cached.includes(false) ? deadline().then(() => err(LATE)) : undefined
    const responses = ready.map((proxy) =>
      late === undefined || cached[upstreams.indexOf(proxy)]
        ? read(proxy)
        : Promise.race([read(proxy), late]),
    )
    const merged = merge(await Promise.all(responses))
    if (hasLists(merged) || ready.length === upstreams.length) return merged
  } else if (ready.length < upstreams.length) {
    const found = await readInOrder(ready, sources)
    if (hasLists(found)) return found
  }
  return readInOrder(upstreams, sources)
}

/** No list is fetched from behind an upstream that must not be skipped: it may be an impostor's. */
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

export const LATE = refusal('unavailable', 'An upstream is slow to respond. Try again.')

function hasLists(collected: Collected): boolean {
  return collected.ok && collected.value.length > 0
}

/** Without any metadata a failure counts, since it must not become "not found". */
function merge(responses: readonly ListingResult[]): Collected {
  const found = responses.flatMap((response) => (response.ok ? (response.value ?? []) : []))
  return found.length > 0 ? ok(found) : (responses.find(isFailure) ?? ok([]))
}

/** An upstream that has asked us for the same file has nothing to add. */
function isFailure(response: ListingResult): response is Extract<ListingResult, { ok: false }> {
  return !response.ok && response.error.kind !== 'looped'
}
