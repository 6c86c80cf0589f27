/**
 * Explains the 404 that a claim causes. Sharing the team's own names would allow dependency
 * confusion, so it is not suggested once Central's answer or an administrator has settled a claim.
 */
import { shareCommand, thirdPartyAdvice } from '../../api-types/claims-text.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { checkOf } from '../policy/claims/check-state.ts'
import { widestShareOf } from '../policy/claims/claim-target.ts'
import type { FoundClaim } from '../policy/claims/claims.ts'
import type { ProxyRepository } from '../repositories/repository.ts'

/** An upstream that is not queried for a file. */
export type ExcludedUpstream = {
  readonly proxy: ProxyRepository
  /** The reason, as a clause that can follow "because". */
  readonly reason: string
  /** A suggested fix for the user. Undefined if the reason is a setting of this proxy. */
  readonly remedy?: string | undefined
  /** The claim, if a claim is the reason. */
  readonly claim?: FoundClaim
}

export const DEPLOY_THE_FILE = 'If you need this file, deploy it to this server.'
export const DEPLOY_THE_VERSION = 'If you need this version, deploy it to this server.'

/** Central's answer about a claim, or `deployed` if the missing file's version is stored here. */
export type Evidence = ReturnType<typeof checkOf> | 'deployed' | undefined

export function excludedByClaim(
  proxy: ProxyRepository,
  claim: FoundClaim,
  evidence: Evidence,
): ExcludedUpstream {
  const { target, entry } = claim
  const subject = target.kind === 'group' ? `the group ${target.name}` : target.name
  const isByCommand = entry.repository === '' || entry.check === 'decided'
  const cause = isByCommand
    ? ' by an administrator'
    : `, since it was deployed to '${entry.repository}'`
  const reason = `${subject} is claimed as your own${cause}`
  return { proxy, reason, remedy: remedyFor(proxy.name, claim, evidence), claim }
}

function remedyFor(proxy: string, { target }: FoundClaim, evidence: Evidence): string {
  if (evidence === 'deployed') return DEPLOY_THE_FILE
  if (evidence === 'unanswered') {
    return `Central has not said whether it publishes this name. ${thirdPartyAdvice(widestShareOf(target), proxy)}`
  }
  if (evidence === 'published') {
    return `Central publishes it too. If it is a third party's, an administrator can allow its upstream versions: ${shareCommand(target.name, proxy)}`
  }
  const isWide = target.kind === 'group' || target.kind === 'organisation'
  const list = `To see the claim: aether claim list ${shellWord(target.name)}`
  return isWide ? list : `${DEPLOY_THE_VERSION} ${list}`
}
