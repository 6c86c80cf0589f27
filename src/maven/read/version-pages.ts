/** Lists an artifact's versions from their cached summaries, and reads the files of only some. */
import { concurrently } from '../../base/concurrently.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Refusal } from '../model/refusal.ts'
import { sortVersions } from '../model/version.ts'
import { Combined } from '../store/derived.ts'
import type { VersionList } from '../store/fact-views.ts'
import type { FactSource } from '../store/facts.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import type { ArtifactStore } from '../store/store.ts'
import { readVersions, type VersionFile } from './stored-versions.ts'

/** An artifact in one repository. */
export type Holder = ArtifactKey & { readonly summaries: VersionList }

/** A version, and the artifacts that have readable files of it. */
export type HeldVersion = { readonly version: string; readonly holders: readonly Holder[] }

type StoredVersions = {
  /** The highest version comes first. */
  readonly versions: readonly HeldVersion[]
  /** The holders of any version. Here and in each version, they have the order of the keys. */
  readonly holders: readonly Holder[]
}

/** Limit on the concurrent scans of one page. Build requests queue behind them. */
const CONCURRENT_SCANS_MAX = 16

const sorted = new Combined<StoredVersions>()

/** Returns the versions that `readVersions` would find in any of these artifacts. */
export async function listStoredVersions(
  facts: FactSource,
  keys: readonly ArtifactKey[],
): Promise<Result<StoredVersions, Refusal>> {
  const all: Holder[] = []
  for (const { repository, artifactDirectory } of keys) {
    const summaries = await facts.versions(repository, artifactDirectory)
    if (!summaries.ok) return summaries
    if (summaries.value.size > 0) {
      all.push({ repository, artifactDirectory, summaries: summaries.value })
    }
  }
  const lists = all.map(({ summaries }) => summaries)
  return ok(sorted.of(lists, () => sortByVersion(all)))
}

function sortByVersion(all: readonly Holder[]): StoredVersions {
  const pairs = all.flatMap((holder) =>
    [...holder.summaries.values()]
      .filter(({ isReadable }) => isReadable)
      .map(({ version }) => ({ version, holder })),
  )
  const byVersion = Map.groupBy(pairs, ({ version }) => version)
  const versions = sortVersions(byVersion.keys()).map((version) => ({
    version,
    holders: byVersion.get(version)?.map(({ holder }) => holder) ?? [],
  }))
  return { versions: versions.reverse(), holders: [...new Set(pairs.map(({ holder }) => holder))] }
}

/** Reads the files of the versions in a page. */
export async function readPage<Each extends HeldVersion>(
  store: ArtifactStore,
  page: readonly Each[],
): Promise<Result<readonly (Each & { readonly files: readonly VersionFile[] })[], Refusal>> {
  const found = new Map<Holder, Map<string, readonly VersionFile[]>>()
  const pairs = page.flatMap(({ version, holders }) =>
    holders.map((holder) => ({ version, holder })),
  )
  // One scan of an artifact is cheaper than a scan for each of most of its versions.
  const scans = [...Map.groupBy(pairs, ({ holder }) => holder)].flatMap<Scan>(([holder, wanted]) =>
    2 * wanted.length > holder.summaries.size ? [{ holder }] : wanted,
  )
  const scan = async ({ holder, version }: Scan) => {
    const { repository, artifactDirectory } = holder
    const read = await readVersions(
      store,
      { repositories: [repository], artifactDirectory },
      version,
    )
    const byVersion = found.get(holder) ?? new Map()
    for (const [name, files] of orThrow(read)) byVersion.set(name, files)
    found.set(holder, byVersion)
  }
  const scanned = await orRefusal(concurrently(scans, CONCURRENT_SCANS_MAX, scan))
  if (!scanned.ok) return scanned
  const filesOf = ({ version, holders }: HeldVersion) =>
    holders.flatMap((holder) => found.get(holder)?.get(version) ?? [])
  return ok(page.map((each) => ({ ...each, files: filesOf(each) })))
}

/** Without a version, a scan reads all versions. */
type Scan = { readonly holder: Holder; readonly version?: string }
