/** Collects the `maven-metadata.xml` of several upstreams, of which some may fail. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import type { Verdict } from './ownership.ts'
import type { Listing, ListingResult } from './upstream-metadata.ts'

type Sources = {
  readonly read: (proxy: ProxyRepository) => Promise<ListingResult>
  readonly hasCopy: (proxy: ProxyRepository) => Promise<boolean>
  /** Resolves when a client has waited long enough for additions to what is cached. */
  readonly deadline: () => Promise<void>
}

/**
 * The metadata of all upstreams that have some. One that fails is left out if the file is cached
 * from another one, or an earlier one has it. Otherwise its failure is the answer: the artifact may
 * be its own, and a later upstream must not stand in for it.
 */
export async function collectMetadata(
  { asked, isSourceKnown }: Verdict,
  { read, hasCopy, deadline }: Sources,
): Promise<Result<readonly Listing[], Refusal>> {
  const cached = asked.length > 1 ? await Promise.all(asked.map(hasCopy)) : []
  if (isSourceKnown ? cached[0] : cached.includes(true)) {
    const late = cached.includes(false) ? deadline().then(() => err(LATE)) : undefined
    const answers = asked.map((proxy, at) =>
      cached[at] || late === undefined ? read(proxy) : Promise.race([read(proxy), late]),
    )
    return merge(await Promise.all(answers))
  }
  for (const [at, proxy] of asked.entries()) {
    const answer = await read(proxy)
    if (isFailure(answer)) return answer
    if (!answer.ok || answer.value === undefined) continue
    return merge([answer, ...(await Promise.all(asked.slice(at + 1).map(read)))])
  }
  return ok([])
}

export const LATE = refusal('unavailable', 'An upstream is slow to respond. Try again.')

/** Without any metadata a failure counts, since it must not become "not found". */
function merge(answers: readonly ListingResult[]): Result<readonly Listing[], Refusal> {
  const found = answers.flatMap((answer) => (answer.ok ? (answer.value ?? []) : []))
  return found.length > 0 ? ok(found) : (answers.find(isFailure) ?? ok([]))
}

/** An upstream that has asked us for the same file has nothing to add. */
function isFailure(answer: ListingResult): answer is Extract<ListingResult, { ok: false }> {
  return !answer.ok && answer.error.kind !== 'looped'
}
