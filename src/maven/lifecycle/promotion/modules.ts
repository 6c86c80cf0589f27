/**
 * Finds the artifacts of a multi-module build. They share its version, and are in its group or a
 * subgroup.
 */

import { POM_BYTES_MAX } from '../../../base/pom-limit.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import { isUnknown } from '../../dependencies/needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { isPattern, parentOf, parseArtifactSelector } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import type { VersionRef } from '../../model/version-membership.ts'
import { fileOfKind, type PlacedFile, readVersion } from '../../read/stored-versions.ts'
import { readContent } from '../../store/content.ts'
import { type ArtifactKey, partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, streamVersions, walkDirectories } from '../../store/walk.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { mapModules } from '../publication/module-plan.ts'
import { type Project, reactorOf, type UnknownModules } from './reactor.ts'

type ModulesParts = { readonly store: ArtifactStore; readonly tree: Tree }

export type Build = {
  readonly version: string
  /** Directories of the build's artifacts. */
  readonly artifactDirectories: readonly string[]
  readonly unknownModules?: readonly UnknownModules[]
}

/**
 * Finds the artifacts that `text` (`g:a:v`) selects in a repository. An artifactId that ends with
 * `*` matches by prefix. `withModules` adds their modules, and the artifacts that inherit from
 * them. Without either, the artifact is returned whether or not it exists.
 */
export async function findBuild(
  parts: ModulesParts,
  repository: string,
  text: string,
  { withModules }: { readonly withModules: boolean },
): Promise<Result<Build, Refusal>> {
  const hasWildcard = isPattern(text)
  // The parser rejects `*`, so a valid character stands in for it.
  const selector = parseArtifactSelector(hasWildcard ? text.replace('*', '_') : text)
  if (!selector.ok) return selector
  const { artifactDirectory, version, artifactId } = selector.value
  if (version === undefined)
    return err(refusal('invalid', `Specify a version, for example ${text}:1.0`))
  if (!hasWildcard && !withModules) return ok({ version, artifactDirectories: [artifactDirectory] })
  const all = await findArtifactsWithVersion(
    parts,
    repository,
    parentOf(artifactDirectory),
    version,
  )
  if (!all.ok) return all
  const isSelected = (directory: string) => {
    if (!hasWildcard) return directory === artifactDirectory
    const prefix = artifactId.slice(0, -1)
    return idsOf(directory).artifactId.startsWith(prefix)
  }
  const selected = all.value.filter(isSelected)
  if (!withModules) return ok({ version, artifactDirectories: selected })
  const projects: Project[] = []
  for (const each of all.value) {
    const project = await readProject(parts.store, repository, each, version)
    if (!project.ok) return project
    projects.push(project.value)
  }
  const { artifactDirectories, unknown } = reactorOf(selected, projects)
  return ok({ version, artifactDirectories, unknownModules: unknown })
}

/**
 * Returns the directory of the artifact's topmost ancestor with the same version and repository, or
 * the artifact's own directory if it has no such ancestor.
 */
export async function findRootOfBuild(
  store: ArtifactStore,
  repository: string,
  artifactDirectory: string,
  version: string,
): Promise<Result<string, Refusal>> {
  // A set stops the loop if parents form a cycle. Iteration also visits the added entries.
  const lineage = new Set([artifactDirectory])
  let root = artifactDirectory
  for (const each of lineage) {
    const stored = await firstOf(streamVersions(store, repository, each, version))
    if (!stored.ok) return stored
    if (stored.value === undefined) break
    root = each
    const project = await readProject(store, repository, each, version)
    if (!project.ok) return project
    if (project.value.parent !== undefined) lineage.add(project.value.parent)
  }
  return ok(root)
}

/** Returns the `<modules>` entries of these versions that match none of the given artifacts. */
export async function findUnknownModules(
  store: ArtifactStore,
  repository: string,
  versions: readonly { readonly artifactDirectory: string; readonly version: string }[],
): Promise<Result<readonly (UnknownModules & { readonly version: string })[], Refusal>> {
  const projects = await mapModules(versions, ({ artifactDirectory, version }) =>
    readProject(store, repository, artifactDirectory, version),
  )
  if (!projects.ok) return projects
  const versionByDirectory = new Map(versions.map((each) => [each.artifactDirectory, each.version]))
  const { unknown } = reactorOf([...versionByDirectory.keys()], projects.value)
  return ok(
    unknown.map((each) => ({
      ...each,
      version: versionByDirectory.get(each.artifactDirectory) ?? '',
    })),
  )
}

async function findArtifactsWithVersion(
  { store, tree }: ModulesParts,
  repository: string,
  group: string,
  version: string,
): Promise<Result<readonly string[], Refusal>> {
  const artifactDirectories: string[] = []
  for await (const artifactDirectory of walkDirectories(tree, repository, group)) {
    if (!artifactDirectory.ok) return artifactDirectory
    if (artifactDirectory.value === group) continue
    const key = { repository, artifactDirectory: artifactDirectory.value }
    const found = await readWholeVersion({ store, tree }, key, version)
    if (!found.ok) return found
    if (found.value.length > 0) artifactDirectories.push(artifactDirectory.value)
  }
  return ok(artifactDirectories)
}

async function readProject(
  store: ArtifactStore,
  repository: string,
  artifactDirectory: string,
  version: string,
): Promise<Result<Project, Refusal>> {
  const found = await findPom(store, { repository, artifactDirectory }, version)
  return found.ok ? projectOf(store, { artifactDirectory, version }, found.value) : found
}

/** Reads the parent and the modules from a version's POM, if it has a readable one. */
export async function projectOf(
  store: ArtifactStore,
  { artifactDirectory, version }: VersionRef,
  file: Pick<PlacedFile, 'place' | 'stored'> | undefined,
): Promise<Result<Project, Refusal>> {
  const standalone = ok({ artifactDirectory, parent: undefined, modules: [] })
  if (!file || file.stored.record.sizeBytes > POM_BYTES_MAX) return standalone
  const source = await store.readSource(file.place, file.stored)
  if (!source.ok) return source
  const bytes = await readContent(store.blobs, source.value)
  if (!bytes.ok) return bytes
  const pom = parseDeclaredPom(bytes.value)
  if (!pom.ok) return standalone
  const { parent, profiles } = pom.value
  // A parent version with properties, such as `${revision}`, is assumed to be the build's version.
  const isParentInBuild = parent && (parent.version === version || isUnknown(parent.version))
  const modules = new Set([pom.value, ...profiles].flatMap((each) => each.modules))
  return ok({
    artifactDirectory,
    parent: isParentInBuild ? artifactDirectoryOf(parent) : undefined,
    modules: [...modules],
  })
}

/** Finds the POM of a release, or of a SNAPSHOT's newest build. */
async function findPom(
  store: ArtifactStore,
  key: ArtifactKey,
  version: string,
): Promise<Result<PlacedFile | undefined, Refusal>> {
  if (isSnapshot(version)) {
    const files = await readVersion(store, key, version)
    return files.ok ? ok(fileOfKind(files.value, 'pom')) : files
  }
  const { repository, artifactDirectory } = key
  const { artifactId } = idsOf(artifactDirectory)
  const path = `${artifactDirectory}/${version}/${artifactId}-${version}.pom`
  const place = { partitionKey: partitionKeyOf(repository, artifactDirectory), path }
  const found = await store.file(place)
  return found.ok ? ok(found.value && { repository, place, stored: found.value }) : found
}
