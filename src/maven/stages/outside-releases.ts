/** Searches the audit log for releases that bypassed a stage while it was open. */
import type { OutsideReleases } from '../../api-types/stages.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { AuditEvent, AuditRecorder, Principal } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import { isSnapshot } from '../model/version.ts'
import { versionOfFile } from '../model/version-membership.ts'
import type { StageRecord } from '../repositories/stage-store.ts'

type Release = OutsideReleases['releases'][number]

/** Maximum number of releases returned. The largest known builds have 2,000 modules. */
const RELEASES_MAX = 5_000

export async function findOutsideReleases(
  audit: AuditRecorder,
  stage: StageRecord,
  principal: Principal,
): Promise<Result<OutsideReleases, Refusal>> {
  const releases = new Map<string, Release>()
  const oldestFirst = () => [...releases.values()].reverse()
  for await (const page of audit.eventsSince(stage.openedMs)) {
    if (!page.ok) return err(storeRefusal(page.error))
    for (const event of page.value.filter((each) => belongsToRun(each, stage, principal))) {
      const release = releaseOf(event)
      if (release !== undefined) releases.set(`${release.repository} ${release.artifact}`, release)
      if (releases.size >= RELEASES_MAX) return ok({ releases: oldestFirst(), hasMore: true })
    }
  }
  return ok({ releases: oldestFirst(), hasMore: false })
}

/**
 * Reports whether the event was caused by the caller, or by a name that may upload to the stage. In
 * the second case the caller must be allowed to read the artifact.
 */
function belongsToRun(
  { by, artifact }: AuditEvent,
  stage: StageRecord,
  principal: Principal,
): boolean {
  if (by === principal.name) return true
  return stage.with.includes(by) && principal.may('read', artifact)
}

/**
 * Returns the release that an event deployed or promoted. Ignores `publish` events, which belong to
 * other stages.
 */
function releaseOf({ action, artifact }: AuditEvent): Release | undefined {
  if (artifact === undefined || (action !== 'deploy' && action !== 'promote')) return undefined
  const { repository, path, groupId, artifactId, version } = artifact
  if (version !== undefined) {
    if (isSnapshot(version)) return undefined
    return { repository, artifact: `${groupId}:${artifactId}:${version}` }
  }
  // A file without coordinates is reported by its version directory, or else by its own directory.
  const owner = versionOfFile(parseLayout(path))
  if (owner === undefined) return { repository, artifact: `${parentOf(path)}/` }
  if (isSnapshot(owner.version)) return undefined
  return { repository, artifact: `${owner.artifactDirectory}/${owner.version}/` }
}
