/**
 * The content of every `maven-metadata.xml`, as pure functions of the files' records; `snapshot.ts`
 * has those of a `-SNAPSHOT` directory. No client's file is ever kept, so concurrent deploys cannot
 * lose a version. Laws: equal records give equal metadata, in whatever order they come;
 * `mergeMetadata` is commutative, associative and, for metadata made here, idempotent.
 */
import { compareText } from '../../../base/text.ts'
import type { FileKind } from '../coordinates.ts'
import {
  type ArtifactFacts,
  type FileFact,
  isMainFile,
  type PluginPrefix,
  type VersionMark,
} from '../file-fact.ts'
import { isSnapshot, sortVersions } from '../version.ts'
import { statedKinds } from './file-kind.ts'

/** What the list of an artifact's versions needs to know of one version. */
export type VersionSummary = {
  readonly version: string
  readonly isListed: boolean
  /** It has a readable file, and is not reserved. */
  readonly isStored: boolean
  /** A client's metadata has named it since its first file came. */
  readonly isNamed: boolean
  readonly updatedMs: number
  /** As `statedKinds`, if there are any. */
  readonly statedKinds: readonly FileFact[] | undefined
}

/** Summarizes a version from its own files and marks. */
export function summarizeVersion(version: string, { files, marks }: ArtifactFacts): VersionSummary {
  const own = marks.filter((mark) => mark.version === version)
  const mark = own.find(({ isReservation }) => !isReservation)
  const stated = statedKinds(files)
  return {
    version,
    isListed: listedVersions(files, own).length > 0,
    isStored: listableFiles(files, own).length > 0,
    isNamed: isNamed(files, mark),
    updatedMs: newestTimeMs([...files.filter(({ quarantined }) => !quarantined), ...own]),
    statedKinds: stated.length > 0 ? stated : undefined,
  }
}

/** Metadata of an artifact's directory; undefined when no version is listed. */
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

/** Metadata with every version that has a readable file, such as a report without a POM. */
export function storedMetadata(facts: readonly FileFact[]): Metadata {
  return metadataOfVersions(listableFiles(facts, []).map(({ baseVersion }) => baseVersion))
}

export function metadataOfVersions(versions: readonly string[]): Metadata {
  return { versions: sortVersions(versions), snapshotVersions: [], plugins: [] }
}

/**
 * The versions to list, ascending. A version is listed when it is complete, which means that it has
 * its POM and, unless that has packaging `pom`, a main file; or when a client named it and it has
 * any file. A release that no client has named is not complete while one of its files is
 * quarantined: the next deploy would name it, and be refused. A reserved version is not listed.
 */
export function listedVersions(
  facts: readonly FileFact[],
  marks: readonly VersionMark[],
): readonly string[] {
  const markOf = marksByVersion(marks)
  const byVersion = Map.groupBy(listableFiles(facts, marks), ({ baseVersion }) => baseVersion)
  const damaged = new Set(
    facts.filter((fact) => fact.quarantined && !fact.snapshot).map((fact) => fact.baseVersion),
  )
  const listed = [...byVersion].filter(
    ([version, files]) =>
      isNamed(files, markOf.get(version)) || (isComplete(files) && !damaged.has(version)),
  )
  return sortVersions(listed.map(([version]) => version))
}

function listableFiles(facts: readonly FileFact[], marks: readonly VersionMark[]): FileFact[] {
  const reserved = new Set(marks.filter((mark) => mark.isReservation).map((mark) => mark.version))
  return facts.filter((fact) => !fact.quarantined && !reserved.has(fact.baseVersion))
}

/**
 * Metadata of a group's directory: the plugins by whose prefix Maven finds them; undefined when it
 * has none.
 */
export function groupMetadata(plugins: readonly PluginPrefix[]): Metadata | undefined {
  if (plugins.length === 0) return undefined
  return { versions: [], snapshotVersions: [], plugins: uniquePlugins(plugins) }
}

/**
 * One metadata out of several of the same path: of the members of a group repository, or of a
 * directory read as a group and as an artifact; `SnapshotBuilds` joins those of a `-SNAPSHOT`
 * directory. Every version of every member is there; `latest` and `release` are the highest that
 * any names.
 */
export function mergeMetadata(members: readonly Metadata[]): Metadata | undefined {
  if (members.length === 0) return undefined
  const versions = sortVersions(members.flatMap((member) => member.versions))
  const named = members.flatMap(({ latest, release }) => [latest, release]).filter(isDefined)
  return {
    ...least(members, 'groupId'),
    ...least(members, 'artifactId'),
    ...highestOf(sortVersions([...versions, ...named])),
    versions,
    snapshotVersions: [],
    ...latestUpdate(members),
    plugins: uniquePlugins(members.flatMap((member) => member.plugins)),
  }
}

/** An artifact's metadata without some versions; the same object when it lists none of them. */
export function withoutVersions(
  metadata: Metadata,
  isLeftOut: (version: string) => boolean,
): Metadata {
  const { latest, release, ...rest } = metadata
  const named = [...metadata.versions, latest, release].filter(isDefined)
  if (!named.some(isLeftOut)) return metadata
  const versions = metadata.versions.filter((version) => !isLeftOut(version))
  return { ...rest, ...highestOf(sortVersions(versions)), versions }
}

/** The content of a `maven-metadata.xml`, of any level. */
export type Metadata = {
  readonly groupId?: string
  readonly artifactId?: string
  /** The version that a `-SNAPSHOT` directory is for. */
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
  /** The version in the file's name. */
  readonly value: string
  /** `yyyyMMddHHmmss`, UTC; empty when not known. */
  readonly updated: string
}

/** Whether the files are a POM and, unless that has packaging `pom`, a main file. */
export function isComplete(files: readonly FileFact[]): boolean {
  const poms = files.filter((file) => file.classifier === undefined && file.extension === 'pom')
  return (
    poms.some(({ packaging }) => packaging === 'pom') || (poms.length > 0 && files.some(isMainFile))
  )
}

export function marksByVersion(marks: readonly VersionMark[]): ReadonlyMap<string, VersionMark> {
  return new Map(marks.map((mark) => [mark.version, mark]))
}

/**
 * Whether a client has named the version since the oldest of these files came, so its deploy was
 * complete.
 */
export function isNamed(
  files: readonly Pick<FileFact, 'timeMs'>[],
  mark: VersionMark | undefined,
): boolean {
  return mark !== undefined && files.some(({ timeMs }) => timeMs <= mark.timeMs)
}

function highestOf(ascending: readonly string[]): { latest?: string; release?: string } {
  const latest = ascending.at(-1)
  const release = ascending.findLast((version) => !isSnapshot(version))
  return { ...(latest && { latest }), ...(release && { release }) }
}

/** One for each prefix, since Maven takes the first that it finds. */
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

function least<Name extends 'groupId' | 'artifactId'>(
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

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString().replace(/[-:T]/g, '').slice(0, 14)
}

/** Milliseconds of a `yyyyMMddHHmmss`; undefined for anything else. */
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
