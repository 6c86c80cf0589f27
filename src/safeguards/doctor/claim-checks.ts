/** What the guard against dependency confusion keeps from builds. */
import { shareCommand, shareOneArtifactCommand } from '../../api-types/claims-text.ts'
import type { Facts } from './facts.ts'
import { type Finding, given, notChecked, orGood, warning } from './finding.ts'

/** More would bury the other checks. */
const NAMED_MAX = 5

const LIST = 'aether claim list'

export function checkClaims(facts: Facts): Finding[] {
  if (!hasProxies(facts)) return []
  if (isServiceOld(facts)) {
    return [
      notChecked('artifact-repo is too old for this check', 'aether infra upgrade artifact-repo'),
    ]
  }
  return given(facts.claims, ({ claims, isComplete }) => {
    // The copies of an artifact that was shared on purpose say nothing against its group's claim.
    const opened = new Set(
      claims.flatMap((it) =>
        it.kind === 'artifact' && it.sharedWith.length > 0 ? it.target.split(':', 1) : [],
      ),
    )
    const hiding = claims
      .filter(({ target }) => !opened.has(target))
      .flatMap(({ target, kind, hides }) =>
        hides.map((upstream) =>
          warning(
            `the claim on ${target} hides the upstream versions in ${upstream}`,
            `if you own this groupId, add it to the private_groups setting; otherwise, allow the upstream versions: ${(kind === 'group' ? shareOneArtifactCommand : shareCommand)(target, upstream)}`,
          ),
        ),
      )
    const findings = hiding.slice(0, NAMED_MAX)
    if (hiding.length > NAMED_MAX)
      findings.push(
        warning(
          'more claims hide upstream versions from builds; only the first ones are shown',
          LIST,
        ),
      )
    if (!isComplete) findings.push(notChecked('some claims were not checked', LIST))
    return orGood(findings, 'no claim hides upstream versions of a cached library')
  })
}

export function checkStoppedCopies(facts: Facts): Finding[] {
  if (!hasProxies(facts) || isServiceOld(facts)) return []
  return given(facts.stoppedCopies, ({ copies: [first] }) => {
    if (first === undefined) return []
    const summary = `the private_groups setting denies access to previously downloaded files, such as ${first.path} from ${first.repository}`
    return [warning(summary, 'aether claim copies')]
  })
}

/** Services are upgraded after their nodes. */
function isServiceOld({ claims }: Facts): boolean {
  return !claims.ok && claims.error.statusCode === 404
}

function hasProxies({ repositories }: Facts): boolean {
  return repositories.ok && repositories.value.repositories.some(({ type }) => type === 'proxy')
}
