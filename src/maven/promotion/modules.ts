/** Finds the artifacts of a build, which have its version and lie in or below its group. */
import { err, ok, type Result } from '../../base/result.ts'
import { POM_BYTES_MAX, parsePom } from '../model/pom.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { parentOf, parseArtifactSelector } from '../model/selector.ts'
import { bytesOf } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { directoriesIn, firstOf, versionsIn } from '../store/walk.ts'

type ModulesParts = { readonly store: ArtifactStore; readonly tree: Tree }

export type Build = {
  readonly version: string
  /** The directories of its artifacts. */
  readonly homes: readonly string[]
}

/**
 * The artifacts that `g:a:v` names in a repository. An artifactId that ends with `*` names all
 * that begin so. `withModules` adds those whose chain of parent POMs leads to a named one.
 */
export async function findBuild(
  parts: ModulesParts,
  repository: string,
  text: string,
  withModules: boolean,
): Promise<Result<Build, Refusal>> {
  const isPattern = /^[^:]*:[^:*]*\*:/.test(text)
  const selector = parseArtifactSelector(isPattern ? text.replace('*', '_') : text)
  if (!selector.ok) return selector
  const { home, version, artifactId } = selector.value
  if (version === undefined) return err(refusal('invalid', `Name a version: ${text}:1.0`))
  if (!isPattern && !withModules) return ok({ version, homes: [home] })
  const all = await homesWith(parts, repository, parentOf(home), version)
  if (!all.ok) return all
  const isNamed = (each: string) =>
    isPattern
      ? each.slice(each.lastIndexOf('/') + 1).startsWith(artifactId.slice(0, -1))
      : each === home
  const homes = new Set(all.value.filter(isNamed))
  if (!withModules) return ok({ version, homes: [...homes] })
  const children = new Map<string | undefined, string[]>()
  for (const each of all.value) {
    const parent = await parentHomeOf(parts.store, repository, each, version)
    if (!parent.ok) return parent
    children.set(parent.value, [...(children.get(parent.value) ?? []), each])
  }
  // The loop also visits what it adds.
  for (const each of homes) for (const child of children.get(each) ?? []) homes.add(child)
  return ok({ version, homes: [...homes] })
}

async function homesWith(
  { store, tree }: ModulesParts,
  repository: string,
  group: string,
  version: string,
): Promise<Result<readonly string[], Refusal>> {
  const homes: string[] = []
  for await (const home of directoriesIn(tree, repository, group)) {
    if (!home.ok) return home
    if (home.value === group) continue
    const found = await firstOf(versionsIn(store, repository, home.value, version))
    if (!found.ok) return found
    if (found.value !== undefined) homes.push(home.value)
  }
  return ok(homes)
}

/** The directory of the artifact that a POM names as its parent, if that has the same version. */
async function parentHomeOf(
  store: ArtifactStore,
  repository: string,
  home: string,
  version: string,
): Promise<Result<string | undefined, Refusal>> {
  const path = `${home}/${version}/${home.slice(home.lastIndexOf('/') + 1)}-${version}.pom`
  const key = { partitionKey: `${repository}/${home}`, path }
  const found = await store.file(key)
  if (!found.ok) return found
  if (!found.value || found.value.record.sizeBytes > POM_BYTES_MAX) return ok(undefined)
  const source = await store.sourceOf(key, found.value)
  const bytes = source.ok ? await bytesOf(store.blobs, source.value) : source
  if (!bytes.ok) return bytes
  const pom = parsePom(bytes.value)
  const parent = pom.ok ? pom.value.parent : undefined
  // A version made of properties, such as `${revision}`, is that of the whole build.
  if (parent === undefined || (parent.version ?? version) !== version) return ok(undefined)
  return ok(`${parent.groupId.replaceAll('.', '/')}/${parent.artifactId}`)
}
