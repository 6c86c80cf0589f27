/** Finds the nodes that were not upgraded to the newest version in the cluster. */

import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { isTooOld, PREVIOUS_RELEASE, STOP_ALL_NODES } from '../../../base/previous-release.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { sortVersions } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'

type OutdatedNode = { readonly node: string; readonly version: string | undefined }

/**
 * Warns about each member that runs an older version than the newest in the cluster. Returns these
 * members for `--json`.
 */
export function warnOfOutdated(
  { members }: ClusterStatus,
  session: Session,
): { readonly outdated?: readonly OutdatedNode[] } {
  const versions = members.flatMap(({ vitals }) => vitals?.version ?? [])
  const newest = sortVersions(versions).at(-1)
  const outdated = members.filter(({ vitals }) => vitals !== undefined && vitals.version !== newest)
  for (const { id, address, vitals } of outdated) {
    const problem = `${id} at ${address} still runs ${vitals?.version ?? 'an older release'}`
    warn(
      session,
      `${problem}: install ${newest} on that node, then run: aether cluster rolling-restart`,
    )
  }
  if (outdated.length === 0) return {}
  return { outdated: outdated.map(({ id, vitals }) => ({ node: id, version: vitals?.version })) }
}

/** Refuses a rolling restart if this version could not run beside one of the members. */
export function tooOldRefusal({ members }: ClusterStatus): Failure | undefined {
  const tooOld = members.filter(({ vitals }) => vitals && isTooOld(vitals.version ?? '0'))
  if (members.length === 1 || tooOld.length === 0) return undefined
  const nodes = tooOld.map(({ id }) => id).join(', ')
  return refused(
    `no node was restarted: a rolling upgrade needs ${PREVIOUS_RELEASE} or later, and an older release runs on ${nodes}`,
    STOP_ALL_NODES,
  )
}
