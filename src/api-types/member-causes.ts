/** Distinguishes members that are possibly not running from members that are running but unreachable. */
import type { ClusterStatus } from './cluster.ts'

/** Reports whether a member is disconnected for no known reason, so starting it could help. */
export function isPossiblyNotRunning({
  isConnected,
  cause,
  conflict,
}: ClusterStatus['members'][number]): boolean {
  return !isConnected && cause === undefined && conflict === undefined
}

/** Returns lines such as `n2 is running, but: its certificate has expired: renew it`. */
export function describeCauses({ members }: ClusterStatus): string[] {
  return members.flatMap(({ id, cause }) =>
    cause === undefined ? [] : `${id} is running, but: ${cause}`,
  )
}

/** Describes the members with which the responding node exchanges no data. */
export function describeConflicts({ members, self }: ClusterStatus): string[] {
  return members.flatMap(({ id, conflict }) => {
    if (conflict === undefined) return []
    return conflict === 'rolled-back'
      ? `the disk of ${id} was rolled back to an earlier state`
      : `the histories of ${id} and ${self} have diverged after a disk rollback`
  })
}

/** Returns lines such as `private_groups differs: one value on n1 and n2, another on n3`. */
export function describeSettingDifferences({ settingDifferences = [] }: ClusterStatus): string[] {
  return settingDifferences.map(({ setting, groups }) => {
    const places = groups.map((nodes) => nodes.join(' and ')).join(', another on ')
    return `${setting} differs: one value on ${places}`
  })
}
