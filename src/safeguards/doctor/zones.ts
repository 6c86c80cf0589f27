import type { ClusterStatus } from '../../api-types/cluster.ts'
import { showCount } from '../../base/text.ts'

type Zone = NonNullable<ClusterStatus['zones']>[number]

/** Returns a line for each zone, with its members and the effect of its loss. */
export function describeZones({ zones = [], members, hasQuorum }: ClusterStatus): string[] {
  return zones.map((zone) => {
    const ids = members.filter((member) => member.zone === zone.name).map(({ id }) => id)
    const label = `zone ${zone.name} (${ids.join(', ')})`
    // Only a quorum knows which members are down.
    return hasQuorum ? `${label}: ${describeLoss(zone)}` : label
  })
}

export function describeLoss({ isNeededForQuorum, dependentPartitions }: Zone): string {
  if (isNeededForQuorum) return 'without it, the cluster has no quorum'
  if (dependentPartitions === 0) return 'the cluster survives its loss'
  const partitions = showCount(dependentPartitions, 'partition is', 'partitions are')
  return `without it, ${partitions} unavailable`
}
