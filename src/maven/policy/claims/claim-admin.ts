/** The admin methods behind `aether claim`. */
import * as api from '../../../api-types/claims.ts'
import { GROUP_IDS } from '../../../api-types/repository-settings.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { type AdminMethod, defineAdminMethod } from '../../../slice/index.ts'
import { isPrefixOnly, organisationOf } from '../../model/organisation.ts'
import { invalidValue, type Refusal, refusal } from '../../model/refusal.ts'
import { coveringGroup } from '../private-groups.ts'
import { firstUnanswered } from './check-state.ts'
import { checkSharable } from './claim-changes.ts'
import type { ClaimDerivation } from './claim-derivation.ts'
import { suppliersOf } from './claim-evidence.ts'
import { type ClaimParts, listClaims, listStoppedCopies } from './claim-list.ts'
import { type ClaimEntry, isClaimed, sharesWithout, unclaimed } from './claim-store.ts'
import {
  type ClaimTarget,
  groupIdOf,
  parseClaimTarget,
  targetNamed,
  withEnclosing,
} from './claim-target.ts'

type Sharing = { readonly target: string; readonly upstream: string }

type Check = {
  wake(): void
  awaitAnswers(name: string, waitMsMax: number): Promise<boolean>
}

/** Time that the list for one artifact waits for Central, since an upload reports that list. */
const ANSWER_MS_MAX = 1_500

export function claimMethods(
  parts: () => ClaimParts & { readonly claimCheck: Check },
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
      if (isSingleArtifact) await awaitAnswers(parts(), target.value)
      else parts().claimCheck.wake()
      const page = await listClaims(parts(), principal, target.value, after)
      return page.ok ? ok({ ...page.value, isComplete }) : page
    }),
    defineAdminMethod(api.addClaim, ({ target }, { principal }) =>
      addClaim(parts(), target, principal.name),
    ),
    defineAdminMethod(api.removeClaim, ({ target }, { principal }) =>
      removeClaim(parts(), target, principal.name),
    ),
    defineAdminMethod(api.shareClaim, (input, { principal }) =>
      share(parts(), input, principal.name),
    ),
    defineAdminMethod(api.unshareClaim, (input, { principal }) =>
      unshare(parts(), input, principal.name),
    ),
    defineAdminMethod(api.listStoppedCopies, () => listStoppedCopies(parts())),
  ]
}

async function awaitAnswers(
  parts: ClaimParts & { readonly claimCheck: Check },
  target: ClaimTarget,
) {
  const found = await parts.claims.find(withEnclosing(target))
  if (found.ok && firstUnanswered(found.value)?.entry.check === 'pending') {
    await parts.claimCheck.awaitAnswers(target.name, ANSWER_MS_MAX)
  }
}

async function addClaim(parts: ClaimParts, text: string, by: string) {
  const name = text.replace(/\.\*$/, '')
  if (!isOrganisation(name)) {
    const detail = `${text} is not an organisation, such as com.acme or io.github.alice. List other groupIds in the private_groups setting.`
    return invalidValue(text, detail)
  }
  const target = targetNamed(`${name}.*`)
  const suppliers = await suppliersOf(parts, target)
  if (!suppliers.ok) return suppliers
  const added = unclaimed({ repository: '', by, timeMs: parts.store.nowMs() })
  const written = await parts.claimStore
    .entry(target)
    .update((entry = added) => ({ ...entry, kind: 'claimed', check: 'decided', suppliedBy: [] }))
  if (!written.ok) return written
  const sharedWith = written.value?.sharedWith.map(({ name }) => name) ?? []
  const stopped = suppliers.value.map(({ name }) => name).filter((it) => !sharedWith.includes(it))
  return ok({ target: target.name, suppliers: stopped, sharedWith })
}

function isOrganisation(name: string): boolean {
  return GROUP_IDS.pattern.test(name) && organisationOf(name) === name && !isPrefixOnly(name)
}

