/**
 * Reads all files of a version, as `model/version-membership.ts` defines them. Files with Maven
 * names are stored under their artifact's partition key. Any other file is stored under the
 * partition key of its own directory.
 */
import { ok, type Result } from '../../base/result.ts'
import { parseLayout } from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import {
  isDirectoryOf,
  isVersionNumber,
  sbtSuffixOf,
  type VersionRef,
  versionsAt,
} from '../model/version-membership.ts'
import type { ArtifactKey } from './partition-key.ts'
import type { ListedDirectory } from './read-ahead.ts'
import type { ArtifactStore, Entry } from './store.ts'
import type { Tree } from './tree.ts'
import {
  firstOf,
  looseFilesOf,
  type Stream,
  streamVersions,
  type VersionFiles,
  walkDirectories,
} from './walk.ts'

export type VersionSources = { readonly store: ArtifactStore; readonly tree: Tree }

/** All files of a version. Files with Maven names come first. */
export type WholeVersion = { readonly version: string; readonly files: readonly Entry[] }

/** The records of a version that share a partition key. */
type VersionPart = VersionFiles & { readonly artifactDirectory: string }

/**
 * Yields the versions of an artifact, or just the version `only`. A directory counts as a version
 * only if it has a file in the layout of Maven, sbt or Ivy, so `reports/2024` does not.
 */
export async function* streamWholeVersions(
  parts: VersionSources,
  key: ArtifactKey | ListedDirectory,
  only?: string,
): Stream<WholeVersion> {
  const listed = await listSubdirectories(parts.tree, key, only)
  if (!listed.ok) return yield listed
  const unvisited = new Set(listed.value)
  for await (const found of streamVersions(
    parts.store,
    key.repository,
    key.artifactDirectory,
    only,
  )) {
    if (!found.ok) return yield found
    const { version, files } = found.value
    if (version === undefined) continue
    const others = unvisited.delete(version) ? await scanOtherFiles(parts, key, version) : ok([])
    if (!others.ok) return yield others
    yield ok({ version, files: [...files, ...others.value] })
  }
  for (const version of unvisited) {
    const isVersion = await isSbtOrIvyVersion(parts.tree, key, version)
    if (!isVersion.ok) return yield isVersion
    const others = isVersion.value ? await scanOtherFiles(parts, key, version) : ok([])
    if (!others.ok) return yield others
    if (others.value.length > 0) yield ok({ version, files: others.value })
  }
}

/**
 * Reads the files of one version. The list is empty if the repository does not have the version.
 */
export async function readWholeVersion(
  parts: VersionSources,
  key: ArtifactKey | ListedDirectory,
  version: string,
): Promise<Result<readonly Entry[], Refusal>> {
  const found = await firstOf(streamWholeVersions(parts, key, version))
  return found.ok ? ok(found.value?.files ?? []) : found
}

/** Reads the files of a version that have no Maven names. */
export async function readOtherFiles(
  parts: VersionSources,
  key: ArtifactKey,
  version: string,
): Promise<Result<readonly Entry[], Refusal>> {
  const listed = await listSubdirectories(parts.tree, key, version)
  if (!listed.ok) return listed
  return listed.value.length > 0 ? scanOtherFiles(parts, key, version) : ok([])
}

/** Splits a version by partition key, because one write cannot span two partition keys. */
export function partsOfVersion(
  artifactDirectory: string,
  { version, files }: VersionFiles,
): readonly VersionPart[] {
  const byDirectory = Map.groupBy(files, ({ sortKey }) => parseLayout(sortKey).artifactDirectory)
  return Array.from(byDirectory, ([directory, entries]) => ({
    artifactDirectory: directory,
    version: directory === artifactDirectory ? version : undefined,
    files: entries,
  }))
}

/**
 * Merges the parts that belong to the same version into one part. A directory that belongs to no
 * version stays a separate part.
 */
export function joinParts(parts: readonly VersionPart[]): readonly VersionPart[] {
  const directoryOf = ({ artifactDirectory, version }: Omit<VersionPart, 'files'>) =>
    `${artifactDirectory}/${version ?? ''}`
  const directories = new Set(parts.map(directoryOf))
  const isVersion = (candidate: VersionRef) =>
    directories.has(directoryOf(candidate)) ||
    sbtSuffixOf(candidate.artifactDirectory) !== undefined ||
    ivyFoldersOf(candidate).some((folder) => directories.has(`${folder}/`))
  const joined = new Map<string, VersionPart>()
  for (const part of parts) {
    const candidates = part.version === undefined ? versionsAt(part.artifactDirectory) : []
    const owner = candidates.find(isVersion) ?? part
    const earlier = joined.get(directoryOf(owner))?.files ?? []
    // The version's own part has the files with Maven names, which come first.
    const files = owner === part ? [...part.files, ...earlier] : [...earlier, ...part.files]
    joined.set(directoryOf(owner), { ...owner, files })
  }
  return [...joined.values()]
}

/** Returns the folders that would make the directory a version in Ivy's layout. */
function ivyFoldersOf({ artifactDirectory, version }: VersionRef): readonly string[] {
  const folders = isVersionNumber(version) ? ['ivys', 'jars'] : []
  return folders.map((folder) => `${artifactDirectory}/${version}/${folder}`)
}

/**
 * Lists the artifact's subdirectories in the tree. A version directory is in the tree only if it
 * has ever held a file without a Maven name.
 */
async function listSubdirectories(
  tree: Tree,
  key: ArtifactKey | ListedDirectory,
  only: string | undefined,
): Promise<Result<readonly string[], Refusal>> {
  const { repository, artifactDirectory } = key
  if ('subdirectories' in key) return ok(key.subdirectories.filter((it) => it === (only ?? it)))
  if (only === undefined) return tree.directories(repository, artifactDirectory)
  const exists = await tree.has(repository, `${artifactDirectory}/${only}`)
  if (!exists.ok) return exists
  return ok(exists.value ? [only] : [])
}

export async function isSbtOrIvyVersion(
  tree: Tree,
  { repository, artifactDirectory }: ArtifactKey,
  name: string,
): Promise<Result<boolean, Refusal>> {
  if (sbtSuffixOf(artifactDirectory) !== undefined) return ok(true)
  for (const folder of ivyFoldersOf({ artifactDirectory, version: name })) {
    const exists = await tree.has(repository, folder)
    if (!exists.ok || exists.value) return exists
  }
  return ok(false)
}

async function scanOtherFiles(
  { store, tree }: VersionSources,
  { repository, artifactDirectory }: ArtifactKey,
  version: string,
): Promise<Result<readonly Entry[], Refusal>> {
  const files: (readonly Entry[])[] = []
  const versionDirectory = `${artifactDirectory}/${version}`
  for await (const directory of walkDirectories(tree, repository, versionDirectory)) {
    if (!directory.ok) return directory
    if (!isDirectoryOf({ artifactDirectory, version }, directory.value)) continue
    const found = await firstOf(looseFilesOf(streamVersions(store, repository, directory.value)))
    if (!found.ok) return found
    files.push(found.value?.files ?? [])
  }
  return ok(files.flat())
}
