/** Reads an artifact's versions and their files directly from the records. */
import { ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { artifactPath } from '../model/coordinates.ts'
import { type ArtifactPath, parseLayout } from '../model/layout.ts'
import { BUILD_NUMBER_DIGITS } from '../model/metadata/build-list-parser.ts'
import type { Refusal } from '../model/refusal.ts'
import { isSnapshot, sortVersions } from '../model/version.ts'
import { sbtSuffixOf, withCoordinates } from '../model/version-membership.ts'
import type { Blocked, DownloadPolicy } from '../policy/download-policy.ts'
import type { FactSource } from '../store/facts.ts'
import {
  type ArtifactKey,
  partitionKeyOf,
  type RecordKey,
  recordKeyOf,
} from '../store/partition-key.ts'
import { isQuarantined } from '../store/record.ts'
import type { ArtifactStore, Entry, StoredFile } from '../store/store.ts'
import { firstOf, streamVersions } from '../store/walk.ts'
import { readWholeVersion, type VersionSources } from '../store/whole-versions.ts'

/** A readable (not quarantined) file whose name has coordinates. */
export type VersionFile = {
  readonly repository: string
  readonly place: RecordKey
  readonly stored: StoredFile
  readonly layout: ArtifactPath
}

export function filesOf(
  store: ArtifactStore,
  { repository, artifactDirectory }: ArtifactKey,
  entries: readonly Entry[],
): VersionFile[] {
  const partitionKey = partitionKeyOf(repository, artifactDirectory)
  return entries.flatMap((entry) => {
    const layout = parseLayout(entry.sortKey)
    const stored = store.decode(entry)
    if (layout.kind !== 'artifact' || isQuarantined(stored.record)) return []
    return { repository, place: { partitionKey, path: layout.path }, stored, layout }
  })
}

/** A readable file whose name need not have coordinates. */
export type PlacedFile = Omit<VersionFile, 'layout'>

/** All readable files of a version. */
export type VersionContent = {
  /** The files that builds request by coordinates. */
  readonly files: readonly VersionFile[]
  readonly others: readonly PlacedFile[]
}

/**
 * Splits a version's records into files with coordinates and other files. If an sbt plugin has a
 * file under both of its names, the first entry gets the coordinates. `readWholeVersion` returns
 * Maven's name first.
 */
export function contentOf(
  store: ArtifactStore,
  repository: string,
  entries: readonly Entry[],
): VersionContent {
  const files = new Map<string, VersionFile>()
  const others: PlacedFile[] = []
  for (const entry of entries) {
    const stored = store.decode(entry)
    if (isQuarantined(stored.record)) continue
    const storedLayout = parseLayout(entry.sortKey)
    const file = { repository, place: recordKeyOf(repository, storedLayout), stored }
    const layout = withCoordinates(storedLayout)
    const mavenPath = layout ? artifactPath(layout.coordinates) : ''
    if (layout === undefined || files.has(mavenPath)) others.push(file)
    else files.set(mavenPath, { ...file, layout })
  }
  return { files: [...files.values()], others }
}

/** Reads the files of a version that builds request by coordinates. */
export async function readNamedFiles(
  parts: VersionSources,
  key: ArtifactKey,
  version: string,
): Promise<Result<readonly VersionFile[], Refusal>> {
  // Only an sbt plugin has such files outside its artifact's partition key.
  if (sbtSuffixOf(key.artifactDirectory) === undefined) {
    return readVersion(parts.store, key, version)
  }
  const entries = await readWholeVersion(parts, key, version)
  return entries.ok ? ok(contentOf(parts.store, key.repository, entries.value).files) : entries
}

/**
 * Reads the files of a release that other POMs refer to, without a scan if it is unchanged. Returns
 * undefined for a SNAPSHOT, which may be large, and for an sbt plugin, which has two partition keys.
 */
export function readCachedRelease(
  { store, facts }: { readonly store: ArtifactStore; readonly facts: FactSource },
  key: ArtifactKey,
  version: string,
): Promise<Result<readonly VersionFile[], Refusal>> | undefined {
  if (isSnapshot(version) || sbtSuffixOf(key.artifactDirectory) !== undefined) return undefined
  return facts.records(key, version).then((it) => (it.ok ? ok(filesOf(store, key, it.value)) : it))
}

/** Reads the files of a version. Returns an empty list if the repository does not have it. */
export async function readVersion(
  store: ArtifactStore,
  key: ArtifactKey,
  version: string,
): Promise<Result<VersionFile[], Refusal>> {
  const found = await firstOf(streamVersions(store, key.repository, key.artifactDirectory, version))
  return found.ok ? ok(filesOf(store, key, found.value?.files ?? [])) : found
}

/**
 * Reads an artifact's files, grouped by version, in the order of `repositories`. With `only`, reads
 * just that version.
 */
export async function readVersions(
  store: ArtifactStore,
  artifact: { readonly repositories: readonly string[]; readonly artifactDirectory: string },
  only?: string,
): Promise<Result<Map<string, VersionFile[]>, Refusal>> {
  const { repositories, artifactDirectory } = artifact
  const reads = repositories.map(async (repository): Promise<Result<VersionFile[], Refusal>> => {
    const files: VersionFile[][] = []
    for await (const found of streamVersions(store, repository, artifactDirectory, only)) {
      if (!found.ok) return found
      files.push(filesOf(store, { repository, artifactDirectory }, found.value.files))
    }
    return ok(files.flat())
  })
  const all: VersionFile[][] = []
  for (const files of await Promise.all(reads)) {
    if (!files.ok) return files
    all.push(files.value)
  }
  return ok(Map.groupBy(all.flat(), ({ layout }) => layout.baseVersion))
}

/** Returns the highest release, or the highest SNAPSHOT if there is no release. */
export function latestOf(versions: Iterable<string>): string | undefined {
  return latestOfSorted(sortVersions(versions))
}

/** Returns the result of `latestOf` for versions in ascending order. */
export function latestOfSorted(sorted: readonly string[]): string | undefined {
  return sorted.findLast((version) => !isSnapshot(version)) ?? sorted.at(-1)
}

/**
 * Returns the latest unblocked version, or the latest version if all are blocked. It represents an
 * artifact whose metadata lists no version.
 */
export function latestUsable(
  policy: DownloadPolicy,
  versions: ReadonlyMap<string, readonly VersionFile[]>,
): string | undefined {
  const usable = [...versions].filter(([, files]) => blockOnVersion(policy, files) === undefined)
  return latestOf(usable.map(([version]) => version)) ?? latestOf(versions.keys())
}

/**
 * Returns the block on the version that has these files, or their restriction if every file is
 * restricted. See `DownloadPolicy.blockOnVersion`.
 */
export function blockOnVersion(policy: DownloadPolicy, files: readonly VersionFile[]): Blocked {
  const layout = files[0]?.layout
  const sums = files.map(({ stored }) => stored.record.sums)
  const restrictions = files.map((file) =>
    policy.restrictionOnCopy(file.repository, file.layout, file.stored.record),
  )
  const block = layout && policy.blockOnVersion(layout.artifactDirectory, layout.baseVersion, sums)
  const isEveryFileRestricted = !restrictions.includes(undefined)
  return block ?? (isEveryFileRestricted ? restrictions[0] : undefined)
}

export function blockOnFile(
  policy: DownloadPolicy,
  { repository, layout, stored }: VersionFile,
): Blocked {
  return (
    policy.blockOnFile(layout, stored.record.sums) ??
    policy.restrictionOnCopy(repository, layout, stored.record)
  )
}

/** Sorts SNAPSHOT files by build, newest first. The files of one build keep their order. */
export function newestFirst(files: readonly VersionFile[]): VersionFile[] {
  const orderOf = ({ layout: { snapshot } }: VersionFile) =>
    snapshot?.kind === 'timestamped'
      ? `${snapshot.timestamp}${String(snapshot.buildNumber).padStart(BUILD_NUMBER_DIGITS, '0')}`
      : ''
  return files
    .map((file) => ({ file, order: orderOf(file) }))
    .sort((a, b) => compareText(b.order, a.order))
    .map(({ file }) => file)
}

/** Returns the newest file of each classifier and extension. */
export function newestBuild(files: readonly VersionFile[]): VersionFile[] {
  const byKind = Map.groupBy(newestFirst(files), ({ layout: { coordinates } }) => {
    return `${coordinates.classifier}:${coordinates.extension}`
  })
  return [...byKind.values()].flatMap((builds) => builds.slice(0, 1))
}

/** Returns the newest file with this extension and classifier. */
export function fileOfKind(
  files: readonly VersionFile[],
  extension: string,
  classifier?: string,
): VersionFile | undefined {
  const isOfKind = ({ layout: { coordinates } }: VersionFile) =>
    coordinates.extension === extension && coordinates.classifier === classifier
  return newestFirst(files.filter(isOfKind))[0]
}

/** Reports whether the newest POM has a build POM beside it, which only Maven 4 deploys. */
export function isBuiltByMaven4(files: readonly VersionFile[]): boolean {
  return isBuildPomOf(fileOfKind(files, 'pom'), fileOfKind(files, 'pom', 'build'))
}

/** Compares the paths, because an older build of a SNAPSHOT may come from another Maven. */
export function isBuildPomOf(pom: Placed | undefined, buildPom: Placed | undefined): boolean {
  return (
    pom !== undefined && buildPom?.place.path === pom.place.path.replace(/\.pom$/, '-build.pom')
  )
}

type Placed = Pick<VersionFile, 'place'>

/** Returns the files' repositories, count, total size and latest modification time. */
export function summaryOf(files: readonly VersionFile[]) {
  return {
    repositories: [...new Set(files.map(({ repository }) => repository))],
    files: files.length,
    bytes: files.reduce((sum, { stored }) => sum + stored.record.sizeBytes, 0),
    updatedMs: files.reduce((latest, { stored }) => Math.max(latest, stored.record.timeMs), 0),
  }
}
