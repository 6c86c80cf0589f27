/** Lists an artifact's versions from their cached summaries, and reads the files of only some. */
import { compareBytes, utf8 } from '../../base/bytes.ts'
import { SCAN_LIMIT_MAX } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { sortVersions } from '../model/version.ts'
import { Derived } from '../store/derived.ts'
import type { VersionList } from '../store/fact-views.ts'
import type { FactSource } from '../store/facts.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import { isFileKey } from '../store/record.ts'
import type { ArtifactStore } from '../store/store.ts'
import { filesOf, type VersionFile } from './stored-versions.ts'

/** An artifact in one repository. */
export type Holder = ArtifactKey & { readonly summaries: VersionList }

/** A version, and the artifacts that have readable files of it, in the order of their keys. */
export type HeldVersion = { readonly version: string; readonly holders: readonly Holder[] }

type StoredVersions = {
  /** The highest version comes first. */
  readonly versions: readonly HeldVersion[]
  /** The holders of any version, in the order in which `readVersions` first has their files. */
  readonly holders: readonly Holder[]
}

/** The smallest scan. Starting a scan costs as much as reading this many entries. */
const SCAN_ENTRIES_MIN = 16

const sorted = new Derived<StoredVersions>()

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
      .map(({ version }) => ({ version, directory: `${version}/`, holder }))
      .sort((a, b) => compareText(a.directory, b.directory)),
  )
  const byVersion = Map.groupBy(pairs, ({ version }) => version)
  const versions = sortVersions(byVersion.keys()).map((version) => ({
    version,
    holders: byVersion.get(version)?.map(({ holder }) => holder) ?? [],
  }))
  const holders = new Set([...byVersion.values()].flat().map(({ holder }) => holder))
  return { versions: versions.reverse(), holders: [...holders] }
}

/** Reads the files of the versions in a page. */
export async function readPage<Each extends HeldVersion>(
  store: ArtifactStore,
  page: readonly Each[],
): Promise<Result<readonly (Each & { readonly files: readonly VersionFile[] })[], Refusal>> {
  const found = new Map<Holder, ReadonlyMap<string, readonly VersionFile[]>>()
  for (const holder of new Set(page.flatMap(({ holders }) => holders))) {
    const versions = page.flatMap((each) => (each.holders.includes(holder) ? each.version : []))
    const files = await readChosenVersions(store, holder, versions)
    if (!files.ok) return files
    found.set(
      holder,
      Map.groupBy(files.value, ({ layout }) => layout.baseVersion),
    )
  }
  const filesIn = ({ version, holders }: HeldVersion) =>
    holders.flatMap((holder) => found.get(holder)?.get(version) ?? [])
  return ok(page.map((each) => ({ ...each, files: filesIn(each) })))
}

/**
 * Reads the files of some versions. Most versions of a page have adjacent keys, so each scan begins
 * at the next unfinished version, and is twice as long as the useful part of the scan before it, or
 * as long as the remaining versions should need.
 */
async function readChosenVersions(
  store: ArtifactStore,
  key: ArtifactKey,
  versions: readonly string[],
): Promise<Result<readonly VersionFile[], Refusal>> {
  const partitionKey = partitionKeyOf(key.repository, key.artifactDirectory)
  const base = `${key.artifactDirectory}/`
  const directories = new Set(versions.map((version) => `${base}${version}/`))
  const isWanted = (sortKey: string) =>
    isFileKey(sortKey) && directories.has(sortKey.slice(0, sortKey.indexOf('/', base.length) + 1))
  const inKeyOrder = [...directories]
    .map((directory) => ({ directory, bytes: utf8(directory) }))
    .sort((a, b) => compareBytes(a.bytes, b.bytes))
  const files: VersionFile[] = []
  let usefulCount = versions.length
  let usefulTotal = 0
  let reached = base
  for (const [at, { directory, bytes }] of inKeyOrder.entries()) {
    while (reached.startsWith(directory) || compareBytes(utf8(reached), bytes) < 0) {
      const after = reached.startsWith(directory) ? reached : directory
      const expected = Math.ceil((usefulTotal / (at + 1)) * (inKeyOrder.length - at)) || Infinity
      const wanted = Math.min(2 * usefulCount, expected + SCAN_ENTRIES_MIN)
      const limit = Math.min(SCAN_LIMIT_MAX, Math.max(SCAN_ENTRIES_MIN, wanted))
      const page = await store.artifacts.scan(partitionKey, base, { after, limit })
      if (!page.ok) return err(storeRefusal(page.error))
      const useful = page.value.entries.filter(({ sortKey }) => isWanted(sortKey))
      files.push(...filesOf(store, key, useful))
      if (page.value.next === undefined) return ok(files)
      reached = page.value.next
      usefulCount = useful.length
      usefulTotal += usefulCount
    }
  }
  return ok(files)
}
