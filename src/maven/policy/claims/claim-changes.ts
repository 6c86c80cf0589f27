/** Lifts and shares claims as Central's answer demands, and says which proxies a claim admits. */
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { AuditRecorder } from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { ProxyRepository, Repositories } from '../../repositories/repository.ts'
import { exclusiveElsewhere } from '../../repositories/upstream-policy.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { coveringGroup } from '../private-groups.ts'
import { firstUnanswered } from './check-state.ts'
import {
  type ClaimEntry,
  type ClaimStore,
  isClaimed,
  isSharedWith,
  withShare,
} from './claim-store.ts'
import { type ClaimTarget, withEnclosing } from './claim-target.ts'
import type { Claims, FoundClaim } from './claims.ts'

export type SharingParts = {
  readonly repositories: Repositories
  readonly privateGroups: readonly string[]
}

export type AnswerParts = SharingParts & {
  readonly store: ArtifactStore
  readonly claims: Claims
  readonly claimStore: ClaimStore
  readonly audit: AuditRecorder
}

/**
 * Age from which an answer only marks a claim, since Central may have got the name after the deploy.
 * It leaves time to add the proxy, or to wait out an outage.
 */
const OPENED_WITHIN_MS = 7 * 24 * 60 * 60_000

const CHECK_EVENT = { by: 'claim-check', detail: 'Central already publishes it' }

/**
 * Records Central's answer. If Central publishes the target, a recent claim on an artifact is
 * shared with it, and a wider one is lifted. Any other claim, or one inside it, is only marked.
 */
export async function applyAnswer(
  parts: AnswerParts,
  target: ClaimTarget,
  answer: 'published' | 'absent',
  centrals: readonly ProxyRepository[],
): Promise<Result<unknown, Refusal>> {
  // An administrator may have decided while the question was under way.
  const found = await parts.claims.find(withEnclosing(target))
  if (!found.ok || firstUnanswered(found.value)?.target.name !== target.name) return found
  const isEnclosed = found.value.some(
    (claim) => claim.target.name !== target.name && isClaimed(claim.entry),
  )
  let isOpened = false
  let added: readonly ProxyRepository[] = []
  const written = await parts.claimStore.entry(target).update((entry): ClaimEntry | undefined => {
    isOpened = false
    if (entry === undefined || !firstUnanswered([{ target, entry }])) return undefined
    const isRecent = parts.store.nowMs() - entry.timeMs < OPENED_WITHIN_MS
    isOpened = answer === 'published' && entry.check === 'pending' && isRecent && !isEnclosed
    const answered = { ...entry, check: answer }
    if (!isOpened) return answered
    if (target.kind !== 'artifact') return { ...answered, kind: 'foreign' }
    const following: ClaimEntry = { ...answered, followsCentral: true }
    added = missingShares(parts, { target, entry: following }, centrals)
    return added.reduce(withShare, following)
  })
  if (!written.ok || !isOpened) return written
  if (target.kind === 'artifact') await recordShares(parts, target, added)
  else await parts.audit.record({ ...CHECK_EVENT, action: 'unclaim', subject: target.name })
  return written
}

/** Returns the proxies of Central with which the check has yet to share the artifact. */
export function missingShares(
  parts: SharingParts,
  { target, entry }: FoundClaim,
  centrals: readonly ProxyRepository[],
): readonly ProxyRepository[] {
  if (!entry.followsCentral || entry.check !== 'published') return []
  return centrals.filter((it) => !isSharedWith(entry, it) && checkSharable(parts, target, it).ok)
}

export async function shareWithCentrals(
  parts: AnswerParts,
  target: ClaimTarget,
  centrals: readonly ProxyRepository[],
): Promise<Result<unknown, Refusal>> {
  let added: readonly ProxyRepository[] = []
  const written = await parts.claimStore.entry(target).update((entry) => {
    added = entry ? missingShares(parts, { target, entry }, centrals) : []
    return entry && added.length > 0 ? added.reduce(withShare, entry) : undefined
  })
  if (written.ok) await recordShares(parts, target, added)
  return written
}

async function recordShares(
  { audit }: AnswerParts,
  target: ClaimTarget,
  proxies: readonly ProxyRepository[],
): Promise<void> {
  for (const { name } of proxies) {
    await audit.record({ ...CHECK_EVENT, action: 'share', subject: `${target.name} with ${name}` })
  }
}

/** Fails if a setting would exclude the proxy even if the claim were shared with it. */
export function checkSharable(
  { privateGroups }: SharingParts,
  { kind, name, directory: artifactDirectory }: ClaimTarget,
  proxy: ProxyRepository,
): Result<void, Refusal> {
  const group = coveringGroup(privateGroups, artifactDirectory)
  if (group !== undefined) {
    const detail = `${name} cannot be fetched from any upstream while ${group} is listed in private_groups.`
    return err(refusal('policy', detail))
  }
  const exclusive = exclusiveElsewhere(proxy, { artifactDirectory })
  if (exclusive !== undefined) {
    const detail = `${name} cannot be fetched through '${proxy.name}' while ${exclusive.groupId} is exclusive to '${exclusive.proxy}'.`
    return err(refusal('policy', detail))
  }
  const isPartlyAllowed =
    kind === 'organisation' && proxy.allow.some((each) => each.startsWith(name.slice(0, -1)))
  const isAllowed =
    proxy.allow.length === 0 || isPartlyAllowed || coveringGroup(proxy.allow, artifactDirectory)
  if (isAllowed && !coveringGroup(proxy.deny, artifactDirectory)) return ok(undefined)
  const flag = isAllowed ? '--deny' : '--allow'
  const command = `aether repo set ${shellWord(proxy.name)} ${shellWord(flag)} <groups>`
  return err(
    refusal('policy', `The settings of '${proxy.name}' exclude ${name}. First run: ${command}`),
  )
}
