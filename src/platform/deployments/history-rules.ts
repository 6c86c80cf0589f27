/** Decides which revision a rollback returns to, and which revisions the history keeps. */
import {
  type BlueprintRecord,
  type Deployment,
  type Records,
  versionsIn,
} from '../state/records.ts'
import { awaitedTask } from '../tasks/rollout-gate.ts'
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
  return history.findLast((version, index) => {
    const { revision } = version
    if (revision >= desired.revision || failed.includes(revision)) return false
    // A rollout or canary that an equivalent revision has replaced is not marked as failed.
    const isUnproven = (history[index + 1]?.lastHealthyRevision ?? revision) < revision
    if (isUnproven || awaitedTask(version, tasks) !== undefined) return false
    return !isEquivalent(version, desired)
  })
}

/**
 * Returns the oldest versions beyond `VERSIONS_KEPT`. The versions in use stay, and so does the
 * default rollback target of each, since the rollout may succeed or fail.
 */
export function expiredVersions(
  history: readonly PastVersion[],
  record: BlueprintRecord,
  tasks: Records['tasks'],
): readonly PastVersion[] {
  const current = versionsIn(record)
  const targets = current.map((desired) =>
    defaultRollbackTarget(history, { ...record, desired }, tasks),
  )
  const used = new Set(current.flatMap(({ slices }) => slices.map(({ jar }) => jar.reference)))
  const isInUse = ({ slices }: PastVersion) => slices.some(({ jar }) => used.has(jar.reference))
  return history.slice(0, -VERSIONS_KEPT).filter((it) => !isInUse(it) && !targets.includes(it))
}

/** Returns the history entry for `version`, which has just been written to `record`. */
export function historyEntryOf(
  version: Deployment,
  text: string,
  { desired, good, canary }: BlueprintRecord,
): PastVersion {
  // An older node's rollback copies the whole entry, and must not revive its approvals.
  const { approvedTask, isByReleaseToken, ...entry } = version
  const lastHealthy = canary === undefined ? good : desired
  return { ...entry, text, lastHealthyRevision: lastHealthy?.historyRevision }
}
