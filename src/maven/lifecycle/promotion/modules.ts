/** Reads the artifacts of one version, and selects those of a multi-module build. */

import { POM_BYTES_MAX } from '../../../base/pom-limit.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type DeclaredPom, parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import { isUnknown } from '../../dependencies/needs.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import type { Gav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { isPattern, parentOf, parseArtifactSelector } from '../../model/selector.ts'
import { isSnapshot } from '../../model/version.ts'
import type { VersionRef } from '../../model/version-membership.ts'
import { fileOfKind, type PlacedFile, readVersion } from '../../read/stored-versions.ts'
import { readContent } from '../../store/content.ts'
import { type ArtifactKey, partitionKeyOf } from '../../store/partition-key.ts'
import { mapAhead, walkAllDirectories } from '../../store/read-ahead.ts'
import { decodeRecord, type FileRecord } from '../../store/record.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, streamVersions, walkDirectories } from '../../store/walk.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { mapModules } from '../publication/module-plan.ts'
import { type Project, type UnknownModules, unknownModulesOf } from './reactor.ts'
import { type DeployedProject, releaseOf } from './release-members.ts'

type ModulesParts = { readonly store: ArtifactStore; readonly tree: Tree }

export type Build = {
  readonly version: string
  /** Directories of the build's artifacts. */
  readonly artifactDirectories: readonly string[]
  readonly unknownModules?: readonly UnknownModules[]
}

/**
 * Finds the artifacts that `text` (`g:a:v`) selects in a repository. An artifactId that ends with
 * `*` matches by prefix. `withModules` adds the other modules of their releases. Without either,
 * the artifact is returned whether or not it exists.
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
  const group = parentOf(artifactDirectory)
  const isMatch = (directory: string) =>
    idsOf(directory).artifactId.startsWith(artifactId.slice(0, -1))
  const inGroup = hasWildcard && (await findArtifactsWithVersion(parts, repository, group, version))
  if (inGroup && !inGroup.ok) return inGroup
  const selected = inGroup ? inGroup.value.filter(isMatch) : [artifactDirectory]
  if (!withModules) return ok({ version, artifactDirectories: selected })
  const projects = await readProjects(parts, repository, version)
  if (!projects.ok) return projects
  const members = releaseOf(selected, projects.value)
  const artifactDirectories = members.map((each) => each.artifactDirectory)
  return ok({ version, artifactDirectories, unknownModules: unknownModulesOf(members) })
}

/** Reads all artifacts with this version, since no path leads from a plugin to its markers. */
export async function readProjects(
  parts: ModulesParts,
  repository: string,
  version: string,
): Promise<Result<readonly DeployedProject[], Refusal>> {
  const { store, tree } = parts
  const read = mapAhead(walkAllDirectories(tree, repository), async (key) => {
    const files =
      key.artifactDirectory === '' ? ok([]) : await readWholeVersion(parts, key, version)
    if (!files.ok) return files
    const [first] = files.value
    if (first === undefined) return ok(undefined)
    const pom = await findPom(store, key, version)
    return pom.ok
      ? projectOf(store, { ...key, version }, pom.value, decodeRecord(first.value))
      : pom
  })
  const projects: DeployedProject[] = []
  for await (const project of read) {
    if (!project.ok) return project
    if (project.value !== undefined) projects.push(project.value)
  }
  return ok(projects)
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
  return ok(
    unknownModulesOf(projects.value).map((each) => ({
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
  if (!found.ok) return found
  const pom = await readPom(store, found.value)
  return pom.ok ? ok(linksOf({ artifactDirectory, version }, pom.value)) : pom
}

type PomFile = Pick<PlacedFile, 'place' | 'stored'> | undefined

/** Describes a version by its POM. Without one, `otherFile` says who deployed it when. */
export async function projectOf(
  store: ArtifactStore,
  version: VersionRef,
  file: PomFile,
  otherFile: FileRecord,
): Promise<Result<DeployedProject, Refusal>> {
  const { publisher, timeMs } = file?.stored.record ?? otherFile
  const pom = await readPom(store, file)
  return pom.ok ? ok({ ...linksOf(version, pom.value), publisher, timeMs }) : pom
}

/** Returns undefined if the POM is missing, too large or malformed. */
async function readPom(
  store: ArtifactStore,
  file: PomFile,
): Promise<Result<DeclaredPom | undefined, Refusal>> {
  if (!file || file.stored.record.sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const source = await store.readSource(file.place, file.stored)
  if (!source.ok) return source
  const bytes = await readContent(store.blobs, source.value)
  if (!bytes.ok) return bytes
  const pom = parseDeclaredPom(bytes.value)
  return ok(pom.ok ? pom.value : undefined)
}

/** Returns what a POM names in its own version. */
function linksOf({ artifactDirectory, version }: VersionRef, pom: DeclaredPom | undefined) {
  const own = idsOf(artifactDirectory)
  const resolve = (text: string) =>
    text.replace(/\$\{(.*?)\}/g, (expression, name: string) =>
      name === 'project.groupId' ? own.groupId : (pom?.properties.get(name) ?? expression),
    )
  // A version with other properties, such as `${revision}`, is assumed to be the build's version.
  const isInBuild = (gav: Gav) =>
    resolve(gav.version) === version || isUnknown(resolve(gav.version))
  const directoriesOf = (all: readonly Gav[] = []) =>
    all.filter(isInBuild).map((it) => artifactDirectoryOf({ ...it, groupId: resolve(it.groupId) }))
  const sections = pom ? [pom, ...pom.profiles] : []
  return {
    artifactDirectory,
    parent: directoriesOf(pom?.parent && [pom.parent])[0],
    modules: [...new Set(sections.flatMap((each) => each.modules))],
    managed: pom?.packaging === 'pom' ? directoriesOf(pom.managed) : [],
    plugins: own.artifactId.endsWith('.gradle.plugin') ? directoriesOf(pom?.dependencies) : [],
  }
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
