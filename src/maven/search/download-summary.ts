/** Reduces a scan of the downloads to the artifacts that one caller may read. */
import type { DownloadShare, DownloadSummary } from '../../api-types/download-summary.ts'
import type { Pace } from '../../base/pace.ts'
import { compareText } from '../../base/text.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { Scope } from '../policy/access/scope.ts'
import { orThrow } from '../store/read-failure.ts'
import type { ArtifactStore } from '../store/store.ts'
import { firstOf, streamVersions } from '../store/walk.ts'
import type { DownloadScan } from './popularity.ts'

type Parts = { readonly store: ArtifactStore; readonly pace: Pace }

const MOST_USED_COUNT = 5

/** Artifacts that are looked up to fill the list, since counts outlive deleted artifacts. */
const CANDIDATES_MAX = 25

/** Artifacts that are added up between pauses, which takes a few milliseconds. */
const ARTIFACTS_PER_STEP = 5_000

/** Rejects with `ReadFailure`. */
export async function summarizeScan(
  parts: Parts,
  scan: DownloadScan,
  { principal, members }: Scope,
): Promise<DownloadSummary> {
  const shareOf = (wanted: 'hosted' | 'proxy') =>
    sumUp(
      parts,
      scan,
      new Scope(
        principal,
        members.filter(({ type }) => type === wanted),
      ),
    )
  const [hosted, proxied] = await Promise.all([shareOf('hosted'), shareOf('proxy')])
  return { countedMs: scan.timeMs, days: scan.days, hosted, proxied }
}

async function sumUp(
  { store, pace }: Parts,
  scan: DownloadScan,
  scope: Scope,
): Promise<DownloadShare> {
  const daily = scan.days.map(() => 0)
  const totals = new Map<string, number>()
  let visited = 0
  for (const use of scan.artifacts.values()) {
    if (++visited % ARTIFACTS_PER_STEP === 0) await pace.pause()
    if (use.daily === undefined || !scope.sees(use)) continue
    let total = totals.get(use.artifactDirectory) ?? 0
    use.daily.forEach((count, at) => {
      daily[at] = (daily[at] ?? 0) + count
      total += count
    })
    totals.set(use.artifactDirectory, total)
  }
  const ranked = [...totals].sort((a, b) => b[1] - a[1] || compareText(a[0], b[0]))
  const mostUsed = []
  for (const [directory, downloads] of ranked.slice(0, CANDIDATES_MAX)) {
    const lookups = scope
      .membersFor(directory)
      .map(({ name }) => firstOf(streamVersions(store, name, directory)))
    if ((await Promise.all(lookups)).some(orThrow))
      mostUsed.push({ ...idsOf(directory), downloads })
    if (mostUsed.length === MOST_USED_COUNT) break
  }
  return { daily, mostUsed }
}
