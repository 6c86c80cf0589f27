/** Checks whether the protection against dependency confusion hides files that builds need. */
import type { Claim } from '../../api-types/claims.ts'
import { shareCommand, shareOneArtifactCommand } from '../../api-types/claims-text.ts'
import { shellWord } from '../../base/shell-word.ts'
import { isPublicEverywhere, organisationOf } from '../../maven/model/index.ts'
import { SERVICE_GROUP } from '../../slice/manifest.ts'
import type { Facts } from './facts.ts'
import { type Finding, good, notChecked, orGood, warning, withResponse } from './finding.ts'

/** Maximum warnings about individual claims. More would bury the findings of other checks. */
const REPORTED_MAX = 5

const LIST_COMMAND = 'aether claim list'

export function checkClaims(facts: Facts): Finding[] {
  if (!hasProxies(facts)) return []
  return withResponse(facts.claims, ({ claims, isComplete }) => {
    // Skip a groupId that has a deliberately shared artifact, whose cached files are expected.
    const sharedGroups = new Set(
      claims
        .filter(({ kind, sharedWith }) => kind === 'artifact' && sharedWith.length > 0)
        .flatMap(({ target }) => target.split(':', 1)),
    )
    const claimWarnings = claims
      .filter(({ target }) => !sharedGroups.has(target))
      .flatMap(({ target, kind, hides }) => {
        const commandFor = kind === 'group' ? shareOneArtifactCommand : shareCommand
        return hides.map((upstream) =>
          warning(
            `the claim on ${target} hides the upstream versions in ${upstream}`,
            `if you own this groupId, add it to the private_groups setting; otherwise, allow the upstream versions: ${commandFor(target, upstream)}`,
          ),
        )
      })
    const findings = claimWarnings.slice(0, REPORTED_MAX)
    if (claimWarnings.length > REPORTED_MAX)
      findings.push(
        warning(
          'more claims hide upstream versions from builds; only the first ones are shown',
          LIST_COMMAND,
        ),
      )
    if (!isComplete) findings.push(notChecked('some claims were not checked', LIST_COMMAND))
    return orGood(findings, 'no claim hides upstream versions of a cached library')
  })
}

/** Names the claimed organisations, or proposes the one with the most claims, if there is one. */
export function checkOrganisations(claims: readonly Claim[]): Finding | undefined {
  const organisationIn = (target: string) => organisationOf(target.replace(/:.*/, ''))
  const targets = claims
    .filter(({ isClaimed }) => isClaimed)
    .map(({ target }) => target)
    .filter((target) => organisationIn(target) !== organisationOf(SERVICE_GROUP))
  const claimed = targets.filter((target) => target.endsWith('.*'))
  if (claimed.length > 0) return good(`claimed with all subgroups: ${claimed.join(', ')}`)
  const byOrganisation = Map.groupBy(targets, organisationIn)
  const [largest] = [...byOrganisation]
    .filter(([name]) => !isPublicEverywhere(name))
    .sort(([, a], [, b]) => b.length - a.length)
  if (largest === undefined) return undefined
  return warning(
    `upstreams are queried for new groupIds below ${largest[0]}`,
    `if that is your organisation: aether claim add ${shellWord(largest[0])}`,
  )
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
