import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { describeOutage } from '../../../api-types/cluster-strength.ts'
import { shellWord } from '../../../base/shell-word.ts'

/** Returns a status line for each service outage on a member that is up. */
export function describeServices({ members, serviceOutages = [] }: ClusterStatus): string[] {
  const up = members.filter(({ state }) => state !== 'down').map(({ id }) => id)
  return serviceOutages
    .filter(({ node }) => up.includes(node))
    .map(
      (outage) =>
        `services: ${describeOutage(outage)}; see aether logs ${shellWord(outage.service)}`,
    )
}
