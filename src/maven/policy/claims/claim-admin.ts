/** The admin methods behind `aether claim`. */
import * as api from '../../../api-types/claims.ts'
import { GROUP_IDS } from '../../../api-types/repository-settings.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { isPrefixOnly, organisationOf } from '../../model/organisation.ts'
import { invalidValue, type Refusal, refusal } from '../../model/refusal.ts'
import type { ProxyRepository } from '../../repositories/repository.ts'
import { exclusiveElsewhere } from '../../repositories/upstream-policy.ts'
import { coveringGroup } from '../private-groups.ts'
import type { ClaimDerivation } from './claim-derivation.ts'
import { suppliersOf } from './claim-evidence.ts'
import { type ClaimParts, listClaims, listStoppedCopies } from './claim-list.ts'
import { type ClaimEntry, isClaimed, sharesWithout, unclaimed } from './claim-store.ts'
import { type ClaimTarget, parseClaimTarget, targetNamed, withEnclosing } from './claim-target.ts'

type Sharing = { readonly target: string; readonly upstream: string }

export function claimMethods(
  parts: () => ClaimParts,
  derivation: () => ClaimDerivation,
): readonly AdminMethod[] {
  return [
    defineAdminMethod(api.listClaims, async ({ target: name, after }, { principal }) => {
      const target = name === undefined ? ok(undefined) : parseClaimTarget(name)
      if (!target.ok) return target
      // The lookup of a single artifact derives its missing claims, so it is always complete.
      const isSingleArtifact = target.value?.kind === 'artifact'
      const isFirstPage = after === undefined
      const isComplete = isSingleArtifact || (await derivation().catchUp({ mayWait: isFirstPage }))
      const page = await listClaims(parts(), principal, target.value, after)
      return page.ok ? ok({ ...page.value, isComplete }) : page
    }),
    defineAdminMethod(api.addClaim, ({ target }, { principal }) =>
      addClaim(parts(), target, principal.name),
    ),
    defineAdminMethod(api.removeClaim, ({ target }) => removeClaim(parts(), target)),
    defineAdminMethod(api.shareClaim, (input, { principal }) =>
      share(parts(), input, principal.name),
    ),
    defineAdminMethod(api.unshareClaim, (input) => unshare(parts(), input)),
    defineAdminMethod(api.listStoppedCopies, () => listStoppedCopies(parts())),
  ]
}

async function addClaim(parts: ClaimParts, text: string, by: string) {
  const name = text.replace(/\.\*$/, '')
  if (!GROUP_IDS.pattern.test(name) || organisationOf(name) !== name || isPrefixOnly(name)) {
    const detail = `${text} is not an organisation, such as com.acme or io.github.alice. List other groupIds in the private_groups setting.`
    return invalidValue(text, detail)
  }
  const target = targetNamed(`${name}.*`)
  const suppliers = await suppliersOf(parts, target)
  if (!suppliers.ok) return suppliers
  const added = unclaimed({ repository: '', by, timeMs: parts.store.nowMs() })
  const written = await parts.claimStore
    .entry(target)
    .update((entry = added) => ({ ...entry, kind: 'claimed' }))
  return written.ok ? ok({ target: target.name, suppliers: [...suppliers.value] }) : written
}

export async function removeClaim(parts: ClaimParts, name: string) {
  const found = await lookUp(parts, name)
  if (!found.ok) return found
  const { target, ownEntry, claimedGroup } = found.value
  if (ownEntry === undefined || !isClaimed(ownEntry))
    return notFound(name, 'is not claimed directly')
  const openEntry: ClaimEntry = { ...ownEntry, kind: 'open', sharedWith: [] }
  const written = await parts.claimStore.entry(target).update(() => openEntry)
  if (!written.ok) return written
  const privateGroup = coveringGroup(parts.privateGroups, target.directory)
  return ok({ target: name, claimedGroup: claimedGroup?.target.name, privateGroup })
}

