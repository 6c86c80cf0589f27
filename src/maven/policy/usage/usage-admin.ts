/** The admin method behind `aether usage`. */
import type * as z from 'zod/mini'
import { getUsage } from '../../../api-types/lifecycle.ts'
import { ok } from '../../../base/result.ts'
import { type AdminMethod, defineAdminMethod, type Principal } from '../../../slice/index.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import { compareVersions } from '../../model/version.ts'
import { membersOf, type Repositories } from '../../repositories/repository.ts'
import { findBrowsable } from '../access/readable.ts'
import type { DownloadStore, VersionCounts } from './download-store.ts'
import { mergeDownloads, NO_DOWNLOADS } from './downloads.ts'

type Parts = {
  readonly downloads: DownloadStore
  readonly flushDownloads: () => Promise<boolean>
  readonly repositories: Repositories
}

/** Limit on the versions in one response. */
const ENTRIES_MAX = 1_000

export function usageMethod(parts: () => Parts): AdminMethod {
  return defineAdminMethod(getUsage, (input, { principal }) => readUsage(parts(), input, principal))
}

async function readUsage(
  { downloads, flushDownloads, repositories }: Parts,
  { artifact, repository }: z.output<typeof getUsage.input>,
  principal: Principal,
) {
  const selector = artifact === undefined ? ok(undefined) : parseArtifactSelector(artifact)
  if (!selector.ok) return selector
  const requested =
    repository === undefined
      ? ok(undefined)
      : findBrowsable(repositories, principal, repository, '')
  if (!requested.ok) return requested
  const members = requested.value && membersOf(requested.value).map(({ name }) => name)
  // Without an artifact, the empty directory selects the repositories' totals.
  const { artifactDirectory = '', version, groupId, artifactId } = selector.value ?? {}
  await flushDownloads()
  const since = await downloads.sinceMs()
  if (!since.ok) return since
  let found: VersionCounts[] = []
  let total = NO_DOWNLOADS
  for await (const each of downloads.ofArtifact(artifactDirectory, version)) {
    if (!each.ok) return each
    const { repository, counts } = each.value
    if (members !== undefined && !members.includes(repository)) continue
    if (!principal.may('read', { repository, groupId, artifactId })) continue
    total = mergeDownloads(total, { ...counts, users: [] })
    found.push({ ...each.value, counts: { ...counts, days: {} } })
    // Trimming at twice the limit bounds the memory without a sort for each entry.
    if (found.length >= 2 * ENTRIES_MAX) found = mostRecent(found)
  }
  const entries = mostRecent(found)
    .sort((a, b) => compareVersions(b.version, a.version))
    .map((each) => {
      const target = { repository: each.repository, groupId, artifactId }
      const showsUsers = each.version !== '' && principal.may('deploy', target)
      return toUsageEntry(each, showsUsers)
    })
  const days = Object.entries(total.days).map(([day, [downloads, pomDownloads]]) => {
    return { day, downloads, pomDownloads }
  })
  return ok({ sinceMs: since.value, entries, days })
}

function toUsageEntry({ repository, version, counts }: VersionCounts, showsUsers: boolean) {
  const { downloads, pomDownloads, lastMs, users } = counts
  return {
    repository,
    version: version || undefined,
    downloads,
    pomDownloads,
    lastUsedMs: lastMs,
    users: showsUsers
      ? users.map((user) => ({ name: user.name, lastUsedMs: user.lastMs }))
      : undefined,
  }
}

function mostRecent(found: VersionCounts[]): VersionCounts[] {
  return found.sort((a, b) => b.counts.lastMs - a.counts.lastMs).slice(0, ENTRIES_MAX)
}
