/** Decides how an apply, a rollback or a promotion changes a blueprint's record. */
import { isDeepStrictEqual } from 'node:util'
import { sha256Hex } from '../../base/hash.ts'
import { Plan } from '../../base/plan.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { PlatformRefusal } from '../refusal.ts'
import { adoptedTakeoverViolation } from '../routes/takeover-rules.ts'
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  versionsIn,
} from '../state/records.ts'
import { isFinished } from '../state/task-record.ts'
import { awaitedTask } from '../tasks/rollout-gate.ts'
import { approvedRevisionOf } from './approval.ts'
import { isEquivalent, withVersion } from './canary.ts'
import type { Author } from './checks.ts'
import type { PastVersion } from './history.driver.ts'
import {
  approvedTaskOf,
  limitsOf,
  releaseTokenViolation,
  taskDigestOf,
  withApprovals,
} from './release-token.ts'

/** A version that is to become the desired version or, with `percent`, the canary. */
export type Submission = {
  readonly action: 'apply' | 'rollback'
  readonly deployment: Deployment
  readonly text: string
  readonly author: Author
  readonly percent?: number | undefined
  /** The plan that the author has confirmed. */
  readonly plan?: string | undefined
}

/** Returns the plan of replacing the versions in `record`, with `next` or by ending the canary. */
export function planOf(
  record: Partial<Pick<BlueprintRecord, 'canary'>> & { desired?: Deployment | undefined } = {},
  next?: Submission,
): Plan {
  const { desired, canary } = record
  const current = [desired, canary?.version].map((it) => [it?.revision, it?.appliedMs])
  const builds = next?.deployment.slices.map(({ build, instances }) => [build, instances])
  return Plan.of(current, builds, next?.text, next?.percent)
}

type Past = { readonly records: Records; readonly history: readonly PastVersion[] }

/** Returns the record with the submission as its next revision, unless nothing has changed. */
export function withSubmission(
  record: BlueprintRecord | undefined,
  submission: Submission,
  past: Past,
): Result<BlueprintRecord, PlatformRefusal> {
  const { action, deployment, text, author, percent } = submission
  const confirmed = planOf(record, submission).confirm(submission.plan)
  if (!confirmed.ok) return confirmed
  const violation = releaseTokenViolation(
    deployment,
    author,
    limitsOf(record, past.records),
    action,
  )
  if (violation !== undefined) return err({ kind: 'forbidden', detail: violation })
  const approvedTask =
    record && action === 'rollback' ? approvedTaskOf(record.desired) : taskDigestOf(deployment)
  if (record && isUnchanged(record, submission, past)) {
    return ok(withApprovals(record, approvedTask, author))
  }
  const versions = record === undefined ? past.history : [...versionsIn(record), ...past.history]
  const revision = 1 + Math.max(0, ...versions.map((version) => version.revision))
  const isByToken = author.releases !== undefined
  const version: Deployment = {
    ...deployment,
    revision,
    historyRevision: revision,
    textDigest: sha256Hex(text),
    isByReleaseToken: isByToken || undefined,
    approvedRevision: record && isByToken ? approvedRevisionOf(record.desired) : undefined,
  }
  const changed = withVersion(record, version, percent)
  if (!changed.ok) return changed
  if (record && isAddedTo(changed.value, submission)) {
    const takeover = adoptedTakeoverViolation(version, record, past.records)
    if (takeover !== undefined) return err({ kind: 'forbidden', detail: takeover })
  }
  return ok(withApprovals(changed.value, approvedTask, author))
}

/**
 * Returns the record with its canary as the desired version. That becomes the approval if an
 * administrator has applied the canary, or promotes it.
 */
export function withPromotion(
  record: BlueprintRecord,
  author: Author,
  records: Records,
): Result<BlueprintRecord, PlatformRefusal> {
  if (record.canary === undefined) {
    const next = 'aether blueprint apply <file> --canary 10%'
    return err({ kind: 'conflict', detail: `${record.desired.name} has no canary`, next })
  }
  const { version } = record.canary
  const violation = releaseTokenViolation(version, author, limitsOf(record, records), 'promote')
  if (violation !== undefined) return err({ kind: 'forbidden', detail: violation })
  const isApproved = author.releases === undefined || !version.isByReleaseToken
  const approvedRevision = isApproved ? undefined : approvedRevisionOf(record.desired)
  return withVersion(record, { ...version, approvedRevision }, undefined)
}

/** Reports whether the submission has become a revision of `record`. */
export function isAddedTo(
  record: BlueprintRecord | undefined,
  { deployment }: Submission,
): boolean {
  return (record?.canary?.version ?? record?.desired)?.slices === deployment.slices
}

/** Reports whether an apply asks for what already runs, or is being rolled out. */
function isUnchanged(
  { desired, canary, failure }: BlueprintRecord,
  { action, deployment, text, percent }: Submission,
  { history, records }: Past,
): boolean {
  if (action !== 'apply' || percent !== undefined || canary !== undefined) return false
  const task = awaitedTask(desired, records.tasks)
  const hasFailed = failure !== undefined || (task !== undefined && isFinished(task))
  if (hasFailed || !hasText(desired, text, history)) return false
  // Equivalence covers the jars, but ignores manual scaling.
  const stateOf = ({ slices }: Deployment) => slices.map((it) => [it.instances, it.secretVersions])
  return (
    isEquivalent(desired, deployment) && isDeepStrictEqual(stateOf(desired), stateOf(deployment))
  )
}

/** Prefers the digest, since a concurrent apply may not have written its history entry yet. */
function hasText(version: Deployment, text: string, history: readonly PastVersion[]): boolean {
  if (version.textDigest !== undefined) return version.textDigest === sha256Hex(text)
  return history.some((it) => it.revision === version.historyRevision && it.text === text)
}
