/** Matches the contents of one version, jar or slice against the advisories. */
import type { Finding } from '../../../api-types/advisories.ts'
import { allFindings, commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { Component, Contents } from '../../../api-types/contents.ts'
import { describeChain, describeDoubts } from '../../../api-types/contents-text.ts'
import type { AdvisoryCheck } from '../../../api-types/findings.ts'
import { showCount } from '../../../base/text.ts'
import { formatGav } from '../../model/coordinates.ts'
import { compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'

export function checkContents(matcher: Matcher, contents: Contents): AdvisoryCheck {
  const { components, worstGap } = contents
  const itself = components.find(({ evidence }) => evidence === 'itself')
  const chains = new Map(components.map((it) => [formatGav(it), describeChain(it)]))
  const findings = matcher
    .findings(components, itself)
    .map((finding) => ({ ...finding, where: chains.get(finding.component) ?? '' }))
  const probable = guessedComponents(contents)
    .flatMap((file) => {
      const where = describeChain({ ...file, groupId: undefined })
      return matcher.findings([file], itself).map((finding) => ({ ...finding, where }))
    })
    .filter(({ component }) => !chains.has(component))
    .sort((a, b) => compareAdvisories(a.advisory, b.advisory))
  const open = allFindings({ findings, probable }).filter(isOpen)
  const vulnerable = new Set(open.map(({ component }) => component))
  return {
    findings,
    probable,
    upgrades: Array.from(vulnerable, (component) => matcher.upgradeOf(component)),
    components: components.length,
    doubts: describeDoubts(contents),
    worstGap,
  }
}

/** Returns the distinct libraries that unidentified files' names suggest, with an empty groupId. */
function guessedComponents({ unidentified }: Contents): Component[] {
  const all = unidentified.flatMap(({ artifactId, version, chain }): Component[] =>
    artifactId && version
      ? [{ groupId: '', artifactId, version, chain, evidence: 'file-name' }]
      : [],
  )
  return [...new Map(all.map((it) => [formatGav(it), it])).values()]
}

/** Reports whether a finding has not been dismissed. */
export function isOpen({ dismissal }: Finding): boolean {
  return dismissal === undefined
}

/**
 * Returns a warning about the artifact's open findings and unread content, or undefined if there
 * are none.
 */
export function warningOn(artifact: string, checked: AdvisoryCheck): string | undefined {
  const { worstGap, doubts } = checked
  const isUnread = worstGap === 'aborted' || worstGap === 'unread'
  const findingsWarning = describeFindings(artifact, allFindings(checked).filter(isOpen))
  if (!isUnread) return findingsWarning
  const unreadWarning = `${artifact} was not fully checked: ${doubts[0]}.`
  return findingsWarning === undefined ? unreadWarning : `${findingsWarning} ${unreadWarning}`
}

export function describeFindings(artifact: string, open: readonly Finding[]): string | undefined {
  const [worst] = open
  if (worst === undefined) return undefined
  const counts = SEVERITIES.flatMap((severity) => {
    const count = open.filter(({ advisory }) => advisory.severity === severity).length
    return count === 0 ? [] : `${count} ${severity}`
  })
  const fix = worst.fixedIn === undefined ? 'without a fix' : `fixed in ${worst.fixedIn}`
  const location = `${worst.isProbable ? 'probably in' : 'in'} ${worst.component}`
  const worstText = `${commonName(worst.advisory)} ${location}, ${fix}`
  const total = showCount(open.length, 'finding')
  return `${artifact} has ${total} (${counts.join(', ')}); the worst is ${worstText}.`
}
