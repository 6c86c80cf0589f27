/** Finds the artifacts of a build, which have its version and lie in or below its group. */
import { err, ok, type Result } from '../../../base/result.ts'
import { parseDeclaredPom } from '../../dependencies/declared-pom.ts'
import { isUnknown } from '../../dependencies/needs.ts'
import { POM_BYTES_MAX } from '../../model/pom.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { isPattern, parentOf, parseArtifactSelector } from '../../model/selector.ts'
import { artifactDirectoryOf } from '../../policy/access/scope.ts'
import { bytesOf } from '../../store/content.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { directoriesIn, firstOf, versionsIn } from '../../store/walk.ts'
import { readWholeVersion } from '../../store/whole-versions.ts'
import { mapModules } from '../publication/module-plan.ts'
import { type Project, reactorOf, type UnknownModules } from './reactor.ts'

type ModulesParts = { readonly store: ArtifactStore; readonly tree: Tree }

export type Build = {
  readonly version: string
  /** The directories of its artifacts. */
  readonly artifactDirectories: readonly string[]
  readonly unknownModules?: readonly UnknownModules[]
}

/**
 * The artifacts that `g:a:v` names in a repository. An artifactId that ends with `*` names all
 * that begin so. `withModules` adds their modules, and those that inherit from them.
 */
export async function findBuild(
  parts: ModulesParts,
  repository: string,
  text: string,
  withModules: boolean,
): Promise<Result<Build, Refusal>> {
  const hasStar = isPattern(text)
  const selector = parseArtifactSelector(hasStar ? text.replace('*', '_') : text)
  if (!selector.ok) return selector
  const { artifactDirectory, version, artifactId } = selector.value
  if (version === undefined)
    return err(refusal('invalid', `Specify a version, for example ${text}:1.0`))
  if (!hasStar && !withModules) return ok({ version, artifactDirectories: [artifactDirectory] })
  const all = await artifactsWith(parts, repository, parentOf(artifactDirectory), version)
  if (!all.ok) return all
  const isNamed = (each: string) =>
    hasStar
      ? each.slice(each.lastIndexOf('/') + 1).startsWith(artifactId.slice(0, -1))
      : each === artifactDirectory
  const named = all.value.filter(isNamed)
  if (!withModules) return ok({ version, artifactDirectories: named })
  const projects: Project[] = []
  for (const each of all.value) {
    const project = await readProject(parts.store, repository, each, version)
    if (!project.ok) return project
    projects.push(project.value)
  }
  const { artifactDirectories, unknown } = reactorOf(named, projects)
  return ok({ version, artifactDirectories, unknownModules: unknown })
}

/** The topmost ancestor of an artifact that has its version, and is in the same repository. */
export async function findRootOfBuild(
  store: ArtifactStore,
  repository: string,
  artifactDirectory: string,
  version: string,
): Promise<Result<string, Refusal>> {
  // A set, since POMs may name each other. Iteration sees what is added meanwhile.
  const lineage = new Set([artifactDirectory])
  let root = artifactDirectory
  for (const each of lineage) {
    const stored = await firstOf(versionsIn(store, repository, each, version))
    if (!stored.ok) return stored
    if (stored.value === undefined) break
    root = each
    const project = await readProject(store, repository, each, version)
    if (!project.ok) return project
    if (project.value.parent !== undefined) lineage.add(project.value.parent)
  }
  return ok(root)
}

/** The entries of `<modules>` in these versions that none of them is known to be. */
export async function findUnknownModules(
  store: ArtifactStore,
  repository: string,
  versions: readonly { readonly artifactDirectory: string; readonly version: string }[],
): Promise<Result<readonly (UnknownModules & { readonly version: string })[], Refusal>> {
  const projects = await mapModules(versions, ({ artifactDirectory, version }) =>
    readProject(store, repository, artifactDirectory, version),
  )
  if (!projects.ok) return projects
  const versionOf = new Map(versions.map((each) => [each.artifactDirectory, each.version]))
  const { unknown } = reactorOf([...versionOf.keys()], projects.value)
  return ok(unknown.map((it) => ({ ...it, version: versionOf.get(it.artifactDirectory) ?? '' })))
}

async function artifactsWith(
  { store, tree }: ModulesParts,
  repository: string,
  group: string,
  version: string,
): Promise<Result<readonly string[], Refusal>> {
  const artifactDirectories: string[] = []
  for await (const artifactDirectory of directoriesIn(tree, repository, group)) {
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
  const alone = ok({ artifactDirectory, parent: undefined, modules: [] })
  const path = `${artifactDirectory}/${version}/${artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)}-${version}.pom`
  const key = { partitionKey: partitionKeyOf(repository, artifactDirectory), path }
  const found = await store.file(key)
  if (!found.ok) return found
  if (!found.value || found.value.record.sizeBytes > POM_BYTES_MAX) return alone
  const source = await store.sourceOf(key, found.value)
  const bytes = source.ok ? await bytesOf(store.blobs, source.value) : source
  if (!bytes.ok) return bytes
  const pom = parseDeclaredPom(bytes.value)
  if (!pom.ok) return alone
  const { parent, profiles } = pom.value
  // A version made of properties, such as `${revision}`, is that of the whole build.
  const isOfBuild = parent && (parent.version === version || isUnknown(parent.version))
  const modules = new Set([pom.value, ...profiles].flatMap((each) => each.modules))
  return ok({
    artifactDirectory,
    parent: isOfBuild ? artifactDirectoryOf(parent) : undefined,
    modules: [...modules],
  })
}
