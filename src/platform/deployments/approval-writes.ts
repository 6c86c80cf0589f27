/** Keeps the records of approvals in step with a blueprint's record. */
import { utf8 } from '../../base/bytes.ts'
import { CONTROL_VALUE_BYTES_MAX } from '../../base/cluster-limits.ts'
import type { ControlOperation } from '../../base/port.ts'
import type { RoutePattern } from '../blueprint/index.ts'
import { approvedTakeovers } from '../routes/takeover-rules.ts'
import {
  APPROVALS,
  type BlueprintRecord,
  encodeRecord,
  type Records,
  versionsIn,
} from '../state/records.ts'
import { approvalKeyOf, approvalOf, approvedRevisionOf } from './approval.ts'

/**
 * Returns the operations to write together with `after`. They store the approval when a token
 * replaces the approved revision, and delete the approvals that no version has anymore.
 */
export function approvalWrites(
  name: string,
  after: BlueprintRecord | undefined,
  records: Records,
): readonly ControlOperation[] {
  const versions = after === undefined ? [] : versionsIn(after)
  const used = new Set(versions.map(approvalKeyOf))
  const deletions = [...records.approvals.keys()]
    .filter((key) => key.startsWith(`${name}/`) && !used.has(key))
    .map((key) => ({ kind: 'delete', key: APPROVALS + key }) as const)
  const before = records.blueprints.get(name)?.record
  if (before === undefined || before.desired.approvedRevision !== undefined) return deletions
  const revision = approvedRevisionOf(before.desired)
  if (versions.every(({ approvedRevision }) => approvedRevision !== revision)) return deletions
  const key = APPROVALS + approvalKeyOf(before.desired)
  return [...deletions, { kind: 'put', key, value: encodeApproval(before, records) }]
}

/**
 * Encodes the approval with as many takeovers as fit, which are about 500. The others stay allowed
 * for as long as each release registers them.
 */
function encodeApproval(record: BlueprintRecord, records: Records): string {
  const takeovers: RoutePattern[] = []
  const approval = { ...approvalOf(record.desired, records), takeovers }
  let bytes = utf8(encodeRecord(approval)).length
  for (const route of approvedTakeovers(record, records)) {
    bytes += utf8(`${JSON.stringify(route)},`).length
    if (bytes <= CONTROL_VALUE_BYTES_MAX) takeovers.push(route)
  }
  return encodeRecord(approval)
}
