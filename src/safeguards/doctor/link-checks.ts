/** Checks the links between processes on different nodes. */
import type { Link } from '../../api-types/links.ts'
import { STALL_ADVICE } from '../../api-types/stalls.ts'
import { isStarved } from '../../base/stalls.ts'
import { showCount } from '../../base/text.ts'
import type { Facts } from './facts.ts'
import {
  type Finding,
  notChecked,
  OLD_SERVER,
  orGood,
  problem,
  warning,
  withResponse,
} from './finding.ts'
import { failingLinks, unencryptedLinks } from './links.ts'

export function checkLinks(facts: Facts): Finding[] {
  return withLinks(facts, (links) => {
    const findings = links.flatMap((link) =>
      failingLinks([link]).map(({ summary, next }) =>
        problem(summary, involvesStarvedNode(link, facts) ? `first ${STALL_ADVICE}` : next),
      ),
    )
    const unchecked = links.filter(({ state }) => state === 'unchecked')
    const linkUsers = new Set(unchecked.map(({ service }) => service ?? 'the nodes'))
    if (linkUsers.size > 0) {
      const summary = `some cluster connections of ${[...linkUsers].join(', ')} cannot be checked. The connections may be too new, or a node or service may run an older version`
      findings.push(notChecked(summary, 'aether infra list'))
    }
    return orGood(findings, `heartbeats succeed on ${showCount(links.length, 'link')}`)
  })
}

function involvesStarvedNode({ from, to }: Link, { cluster }: Facts): boolean {
  const members = cluster.ok ? cluster.value.members : []
  return members.some(({ id, vitals }) => (id === from || id === to) && isStarved(vitals?.stalls))
}

export function checkLinkEncryption(facts: Facts): Finding[] {
  return withLinks(facts, (links) => {
    const findings = unencryptedLinks(links).map(({ summary, next }) => warning(summary, next))
    const linkUsers = new Set(links.map(({ service }) => service ?? 'the nodes'))
    return orGood(
      findings,
      `the cluster connections used by ${[...linkUsers].join(', ')} are encrypted`,
    )
  })
}

function withLinks({ cluster }: Facts, evaluate: (links: readonly Link[]) => Finding[]): Finding[] {
  return withResponse(cluster, ({ members, links }) => {
    if (members.length === 1 || links?.length === 0) return []
    return links === undefined ? [OLD_SERVER] : evaluate(links)
  })
}
