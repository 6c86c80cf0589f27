/** Checks that the nodes' settings form a single cluster, even after a node loses its disk. */
import { describeSettingDifferences } from '../../api-types/member-causes.ts'
import type { Facts } from './facts.ts'
import { type Finding, OLD_SERVER, onEachNode, orGood, problem, THEN_RESTART } from './finding.ts'

/** Checks that no node would start a second cluster if its data directory were emptied. */
export function checkFounding(facts: Facts): Finding[] {
  const members = facts.cluster.ok ? facts.cluster.value.members : []
  if (members.length < 2) return []
  const findings = onEachNode(facts, ({ node, foundsAlone }) => {
    if (foundsAlone === undefined) return OLD_SERVER
    if (!foundsAlone) return []
    const address = members.find(({ id }) => id === node)?.address
    return problem(
      'this node would create a second cluster if started with an empty data directory',
      `add advertise = "${address}" to the node's [cluster] section, leave auto_join unset, ${THEN_RESTART}`,
    )
  })
  return orGood(findings, 'no node will start a second cluster if it loses its disk')
}

export function checkSharedSettings({ cluster }: Facts): Finding[] {
  const next = `use the same value on all nodes, ${THEN_RESTART}`
  const differences = cluster.ok ? describeSettingDifferences(cluster.value) : []
  return differences.map((difference) => problem(difference, next))
}
