/** Checks the links between processes on different nodes. */
import type { Link } from '../../api-types/links.ts'
import { showCount } from '../../base/text.ts'
import type { Facts } from './facts.ts'
import { type Finding, given, notChecked, OLD_SERVER, orGood, problem, warning } from './finding.ts'
import { clearLinks, failingLinks } from './links.ts'

export function checkLinks(facts: Facts): Finding[] {
  return withLinks(facts, (links) => {
    const findings = failingLinks(links).map(({ summary, next }) => problem(summary, next))
    const unchecked = links.filter(({ state }) => state === 'unchecked')
    const kinds = new Set(unchecked.map(({ service }) => service ?? 'the nodes'))
    if (kinds.size > 0) {
      const summary = `some cluster connections of ${[...kinds].join(', ')} cannot be checked. The connections may be too new, or a node or service may run an older version`
      findings.push(notChecked(summary, 'aether infra list'))
    }
    return orGood(findings, `heartbeats succeed on ${showCount(links.length, 'link')}`)
  })
}

export function checkLinkEncryption(facts: Facts): Finding[] {
  return withLinks(facts, (links) => {
    const findings = clearLinks(links).map(({ summary, next }) => warning(summary, next))
    const kinds = new Set(links.map(({ service }) => service ?? 'the nodes'))
    return orGood(
      findings,
      `the cluster connections used by ${[...kinds].join(', ')} are encrypted`,
    )
  })
}

function withLinks({ cluster }: Facts, evaluate: (links: readonly Link[]) => Finding[]): Finding[] {
  return given(cluster, ({ members, links }) => {
    if (members.length === 1 || links?.length === 0) return []
    return links === undefined ? [OLD_SERVER] : evaluate(links)
  })
}
