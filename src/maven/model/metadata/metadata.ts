/**
 * Derives the content of `maven-metadata.xml` from file records, with pure functions.
 * `snapshot-builds.ts` does the same for `-SNAPSHOT` directories. Uploaded metadata is never
 * stored, so concurrent deploys cannot lose a version.
 *
 * Invariants: equal records give equal metadata, in any order. `mergeMetadata` is commutative,
 * associative and, for metadata derived here, idempotent.
 */
import { compareText } from '../../../base/text.ts'
import { isComplete, isDamaged, isNamed } from '../completeness.ts'
import type { FileKind } from '../coordinates.ts'
import type { ArtifactFacts, FileFact, PluginPrefix, VersionMark } from '../file-fact.ts'
import { isSnapshot, sortVersions } from '../version.ts'
import { filesDeclaringKinds } from './file-kind.ts'

/** The facts about one version that an artifact's version list is built from. */
export type VersionSummary = {
  readonly version: string
  readonly isListed: boolean
  /** Whether the version has a file that is not quarantined. */
  readonly isReadable: boolean
  /** Whether the version has a readable file and is not reserved. */
  readonly isStored: boolean
  /** Whether a client's metadata upload has named the version since its first file arrived. */
  readonly isNamed: boolean
  /** Whether the version is a release with a quarantined file. */
  readonly isDamaged: boolean
  readonly updatedMs: number
  /**
   * The latest file with a declared kind, for each file name ending. Undefined if there is none.
   */
  readonly statedKinds: readonly FileFact[] | undefined
}

/** Summarizes a version from its own files and marks. */
export function summarizeVersion(version: string, { files, marks }: ArtifactFacts): VersionSummary {
  const ownMarks = marks.filter((mark) => mark.version === version)
  const mark = ownMarks.find(({ isReservation }) => !isReservation)
  const declaringFiles = filesDeclaringKinds(files)
  return {
    version,
    isListed: listedVersions(files, ownMarks).length > 0,
    isReadable: files.some(({ quarantined }) => !quarantined),
    isStored: listableFiles(files, ownMarks).length > 0,
    isNamed: isNamed(files, mark),
    isDamaged: isDamaged(files),
    updatedMs: newestTimeMs([...files.filter(({ quarantined }) => !quarantined), ...ownMarks]),
    statedKinds: declaringFiles.length > 0 ? declaringFiles : undefined,
  }
}

/** Returns the metadata of an artifact directory, or undefined if no version is listed. */
export function artifactMetadata(
  { groupId, artifactId }: { readonly groupId: string; readonly artifactId: string },
  summaries: Iterable<VersionSummary>,
): Metadata | undefined {
  const listed = [...summaries].filter(({ isListed }) => isListed)
  if (listed.length === 0) return undefined
  const versions = sortVersions(listed.map(({ version }) => version))
  const updatedMs = listed.reduce((newest, each) => Math.max(newest, each.updatedMs), 0)
  return {
    groupId,
    artifactId,
    ...highestOf(versions),
    versions,
    snapshotVersions: [],
    lastUpdated: formatTime(updatedMs),
    plugins: [],
  }
}

/** Returns metadata that lists every version with a readable file, even if it has no POM. */
export function storedMetadata(facts: readonly FileFact[]): Metadata {
  return metadataOfVersions(listableFiles(facts, []).map(({ baseVersion }) => baseVersion))
}

export function metadataOfVersions(versions: readonly string[]): Metadata {
  return { versions: sortVersions(versions), snapshotVersions: [], plugins: [] }
}

/** Returns the versions to list, in ascending order: those that are complete and not reserved. */
export function listedVersions(
  facts: readonly FileFact[],
  marks: readonly VersionMark[],
): readonly string[] {
  const markOf = marksByVersion(marks)
  const listed = [...Map.groupBy(facts, ({ baseVersion }) => baseVersion)].filter(
    ([version, files]) =>
      listableFiles(files, marks).length > 0 && isComplete(files, markOf.get(version)),
  )
  return sortVersions(listed.map(([version]) => version))
}

function listableFiles(facts: readonly FileFact[], marks: readonly VersionMark[]): FileFact[] {
  const reserved = new Set(marks.filter((mark) => mark.isReservation).map((mark) => mark.version))
  return facts.filter((fact) => !fact.quarantined && !reserved.has(fact.baseVersion))
}

/**
 * Returns the metadata of a group directory, which maps Maven plugin prefixes to plugins. Returns
 * undefined if the group has no plugins.
 */
export function groupMetadata(plugins: readonly PluginPrefix[]): Metadata | undefined {
  if (plugins.length === 0) return undefined
  return { versions: [], snapshotVersions: [], plugins: uniquePlugins(plugins) }
}

/**
 * Merges metadata of the same path: from the members of a group repository, or from a directory
 * that is both a group and an artifact. The result has the versions of all members, and the highest
 * `latest` and `release`. `-SNAPSHOT` directories are merged by `SnapshotBuilds` instead.
 */