export async function removeClaim(parts: ClaimParts, name: string, by: string) {
  const found = await lookUp(parts, name, by)
  if (!found.ok) return found
  const { target, ownEntry, claimedGroup } = found.value
  // For an organisation, the decision counts even without a claim: no deploy makes one later.
  const isUndecided = target.kind === 'organisation' && ownEntry?.check !== 'decided'
  if (ownEntry === undefined || !(isClaimed(ownEntry) || isUndecided))
    return notFound(name, 'is not claimed directly')
  const check = target.kind === 'organisation' ? 'decided' : undefined
  // A groupId that Central publishes is not claimed again. Only `open` exempts it from a wider claim.
  const isForeign =
    target.kind === 'group' && ownEntry.check === 'published' && !found.value.isEnclosed
  const sharedWith = isClaimed(ownEntry) ? [] : ownEntry.sharedWith
  const { repository, timeMs } = ownEntry
  const kind = isForeign ? 'foreign' : 'open'
  const openEntry: ClaimEntry = { repository, by: ownEntry.by, timeMs, kind, sharedWith, check }
  const written = await parts.claimStore.entry(target).update(() => openEntry)
  if (!written.ok) return written
  const privateGroup = coveringGroup(parts.privateGroups, target.directory)
  return ok({ target: name, claimedGroup: claimedGroup?.target.name, privateGroup })
}

async function share(parts: ClaimParts, sharing: Sharing, by: string) {
  const found = await lookUp(parts, sharing.target, by)
  if (!found.ok) return found
  const { target, ownEntry, claimedGroup } = found.value
  const proxy = parts.repositories.proxies().find(({ name }) => name === sharing.upstream)
  if (proxy === undefined) {
    const detail = `'${sharing.upstream}' is not a proxy repository. See aether repo list.`
    return err(refusal('not-found', detail))
  }
  const sharable = checkSharable(parts, target, proxy)
  if (!sharable.ok) return sharable
  const repository = (ownEntry ?? claimedGroup?.entry)?.repository
  if (repository === undefined) return notFound(target.name, 'is not claimed')
  const initialEntry = ownEntry ?? unclaimed({ repository, by, timeMs: parts.store.nowMs() })
  const written = await parts.claimStore.share(target, proxy, initialEntry)
  return written.ok ? ok(sharing) : written
}

async function unshare(parts: ClaimParts, sharing: Sharing, by: string) {
  const { upstream } = sharing
  const found = await lookUp(parts, sharing.target, by)
  if (!found.ok) return found
  const { target, ownEntry } = found.value
  if (!ownEntry?.sharedWith.some(({ name }) => name === upstream)) {
    return notFound(
      target.name,
      `has no claim of its own with an exception for downloads from '${upstream}'`,
    )
  }
  const written = await parts.claimStore.entry(target).update((entry = ownEntry) => ({
    ...entry,
    sharedWith: sharesWithout(entry, upstream),
    check: 'decided',
  }))
  return written.ok ? ok(sharing) : written
}

/** Parses a target name, and finds the target's own entry and the claim that encloses it. */
async function lookUp(parts: ClaimParts, name: string, by: string) {
  const parsed = parseClaimTarget(name)
  if (!parsed.ok) return parsed
  const target = parsed.value
  const found = await parts.claims.find(withEnclosing(target))
  if (!found.ok) return found
  const stored = found.value.find((claim) => claim.target.name === name)?.entry
  const enclosing = found.value.find(
    (claim) => claim.target.name !== name && isClaimed(claim.entry),
  )
  const isEnclosed = enclosing !== undefined
  if (target.kind === 'organisation' && stored === undefined) {
    const ownEntry = await entryForUnclaimed(parts, target, by)
    if (!ownEntry.ok) return ownEntry
    return ok({ target, ownEntry: ownEntry.value, claimedGroup: undefined, isEnclosed })
  }
  if (target.kind !== 'group' || enclosing === undefined) {
    return ok({ target, ownEntry: stored, claimedGroup: enclosing, isEnclosed })
  }
  // The organisation's claim counts as the group's own, so that it can be removed for the group.
  const ownEntry = isClaimed(stored)
    ? stored
    : { ...enclosing.entry, sharedWith: stored?.sharedWith ?? [] }
  return ok({ target, ownEntry, claimedGroup: undefined, isEnclosed })
}

/** Returns a first entry for an organisation that is not claimed, if it has claims inside it. */
async function entryForUnclaimed(
  { claimStore, store }: ClaimParts,
  target: ClaimTarget,
  by: string,
): Promise<Result<ClaimEntry | undefined, Refusal>> {
  const name = groupIdOf(target)
  if (!isOrganisation(name)) return ok(undefined)
  for (const prefix of [`${name}:`, `${name}.`]) {
    for await (const inside of claimStore.entries(prefix)) {
      if (!inside.ok) return inside
      return ok(unclaimed({ repository: inside.value[1].repository, by, timeMs: store.nowMs() }))
    }
  }
  return ok(undefined)
}

function notFound(name: string, clause: string): Result<never, Refusal> {
  return err(refusal('not-found', `${name} ${clause}. See aether claim list ${shellWord(name)}`))
}
