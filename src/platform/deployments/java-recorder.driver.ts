import type { StatusReports } from '../agent/status-reports.driver.ts'
import {
  BLUEPRINTS,
  type BlueprintRecord,
  encodeBlueprintRecord,
  versionsIn,
} from '../state/records.ts'
import type { BlueprintStoreOptions } from './blueprint-store.driver.ts'
import type { PlatformHistory } from './history.driver.ts'
import { hasUnrecordedJava, withJavasOfBuilds, withRunningJavas } from './java-versions.ts'

export type JavaRecorderOptions = BlueprintStoreOptions & {
  readonly statusReports: StatusReports
  readonly history: PlatformHistory
}

/**
 * Stores the running Java version in each revision that has none, without restarting an instance.
 * Call it on the leader. A failed write is retried by the next call.
 */
export async function recordRunningJavas(options: JavaRecorderOptions): Promise<void> {
  const { control, state, statusReports, history, newRequestId } = options
  const { blueprints, assignments } = state.records
  for (const [name, { record, revision }] of blueprints) {
    const needsRecording = versionsIn(record).some(({ slices }) => slices.some(hasUnrecordedJava))
    if (!needsRecording) continue
    const instances = assignments.get(name)?.record.instances ?? []
    const recorded = withRunningJavas(record, instances, statusReports.hosts())
    if (recorded === record) continue
    const key = BLUEPRINTS + name
    const written = await control.write(
      [{ kind: 'put', key, value: encodeBlueprintRecord(recorded) }],
      { preconditions: [{ key, revision }], requestId: newRequestId() },
    )
    await state.read()
    if (written.ok) await recordInHistory(recorded, history)
  }
}

/** Copies the Java versions to the history, so that a later rollback returns to them. */
async function recordInHistory(record: BlueprintRecord, history: PlatformHistory): Promise<void> {
  const slices = versionsIn(record).flatMap((revision) => revision.slices)
  const javas = new Map<string, number>()
  for (const { build, applied, javaVersion } of slices) {
    if (javaVersion === undefined) continue
    javas.set(build, javaVersion)
    if (applied !== undefined) javas.set(applied.build, javaVersion)
  }
  // Revisions whose jars are in use are never pruned, so this cannot bring back a pruned revision.
  const inUse = new Set(slices.map(({ jar }) => jar.reference))
  const versions = await history.versions(record.desired.name)
  if (!versions.ok) return
  for (const past of versions.value) {
    if (past.slices.some((it) => hasUnrecordedJava(it) && inUse.has(it.jar.reference))) {
      await history.keep(withJavasOfBuilds(past, javas))
    }
  }
}