export function mergeMetadata(members: readonly Metadata[]): Metadata | undefined {
  if (members.length === 0) return undefined
  const versions = sortVersions(members.flatMap((member) => member.versions))
  const mentionedVersions = members
    .flatMap(({ latest, release }) => [latest, release])
    .filter(isDefined)
  return {
    ...smallestField(members, 'groupId'),
    ...smallestField(members, 'artifactId'),
    ...highestOf(sortVersions([...versions, ...mentionedVersions])),
    versions,
    snapshotVersions: [],
    ...latestUpdate(members),
    plugins: uniquePlugins(members.flatMap((member) => member.plugins)),
  }
}

/** Removes versions from an artifact's metadata. Returns the same object if no version matches. */
export function withoutVersions(
  metadata: Metadata,
  isExcluded: (version: string) => boolean,
): Metadata {
  const { latest, release, ...rest } = metadata
  const mentionedVersions = [...metadata.versions, latest, release].filter(isDefined)
  if (!mentionedVersions.some(isExcluded)) return metadata
  const versions = metadata.versions.filter((version) => !isExcluded(version))
  return { ...rest, ...highestOf(sortVersions(versions)), versions }
}

/** The content of a `maven-metadata.xml` at group, artifact or version level. */
export type Metadata = {
  readonly groupId?: string
  readonly artifactId?: string
  /** The base version, in the metadata of a `-SNAPSHOT` directory. */
  readonly version?: string
  readonly latest?: string
  readonly release?: string
  readonly versions: readonly string[]
  readonly snapshot?: SnapshotBuild
  readonly snapshotVersions: readonly SnapshotVersion[]
  /** `yyyyMMddHHmmss`, UTC. */
  readonly lastUpdated?: string
  readonly plugins: readonly PluginPrefix[]
}

export type SnapshotBuild = {
  /** `yyyyMMdd.HHmmss`, UTC. */
  readonly timestamp: string
  readonly buildNumber: number
}

export type SnapshotVersion = FileKind & {
  /** The version in the file name. */
  readonly value: string
  /** `yyyyMMddHHmmss`, UTC. Empty if unknown. */
  readonly updated: string
}

export function marksByVersion(marks: readonly VersionMark[]): ReadonlyMap<string, VersionMark> {
  return new Map(marks.map((mark) => [mark.version, mark]))
}

function highestOf(ascending: readonly string[]): { latest?: string; release?: string } {
  const latest = ascending.at(-1)
  const release = ascending.findLast((version) => !isSnapshot(version))
  return { ...(latest && { latest }), ...(release && { release }) }
}

/** Keeps one plugin per prefix, since Maven uses the first match. */
function uniquePlugins(plugins: readonly PluginPrefix[]): readonly PluginPrefix[] {
  return [...Map.groupBy(plugins, ({ prefix }) => prefix).values()]
    .map((candidates) => greatest(candidates, comparePlugins))
    .filter(isDefined)
    .sort(comparePlugins)
}

function comparePlugins(a: PluginPrefix, b: PluginPrefix): number {
  return (
    compareText(a.artifactId, b.artifactId) ||
    compareText(a.prefix, b.prefix) ||
    compareText(a.name ?? '', b.name ?? '')
  )
}

function smallestField<Name extends 'groupId' | 'artifactId'>(
  members: readonly Metadata[],
  name: Name,
): { readonly [name in Name]?: string } {
  const [value] = members
    .map((member) => member[name])
    .filter(isDefined)
    .sort()
  return value === undefined ? {} : ({ [name]: value } as { [name in Name]?: string })
}

function latestUpdate(members: readonly Metadata[]): { readonly lastUpdated?: string } {
  const lastUpdated = members
    .map((member) => member.lastUpdated)
    .filter(isDefined)
    .sort()
    .at(-1)
  return lastUpdated === undefined ? {} : { lastUpdated }
}

export function newestTimeMs(records: readonly { readonly timeMs: number }[]): number {
  return records.reduce((newest, { timeMs }) => Math.max(newest, timeMs), 0)
}

/** Formats a time as `yyyyMMddHHmmss` in UTC. */
export function formatTime(timeMs: number): string {
  const digits = new Date(timeMs).toISOString().replace(/[-:T]/g, '')
  return digits.slice(0, 'yyyyMMddHHmmss'.length)
}

/**
 * Converts `yyyyMMddHHmmss` to epoch milliseconds. Returns undefined for any other format. A field
 * that is out of range carries over, as in `Date.UTC`.
 */
export function parseTime(time = ''): number | undefined {
  const parts = /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/.exec(time)
  if (parts === null) return undefined
  const [year = 0, month = 1, day, hour, minute, second] = parts.slice(1).map(Number)
  return Date.UTC(year, month - 1, day, hour, minute, second)
}

function greatest<T>(items: readonly T[], compare: (a: T, b: T) => number): T | undefined {
  return items.reduce<T | undefined>(
    (best, item) => (best === undefined || compare(item, best) > 0 ? item : best),
    undefined,
  )
}

function isDefined<T>(value: T | undefined): value is T {
  return value !== undefined
}
