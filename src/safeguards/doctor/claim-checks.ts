/** Checks whether claims hide files that builds need, and whether they leave our names open. */
import type { Claim } from '../../api-types/claims.ts'
import {
  addCommand,
  shareCommand,
  shareOneArtifactCommand,
  WHO_ANSWERS,
  withoutSubgroups,
} from '../../api-types/claims-text.ts'
import { shellWord } from '../../base/shell-word.ts'
import { showCount } from '../../base/text.ts'
import type { Facts } from './facts.ts'
import { type Finding, good, notChecked, warning, withResponse } from './finding.ts'

/** Maximum warnings of one kind. More would bury the findings of other checks. */
const REPORTED_MAX = 5

/** Commands in one piece of advice. A longer line is hard to check before running it. */
const COMMANDS_MAX = 20

const LIST_COMMAND = 'aether claim list'

export function checkClaims(facts: Facts): Finding[] {
  if (!hasProxies(facts)) return []
  return withResponse(facts.claims, ({ claims, isComplete }) => {
    const hiding = hiddenCopyWarnings(claims)
    const findings = hiding.slice(0, REPORTED_MAX)
    if (hiding.length > REPORTED_MAX)
      findings.push(
        warning(
          'more claims hide upstream versions from builds; only the first ones are shown',
          LIST_COMMAND,
        ),
      )
    if (!isComplete) findings.push(notChecked('some claims were not checked', LIST_COMMAND))
    findings.push(...publishedClaimWarnings(claims), ...checkOrganisations(claims))
    const isGood = findings.every(({ status }) => status === 'ok')
    const summary = 'no claim on an artifact or groupId hides upstream versions of a cached library'
    return isGood ? [good(summary), ...findings] : findings
  })
}

/** Proposes to lift the claims that Central publishes, but that were not opened automatically. */
function publishedClaimWarnings(claims: readonly Claim[]): Finding[] {
  const hiding = claims.filter(({ check, mayHide = [] }) => check === 'published' && mayHide[0])
  const byOrganisation = Map.groupBy(hiding, ({ organisation }) => organisation?.name ?? '')
  return [...byOrganisation].map(([target, inside]) => {
    const name = withoutSubgroups(target)
    const widestFirst = inside.toSorted((a, b) => breadthOf(b) - breadthOf(a))
    const commands = widestFirst.slice(0, COMMANDS_MAX).map(({ target, kind, mayHide = [] }) => {
      const [central = ''] = mayHide
      return kind === 'group' ? removeCommand(target) : shareCommand(target, central)
    })
    return warning(
      `${showCount(inside.length, 'claim hides', 'claims hide')} what Central publishes of ${name}`,
      `${ifOwn(target)}if it is a third party's: ${commands.join(' && ')}`,
    )
  })
}

function breadthOf({ target, kind }: Claim): number {
  return Number(kind === 'group') + Number(target.endsWith('.*'))
}

function removeCommand(target: string): string {
  return `aether claim remove ${shellWord(target)}`
}

function ifOwn(target: string): string {
  return target.endsWith('.*') ? `if it is yours: ${addCommand(withoutSubgroups(target))}, ` : ''
}

function hiddenCopyWarnings(claims: readonly Claim[]): Finding[] {
  // Skip a groupId that has a deliberately shared artifact, whose cached files are expected.
  const sharedGroups = new Set(
    claims
      .filter(({ kind, sharedWith }) => kind === 'artifact' && sharedWith.length > 0)
      .flatMap(({ target }) => target.split(':', 1)),
  )
  return claims
    .filter(({ target }) => !sharedGroups.has(target))
    .flatMap(({ target, kind, hides, mayHide = [] }) => {
      const commandFor = kind === 'group' ? shareOneArtifactCommand : shareCommand
      // The other checks give the advice for the upstreams in `mayHide`.
      return hides
        .filter((upstream) => !mayHide.includes(upstream))
        .map((upstream) =>
          warning(
            `the claim on ${target} hides the upstream versions in ${upstream}`,
            `if you own this groupId, add it to the private_groups setting; otherwise, allow the upstream versions: ${commandFor(target, upstream)}`,
          ),
        )
    })
}

/** Names each organisation with deploys that is not claimed, or about which Central is silent. */
function checkOrganisations(claims: readonly Claim[]): Finding[] {
  const claimed = claims.filter(({ isClaimed, organisation }) => isClaimed && organisation)
  const byOrganisation = Map.groupBy(claimed, ({ organisation }) => organisation?.name ?? '')
  const findings: Finding[] = []
  const others: string[] = []
  for (const [name, inside] of byOrganisation) {
    const finding = organisationWarning(name, inside)
    if (finding !== undefined) findings.push(finding)
    else if (!hasState(inside, 'claimed') && name.endsWith('.*'))
      others.push(withoutSubgroups(name))
  }
  const [first] = others
  if (first === undefined) return findings
  const summary = `not claimed, and taken for third parties: ${others.join(', ')}. To claim one: ${addCommand(first)}`
  return [...findings, good(summary)]
}

function organisationWarning(target: string, inside: readonly Claim[]): Finding | undefined {
  const name = withoutSubgroups(target)
  const unanswered = inside.filter(({ check }) => check === 'unanswered')
  const [upstream] = unanswered.flatMap(({ mayHide = [] }) => mayHide)
  if (upstream !== undefined) {
    return warning(
      `Central has not said whether it publishes ${name}, whose claims may hide public libraries in ${upstream}. ${WHO_ANSWERS}`,
      `${ifOwn(target)}if it is a third party's: ${shareCommand(target, upstream)}`,
    )
  }
  const hasOwnGroup = inside.some(({ kind }) => kind === 'group')
  if (hasState(inside, 'claimed') || !hasState(inside, 'open') || !hasOwnGroup) return undefined
  return warning(
    `upstreams are queried for new groupIds below ${name}`,
    `${ifOwn(target)}if it is a third party's: ${removeCommand(target)}`,
  )
}

function hasState(claims: readonly Claim[], state: NonNullable<Claim['organisation']>['state']) {
  return claims.some(({ organisation }) => organisation?.state === state)
}

/**
 * Names the claimed organisations. Returns no finding if there are only others, which `checkClaims`
 * names, and undefined if nothing was deployed.
 */
export function claimedOrganisations(claims: readonly Claim[]): Finding[] | undefined {
  const own = claims.filter(({ isClaimed, organisation }) => isClaimed && organisation)
  if (own.length === 0) return undefined
  const names = own.map(({ target }) => target).filter((target) => target.endsWith('.*'))
  return names.length > 0 ? [good(`claimed with all subgroups: ${names.join(', ')}`)] : []
}

export function checkStoppedCopies(facts: Facts): Finding[] {
  if (!hasProxies(facts)) return []
  return withResponse(facts.stoppedCopies, ({ copies: [first] }) => {
    if (first === undefined) return []
    const summary = `the private_groups setting denies access to previously downloaded files, such as ${first.path} from ${first.repository}`
    return [warning(summary, 'aether claim copies')]
  })
}

function hasProxies({ repositories }: Facts): boolean {
  return repositories.ok && repositories.value.repositories.some(({ type }) => type === 'proxy')
}