async function share(parts: ClaimParts, sharing: Sharing, by: string) {
  const found = await lookUp(parts, sharing.target)
  if (!found.ok) return found
  const { target, ownEntry, claimedGroup } = found.value
  const proxy = findProxyToShareWith(parts, target, sharing.upstream)
  if (!proxy.ok) return proxy
  const repository = (ownEntry ?? claimedGroup?.entry)?.repository
  if (repository === undefined) return notFound(target.name, 'is not claimed')
  const initialEntry = ownEntry ?? unclaimed({ repository, by, timeMs: parts.store.nowMs() })
  const written = await parts.claimStore.share(target, proxy.value, initialEntry)
  return written.ok ? ok(sharing) : written
}

async function unshare(parts: ClaimParts, sharing: Sharing) {
  const { upstream } = sharing
  const found = await lookUp(parts, sharing.target)
  if (!found.ok) return found
  const { target, ownEntry } = found.value
  if (!ownEntry?.sharedWith.some(({ name }) => name === upstream)) {
    return notFound(
      target.name,
      `has no claim of its own with an exception for downloads from '${upstream}'`,
    )
  }
  const written = await parts.claimStore
    .entry(target)
    .update((entry = ownEntry) => ({ ...entry, sharedWith: sharesWithout(entry, upstream) }))
  return written.ok ? ok(sharing) : written
}

/** Parses a target name, and finds the target's own entry and the claim that encloses it. */
async function lookUp({ claims }: ClaimParts, name: string) {
  const target = parseClaimTarget(name)
  if (!target.ok) return target
  const found = await claims.find(withEnclosing(target.value))
  if (!found.ok) return found
  const stored = found.value.find((claim) => claim.target.name === name)?.entry
  const enclosing = found.value.find(
    (claim) => claim.target.name !== name && isClaimed(claim.entry),
  )
  if (target.value.kind !== 'group' || enclosing === undefined) {
    return ok({ target: target.value, ownEntry: stored, claimedGroup: enclosing })
  }
  // The organisation's claim counts as the group's own, so that it can be removed for the group.
  const ownEntry = isClaimed(stored)
    ? stored
    : { ...enclosing.entry, sharedWith: stored?.sharedWith ?? [] }
  return ok({ target: target.value, ownEntry, claimedGroup: undefined })
}

/** Finds the proxy to share a claim with. Fails if a setting would still exclude that upstream. */
function findProxyToShareWith(
  { repositories, privateGroups }: ClaimParts,
  { name, directory: artifactDirectory }: ClaimTarget,
  upstream: string,
): Result<ProxyRepository, Refusal> {
  const proxy = repositories.proxies().find((each) => each.name === upstream)
  if (proxy === undefined) {
    return err(
      refusal('not-found', `'${upstream}' is not a proxy repository. See aether repo list.`),
    )
  }
  const group = coveringGroup(privateGroups, artifactDirectory)
  if (group !== undefined) {
    const detail = `${name} cannot be fetched from any upstream while ${group} is listed in private_groups.`
    return err(refusal('policy', detail))
  }
  const exclusive = exclusiveElsewhere(proxy, { artifactDirectory })
  if (exclusive !== undefined) {
    const detail = `${name} cannot be fetched through '${upstream}' while ${exclusive.groupId} is exclusive to '${exclusive.proxy}'.`
    return err(refusal('policy', detail))
  }
  const isAllowed = proxy.allow.length === 0 || coveringGroup(proxy.allow, artifactDirectory)
  if (isAllowed && !coveringGroup(proxy.deny, artifactDirectory)) return ok(proxy)
  const flag = isAllowed ? '--deny' : '--allow'
  const command = `aether repo set ${shellWord(upstream)} ${shellWord(flag)} <groups>`
  return err(
    refusal('policy', `The settings of '${upstream}' exclude ${name}. First run: ${command}`),
  )
}

function notFound(name: string, clause: string): Result<never, Refusal> {
  return err(refusal('not-found', `${name} ${clause}. See aether claim list ${shellWord(name)}`))
}
