import type { RecentDownload } from '../../../api-types/contents.ts'
import { RECENT_DAYS } from '../../../api-types/contents-text.ts'
import { DAY_MS } from '../../../base/duration.ts'
import { ok, type Result } from '../../../base/result.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import type { Principal } from '../../../slice/index.ts'
import { artifactDirectoryOf, type Ids } from '../../model/artifact-ids.ts'
import { formatGav } from '../../model/coordinates.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'

export type DownloadParts = { readonly downloads: DownloadStore; readonly nowMs: number }

/**
 * Lists the library versions whose jars were downloaded recently, most recent first. Applies the
 * same permissions as `aether usage`. POM downloads do not count, because builds also read the POMs
 * of versions that they do not use.
 */
export async function recentDownloads(
  { downloads: store, nowMs }: DownloadParts,
  principal: Principal,
  { groupId, artifactId }: Ids,
  includes: (version: string) => boolean,
): Promise<Result<RecentDownload[], Refusal>> {
  const sinceMs = nowMs - RECENT_DAYS * DAY_MS
  const found: RecentDownload[] = []
  for await (const each of store.ofArtifact(artifactDirectoryOf({ groupId, artifactId }))) {
    if (!each.ok) return each
    const { repository, version, counts } = each.value
    const target = { repository, groupId, artifactId }
    if (!principal.may('read', target) || !includes(version)) continue
    const days = Object.entries(counts.days).filter(([day]) => day >= formatUtcDate(sinceMs))
    let downloads = 0
    for (const [_day, [jarDownloads, _pomDownloads]] of days) downloads += jarDownloads
    if (downloads === 0) continue
    const users = counts.users
      .filter(({ lastMs }) => lastMs >= sinceMs)
      .map(({ name, lastMs }) => ({ name, lastUsedMs: lastMs }))
    found.push({
      library: formatGav({ groupId, artifactId, version }),
      repository,
      downloads,
      lastUsedMs: counts.lastMs,
      users: principal.may('deploy', target) ? users : undefined,
    })
  }
  return ok(found.sort((a, b) => b.lastUsedMs - a.lastUsedMs))
}
