/** The findings in the contents of one version, jar or slice. */
import type { Finding } from '../../../api-types/advisories.ts'
import { allFindings, commonName, SEVERITIES } from '../../../api-types/advisories-text.ts'
import type { Component, Contents } from '../../../api-types/contents.ts'
import { describeChain, describeDoubts } from '../../../api-types/contents-text.ts'
import type { Checked } from '../../../api-types/findings.ts'
import { showCount } from '../../../base/text.ts'
import { formatGav } from '../../model/coordinates.ts'
import { compareAdvisories } from '../osv/advisory-set.ts'
import type { Matcher } from '../osv/matcher.ts'

export function check(matcher: Matcher, contents: Contents): Checked {
  const { components, worstGap } = contents
  const itself = components.find(({ evidence }) => evidence === 'itself')
  const chains = new Map(components.map((it) => [formatGav(it), describeChain(it)]))
  const findings = matcher
    .findings(components, itself)
    .map((finding) => ({ ...finding, where: chains.get(finding.component) ?? '' }))
  const probable = namedFiles(contents)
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

/** What the names of unidentified files suggest, each once and with an empty group. */
function namedFiles({ unidentified }: Contents): Component[] {
  const all = unidentified.flatMap(({ artifactId, version, chain }): Component[] =>
    artifactId && version
      ? [{ groupId: '', artifactId, version, chain, evidence: 'file-name' }]
      : [],
  )
  return [...new Map(all.map((it) => [formatGav(it), it])).values()]
}

export function isOpen({ dismissal }: Finding): boolean {
  return dismissal === undefined
}

/** Sentences on the open findings of `artifact`, and on what was not read; undefined for neither. */
export function warningOn(artifact: string, checked: Checked): string | undefined {
  const { worstGap, doubts } = checked
  const isUnread = worstGap === 'aborted' || worstGap === 'unread'
  const sentences = [
    describeFindings(artifact, allFindings(checked).filter(isOpen)),
    isUnread && `${artifact} was not fully checked: ${doubts[0]}.`,
  ]
  return sentences.filter(Boolean).join(' ') || undefined
}

export function describeFindings(artifact: string, open: readonly Finding[]): string | undefined {
  const [worst] = open
  if (worst === undefined) return undefined
  const counts = SEVERITIES.flatMap((severity) => {
    const { length } = open.filter(({ advisory }) => advisory.severity === severity)
    return length === 0 ? [] : `${length} ${severity}`
  })
  const fix = worst.fixedIn === undefined ? 'without a fix' : `fixed in ${worst.fixedIn}`
  const first = `${commonName(worst.advisory)} ${worst.isProbable ? 'probably in' : 'in'} ${worst.component}, ${fix}`
  const total = showCount(open.length, 'finding')
  return `${artifact} has ${total} (${counts.join(', ')}); the worst is ${first}.`
}
