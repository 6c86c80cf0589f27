/** Builds the results of `aether claim list` and `aether claim copies`. */
import type { Claim } from '../../../api-types/claims.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { ProxyRepository } from '../../repositories/repository.ts'
import { decodeRecord } from '../../store/record.ts'
import { type Stream, streamVersions, walkDirectories } from '../../store/walk.ts'
import { coveringGroup, isFetched } from '../private-groups.ts'
import { type EvidenceParts, hasCopies, isGroupFetched } from './claim-evidence.ts'
import { type ClaimStore, isClaimed, isSharedWith } from './claim-store.ts'
import { type ClaimTarget, targetNamed, withEnclosing } from './claim-target.ts'
import type { Claims, FoundClaim } from './claims.ts'

export type ClaimParts = EvidenceParts & {
  readonly claims: Claims
  readonly claimStore: ClaimStore
  readonly privateGroups: readonly string[]
}

type StoppedCopy = { readonly repository: string; readonly path: string; readonly timeMs: number }

/** Page size. Each claim takes several reads, and a page should be ready within a second. */
const PAGE_CLAIMS = 500

/** Limit on listed copies, which keeps the response small. */
const COPIES_MAX = 1_000

/** Lists a page of the claims whose target the principal may read in the claiming repository. */
export async function listClaims(
  parts: ClaimParts,
  principal: Principal,
  target: ClaimTarget | undefined,
  after: string | undefined,
): Promise<Result<{ claims: Claim[]; next: string | undefined }, Refusal>> {
  const claims: Claim[] = []
  for await (const found of claimsMatching(parts, target, after)) {
    if (!found.ok) return found
    const [groupId, artifactId] = found.value.target.name.split(':')
    const mayRead = (repository: string) =>
      principal.may('read', { repository, groupId, artifactId })
    if (!mayRead(found.value.entry.repository)) continue
    const claim = await describe(parts, found.value, mayRead)
    if (!claim.ok) return claim
    if (claim.value.isClaimed || claim.value.sharedWith.length > 0) claims.push(claim.value)
    if (claims.length === PAGE_CLAIMS) return ok({ claims, next: claim.value.target })
  }
  return ok({ claims, next: undefined })
}

async function* claimsMatching(
  { claims, claimStore }: ClaimParts,
  filter: ClaimTarget | undefined,
  after: string | undefined,
): Stream<FoundClaim> {
  if (filter?.kind === 'artifact') {
    const found = await claims.find(withEnclosing(filter))
    if (!found.ok) return yield found
    return yield* found.value.map((claim) => ok(claim))
  }
  const prefix = filter?.name ?? ''
  if (filter?.kind === 'group' && after === undefined) {
    const found = await claims.find(withEnclosing(filter))
    if (!found.ok) return yield found
    const above = found.value.filter(({ target }) => !target.name.startsWith(prefix))
    yield* above.map((claim) => ok(claim))
  }
  for await (const found of claimStore.entries(prefix, after)) {
    if (!found.ok) return yield found
    const [name, entry] = found.value
    // The filter `com.acme` covers `com.acme.shop` and `com.acme:app`, but not `com.acmeevil`.
    const isInGroup = prefix === '' || /^(?:[.:]|$)/.test(name.slice(prefix.length))
    if (isInGroup) yield ok({ target: targetNamed(name), entry })
  }
}

async function describe(
  parts: ClaimParts,
  { target, entry }: FoundClaim,
  mayRead: (repository: string) => boolean,
): Promise<Result<Claim, Refusal>> {
  const hidden = await hiddenUpstreams(parts, { target, entry })
  if (!hidden.ok) return hidden
  const shared = parts.repositories.proxies().filter((proxy) => isSharedWith(entry, proxy))
  return ok({
    target: target.name,
    kind: target.name.includes(':') ? 'artifact' : 'group',
    isClaimed: isClaimed(entry),
    repository: entry.repository,
    by: entry.by,
    timeMs: entry.timeMs,
    sharedWith: shared.map(({ name }) => name).filter(mayRead),
    hides: hidden.value.filter(mayRead),
  })
}

/**
 * Returns the proxies whose cached copies the claim hides. It never queries an upstream, because
 * that would reveal the names of our own artifacts.
 */
async function hiddenUpstreams(
  parts: ClaimParts,
  { target, entry }: FoundClaim,
): Promise<Result<readonly string[], Refusal>> {
  const { repositories, claims, privateGroups } = parts
  const { directory: artifactDirectory } = target
  // An organisation with cached copies is claimed only by `claim add`, which reports them.
  if (entry.kind !== 'claimed' || target.kind === 'organisation') return ok([])
  if (coveringGroup(privateGroups, artifactDirectory) !== undefined) return ok([])
  const names: string[] = []
  for (const proxy of repositories.proxies()) {
    const has = await hasClaimedCopies(parts, proxy, target)
    if (!has.ok) return has
    if (!has.value) continue
    const covering = await claims.find(withEnclosing(target))
    if (!covering.ok) return covering
    const isShared = covering.value.some((claim) => isSharedWith(claim.entry, proxy))
    if (!isShared) names.push(proxy.name)
  }
  return ok(names)
}

async function hasClaimedCopies(
  parts: ClaimParts,
  proxy: ProxyRepository,
  target: ClaimTarget,
): Promise<Result<boolean, Refusal>> {
  const { kind, directory } = target
  const mayHave = await parts.tree.has(proxy.name, directory)
  if (!mayHave.ok || !mayHave.value) return mayHave
  if (kind !== 'group')
    return hasCopies(parts.store, { repository: proxy.name, artifactDirectory: directory })
  const isTrustedForGroup = coveringGroup(proxy.allow, directory) !== undefined
  return isTrustedForGroup ? ok(false) : isGroupFetched(parts, target, [proxy])
}

/** Lists the fetched files that are not served, because `private_groups` covers their groupId. */
export async function listStoppedCopies(
  parts: ClaimParts,
): Promise<Result<{ copies: StoppedCopy[]; isComplete: boolean }, Refusal>> {
  const groups = [...new Set(parts.privateGroups)]
  const topmost = groups.filter((group) => !groups.some((above) => group.startsWith(`${above}.`)))
  const streams = parts.repositories
    .proxies()
    .flatMap(({ name }) => topmost.map((group) => fetchedBelow(parts, name, targetNamed(group))))
  const copies: StoppedCopy[] = []
  for (const stream of streams) {
    for await (const copy of stream) {
      if (!copy.ok) return copy
      if (copies.length === COPIES_MAX) return ok({ copies, isComplete: false })
      copies.push(copy.value)
    }
  }
  return ok({ copies, isComplete: true })
}

async function* fetchedBelow(
  { store, tree }: ClaimParts,
  repository: string,
  group: ClaimTarget,
): Stream<StoppedCopy> {
  for await (const directory of walkDirectories(tree, repository, group.directory)) {
    if (!directory.ok) return yield directory
    for await (const version of streamVersions(store, repository, directory.value)) {
      if (!version.ok) return yield version
      yield* version.value.files.flatMap(({ sortKey: path, value }) => {
        const record = decodeRecord(value)
        const isStopped = isFetched(record) && parseLayout(path).kind !== 'metadata'
        return isStopped ? ok({ repository, path, timeMs: record.timeMs }) : []
      })
    }
  }
}
