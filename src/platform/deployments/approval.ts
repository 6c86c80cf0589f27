/**
 * Finds the approval, which limits what a `release` token may reach. Each revision is its own
 * approval or names one, so undoing a revision also restores the approval before it.
 */
import type { Approval, Deployment, Records } from '../state/records.ts'

/** Returns the history's number of the approval that applies while `version` is desired. */
export function approvedRevisionOf(version: Deployment): number {
  return version.approvedRevision ?? version.historyRevision ?? version.revision
}

/** Returns the key in `Records.approvals` for the approval of `version`. */
export function approvalKeyOf(version: Deployment): string {
  return `${version.name}/${approvedRevisionOf(version)}`
}

/** Returns the approval of `version`. It has a record only once a token has changed the blueprint. */
export function approvalOf(
  version: Deployment,
  { approvals }: Pick<Records, 'approvals'>,
): Approval {
  const stored = approvals.get(approvalKeyOf(version))?.record
  return stored ?? { revision: approvedRevisionOf(version), blueprint: version, takeovers: [] }
}
