/** Previews whose builds the `refuse` setting would break, based on a proxy's download counts. */
import type { Severity } from '../../../api-types/advisories.ts'
import { NO_ADVISORIES } from '../../../api-types/advisories-text.ts'
import type { RefusedVersion } from '../../../api-types/advisory-methods.ts'
import { DAY_MS } from '../../../base/duration.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { formatUtcDate } from '../../../base/timestamp.ts'
import { formatGav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { parseArtifactSelector } from '../../model/selector.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'
import { forEachConcurrently, type Stream } from '../../store/walk.ts'
import { blockingFindings, nextAllowedVersion } from './advisory-policy.ts'
import type { Matcher } from './matcher.ts'

/**
 * Period of downloads to consider. Build machines cache jars, so even a daily build may download a
 * jar only rarely.
 */
const PREVIEW_DAYS = 90

/** Maximum number of versions in one response. */
const VERSIONS_MAX = 1_000

export type PreviewQuery = {
  readonly repository: string
  /** Lowest severity to deny. If undefined, nothing is denied. */
  readonly threshold: Severity | undefined
  readonly nowMs: number
}

export async function previewRefusals(
  matcher: Matcher,
  downloads: DownloadStore,
  query: PreviewQuery,
) {
  const { status } = matcher
  if (status === undefined) return err(refusal('not-found', NO_ADVISORIES))
  const { threshold } = query
  const found: RefusedVersion[] = []
  if (threshold !== undefined) {
    const read = await forEachConcurrently(
      streamOf(matcher.set.packages(threshold)),
      async (name) => {
        const refused = await findDeniedVersions(name, matcher, downloads, { ...query, threshold })
        if (refused.ok) found.push(...refused.value)
        return refused
      },
    )
    if (!read.ok) return read
  }
  return ok({
    days: PREVIEW_DAYS,
    versions: found.sort((a, b) => b.lastUsedMs - a.lastUsedMs).slice(0, VERSIONS_MAX),
    totalVersions: found.length,
    users: [...new Set(found.flatMap(({ users }) => users))].sort(),
    advisories: status,
  })
}

/** Returns the versions of the artifact `g:a` that had recent jar downloads and would be denied. */
async function findDeniedVersions(
  name: string,
  matcher: Matcher,
  downloads: DownloadStore,
  { repository, threshold, nowMs }: PreviewQuery & { readonly threshold: Severity },
): Promise<Result<RefusedVersion[], Refusal>> {
  const artifact = parseArtifactSelector(name)
  if (!artifact.ok) return ok([])
  const { groupId, artifactId, artifactDirectory } = artifact.value
  const sinceMs = nowMs - PREVIEW_DAYS * DAY_MS
  const refused: RefusedVersion[] = []
  for await (const counted of downloads.ofArtifact(artifactDirectory)) {
    if (!counted.ok) return counted
    const { version, counts } = counted.value
    let jarDownloads = 0
    for (const [day, [jarCount]] of Object.entries(counts.days)) {
      if (day >= formatUtcDate(sinceMs)) jarDownloads += jarCount
    }
    if (counted.value.repository !== repository || jarDownloads === 0) continue
    const library = { groupId, artifactId, version }
    const [worst] = blockingFindings(matcher, library, threshold)
    if (worst === undefined) continue
    refused.push({
      component: formatGav(library),
      advisory: worst.advisory,
      fixedIn: nextAllowedVersion(matcher, library, threshold),
      downloads: jarDownloads,
      lastUsedMs: counts.lastMs,
      users: counts.users.filter(({ lastMs }) => lastMs >= sinceMs).map((user) => user.name),
    })
  }
  return ok(refused)
}

async function* streamOf<T>(values: Iterable<T>): Stream<T> {
  for (const value of values) yield ok(value)
}
