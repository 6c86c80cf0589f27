import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { describeOutage } from '../../../api-types/cluster-strength.ts'
import { shellWord } from '../../../base/shell-word.ts'

/** Returns a status line for each service outage, except on members that are down. */
export function describeServices({ members, serviceOutages = [] }: ClusterStatus): string[] {
  const membersNotDown = members.filter(({ state }) => state !== 'down').map(({ id }) => id)
  return serviceOutages
    .filter(({ node }) => membersNotDown.includes(node))
    .map(
      (outage) =>
        `services: ${describeOutage(outage)}; see aether logs ${shellWord(outage.service)}`,
    )
}
