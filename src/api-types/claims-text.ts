import { shellWord } from '../base/shell-word.ts'
import type { Claim } from './claims.ts'

/**
 * Returns the command that shares a claim, as shown in errors, the command line and the console.
 */
export function shareCommand(target: string, upstream: string): string {
  return `aether claim share ${shellWord(target)} --with ${shellWord(upstream)}`
}

/**
 * Returns the command that shares one artifact of a claimed groupId. The rest of the groupId stays
 * claimed, because it may be the team's own.
 */
export function shareOneArtifactCommand(groupId: string, upstream: string): string {
  return `aether claim share ${shellWord(groupId)}:<artifactId> --with ${shellWord(upstream)}`
}

export function addCommand(organisation: string): string {
  return `aether claim add ${shellWord(organisation)}`
}

/**
 * Returns the advice for claims that Central has not answered. `target` is their organisation, so
 * that one command also covers a library's parent, its siblings and its dependencies.
 */
export function thirdPartyAdvice(target: string, upstream: string): string {
  return `If ${withoutSubgroups(target)} is not yours but a third party's, an administrator can allow its libraries: ${shareCommand(target, upstream)}`
}

export const WHO_ANSWERS =
  'Only a Central with a public address, no login and directory listings can answer'

/** Says what the claims on an upload may hide, if Central has not answered. */
export function unansweredWarning(claims: readonly Claim[]) {
  const claim = claims.find(({ isClaimed }) => isClaimed)
  const [upstream] = claim?.check === 'unanswered' ? (claim.mayHide ?? []) : []
  if (claim?.organisation === undefined || upstream === undefined) return undefined
  const { name } = claim.organisation
  const claimed = claims.filter(({ isClaimed }) => isClaimed).map(({ target }) => target)
  const message = `builds get nothing of ${claimed.at(-1)} from ${claim.mayHide?.join(' or ')}, because Central has not said whether it publishes ${claim.target}. ${WHO_ANSWERS}.`
  const ifOwn = name.endsWith('.*') ? [`If it is yours: ${addCommand(withoutSubgroups(name))}`] : []
  return { message, next: [thirdPartyAdvice(name, upstream), ...ifOwn] }
}

export function withoutSubgroups(target: string): string {
  return target.replace(/\.\*$/, '')
}
