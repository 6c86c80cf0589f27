/** Builds the results of `aether claim list` and `aether claim copies`. */
import type { Claim } from '../../../api-types/claims.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { parseLayout } from '../../model/layout.ts'
import { isPublicEverywhere } from '../../model/organisation.ts'
import type { Refusal } from '../../model/refusal.ts'
import { isNamedCentral } from '../../repositories/public-proxies.ts'
import type { ProxyRepository } from '../../repositories/repository.ts'
import { decodeRecord } from '../../store/record.ts'
import { type Stream, streamVersions, walkDirectories } from '../../store/walk.ts'
import { coveringGroup, isFetched } from '../private-groups.ts'
import { checkOf, isAethers } from './check-state.ts'
import { checkSharable } from './claim-changes.ts'
import { type EvidenceParts, hasCopies, isGroupFetched } from './claim-evidence.ts'
import { type ClaimStore, isClaimed, isSharedWith, isSupplier } from './claim-store.ts'
import {
  type ClaimTarget,
  groupIdOf,
  targetNamed,
  widestShareOf,
  withEnclosing,
} from './claim-target.ts'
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
  const findEnclosing = memoizedEnclosing(parts)
  for await (const found of claimsMatching(parts, target, after)) {
    if (!found.ok) return found
    const [groupId, artifactId] = found.value.target.name.split(':')
    const mayRead = (repository: string) =>
      principal.may('read', { repository, groupId, artifactId })
    if (!mayRead(found.value.entry.repository)) continue
    const enclosing = await findEnclosing(found.value.target)
    if (!enclosing.ok) return enclosing
    const claim = await describe(parts, found.value, enclosing.value, mayRead)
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

/** Returns a function that finds the claims around a target. Neighbours in a list share them. */
function memoizedEnclosing({ claims }: ClaimParts) {
  const known = new Map<string, ReturnType<Claims['find']>>()
  return (target: ClaimTarget) => {
    const enclosing = withEnclosing(target).slice(1)
    const key = enclosing.map(({ name }) => name).join(' ')
    const found = known.get(key) ?? claims.find(enclosing)
    known.set(key, found)
    return found
  }
}

async function describe(
  parts: ClaimParts,
  claim: FoundClaim,
  enclosing: readonly FoundClaim[],
  mayRead: (repository: string) => boolean,
): Promise<Result<Claim, Refusal>> {
  const { target, entry } = claim
  const covering = [claim, ...enclosing]
  const proxies = parts.repositories.proxies().filter(({ name }) => mayRead(name))
  const excluded = isClaimed(entry) ? proxies.filter((it) => isExcluded(parts, covering, it)) : []
  const hidden = await withHiddenCopies(parts, claim, excluded)
  if (!hidden.ok) return hidden
  const check = checkOf(covering)
  const online = excluded.filter(({ offline, versions }) => !offline && versions !== 'snapshot')
  const centrals = online.filter(({ name }) => isNamedCentral(name))
  const others = online.filter(({ name }) => !isNamedCentral(name))
  // A shared claim has been dealt with, by the check or by an administrator.
  const isShared = covering.some(({ entry }) => entry.sharedWith.length > 0)
  const mayHide = {
    unanswered: isShared ? [] : [...centrals, ...others],
    published: isShared ? [] : centrals,
    absent: [],
    decided: [],
  }
  return ok({
    target: target.name,
    kind: target.name.includes(':') ? 'artifact' : 'group',
    isClaimed: isClaimed(entry),
    repository: entry.repository,
    by: entry.by,
    timeMs: entry.timeMs,
    sharedWith: namesOf(proxies.filter((proxy) => isSharedWith(entry, proxy))),
    hides: namesOf(hidden.value),
    check,
    mayHide: namesOf(mayHide[check]),
    suppliedBy: namesOf(proxies.filter((proxy) => isSupplier(covering, proxy))),
    organisation: isAethers(target) ? undefined : organisationOf(parts, target, covering),
  })
}

function namesOf(proxies: readonly ProxyRepository[]): string[] {
  return proxies.map(({ name }) => name)
}

/** Reports whether the first claim, and no setting, keeps the proxy from supplying its target. */
function isExcluded(parts: ClaimParts, covering: readonly FoundClaim[], proxy: ProxyRepository) {
  const [claim] = covering
  if (claim === undefined || !checkSharable(parts, claim.target, proxy).ok) return false
  if (covering.some(({ entry }) => isSharedWith(entry, proxy))) return false
  if (claim.target.name.includes(':')) return true
  return !isSupplier(covering, proxy) && !coveringGroup(proxy.allow, claim.target.directory)
}

function organisationOf(
  { privateGroups }: ClaimParts,
  target: ClaimTarget,
  covering: readonly FoundClaim[],
): Claim['organisation'] {
  const name = widestShareOf(target)
  const organisation = targetNamed(name)
  const entries = covering.filter((it) => it.target.kind === 'organisation').map((it) => it.entry)
  const isPrivate = coveringGroup(privateGroups, organisation.directory) !== undefined
  if (isPrivate || entries.some(isClaimed)) return { name, state: 'claimed' }
  const isGivenUp = entries.some(({ kind, sharedWith }) => kind === 'open' || sharedWith.length > 0)
  const isPublic = isGivenUp || isPublicEverywhere(groupIdOf(organisation))
  return { name, state: isPublic ? 'public' : 'open' }
}

/** Returns the proxies whose cached copies the claim hides. */
async function withHiddenCopies(
  parts: ClaimParts,
  { target, entry }: FoundClaim,
  excluded: readonly ProxyRepository[],
): Promise<Result<readonly ProxyRepository[], Refusal>> {
  // An organisation with hidden copies is claimed only by `claim add`, which reports them.
  if (entry.kind !== 'claimed' || target.kind === 'organisation') return ok([])
  const proxies: ProxyRepository[] = []
  for (const proxy of excluded) {
    const has = await hasClaimedCopies(parts, proxy, target)
    if (!has.ok) return has
    if (has.value) proxies.push(proxy)
  }
  return ok(proxies)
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
  return isGroupFetched(parts, target, [proxy])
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
