/** Decides which revision a rollback returns to, and which revisions the history keeps. */
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  versionsIn,
} from '../state/records.ts'
import { awaitedTask } from '../tasks/rollout-gate.ts'
import { approvedRevisionOf } from './approval.ts'
import { isEquivalent } from './canary.ts'
import type { PastVersion } from './history.driver.ts'

/** Number of recent versions in the history. Each version retains its jars. */
const VERSIONS_KEPT = 10

/** Returns the latest earlier version that differs from the desired version, and was healthy. */
export function defaultRollbackTarget(
  history: readonly PastVersion[],
  { desired, failed = [] }: BlueprintRecord,
  tasks: Records['tasks'],
): PastVersion | undefined {
  return history.findLast((version) => {
    const { revision } = version
    if (revision >= desired.revision || failed.includes(revision)) return false
    const isUnproven = history.some(({ unprovenRevision }) => unprovenRevision === revision)
    if (isUnproven || awaitedTask(version, tasks) !== undefined) return false
    return !isEquivalent(version, desired)
  })
}

/**
 * Returns the oldest versions beyond `VERSIONS_KEPT`. The versions in use stay, and so do the
 * approval and the default rollback target of each, since the rollout may succeed or fail.
 */
export function expiredVersions(
  history: readonly PastVersion[],
  record: BlueprintRecord,
  tasks: Records['tasks'],
): readonly PastVersion[] {
  const current = versionsIn(record)
  const targets = current.flatMap((desired) => [
    defaultRollbackTarget(history, { ...record, desired }, tasks),
    history.find(({ revision }) => revision === approvedRevisionOf(desired)),
  ])
  const used = new Set(current.flatMap(({ slices }) => slices.map(({ jar }) => jar.reference)))
  const isInUse = ({ slices }: PastVersion) => slices.some(({ jar }) => used.has(jar.reference))
  return history.slice(0, -VERSIONS_KEPT).filter((it) => !isInUse(it) && !targets.includes(it))
}

/**
 * Returns the entry for the record's latest version, unless the history has it. An unchanged apply
 * may find it missing too, if the apply that it repeats was interrupted.
 */
export function missingHistoryEntry(
  history: readonly PastVersion[],
  { desired, good, canary }: BlueprintRecord,
  text: string,
): PastVersion | undefined {
  // A rollback must not revive the entry's approvals.
  const { approvedTask, approvedRevision, isByReleaseToken, ...version } =
    canary?.version ?? desired
  const revision = version.historyRevision
  if (revision === undefined || history.some((it) => it.revision === revision)) return undefined
  const lastHealthy = (canary === undefined ? good : desired)?.historyRevision ?? revision
  const unproven = history.findLast((it) => it.revision > lastHealthy)
  return { ...version, revision, text, unprovenRevision: unproven?.revision }
}

/**
 * Returns the updated entry if an unchanged apply reports the revision of a restart. A restart has
 * no entry of its own, but a pipeline must be able to roll back to what its apply has reported.
 */
export function entryWithAlias(
  history: readonly PastVersion[],
  { revision, historyRevision }: Deployment,
): PastVersion | undefined {
  const entry = history.find((it) => it.revision === historyRevision)
  if (entry === undefined || hasRevision(entry, revision)) return undefined
  return { ...entry, aliases: [...(entry.aliases ?? []), revision].slice(-VERSIONS_KEPT) }
}

export function hasRevision(entry: PastVersion, revision: number): boolean {
  return entry.revision === revision || entry.aliases?.includes(revision) === true
}
