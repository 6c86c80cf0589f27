import { boundedMap } from '../../base/bounded-map.ts'
import { ok, type Result } from '../../base/result.ts'
import { artifactPath } from '../model/coordinates.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { sbtSuffixOf } from '../model/version-membership.ts'
import { idsOf } from '../policy/access/scope.ts'
import { contentOf, fileOfKind, readNamedFiles, type VersionFile } from '../read/stored-versions.ts'
import type { HostedRepository } from '../repositories/repository.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import type { Entry } from '../store/store.ts'
import { wasRemovedDeliberately } from '../write/removal-note.ts'
import { needsOfModule } from './gradle-module.ts'
import { type Need, needsOf } from './needs.ts'
import { type ResolverParts, searchOrderOf } from './resolver.ts'
import { type PomInputs, readDescriptor, StoredPoms } from './stored-poms.ts'
import { VersionChoice } from './version-choice.ts'

export type StoredVersion = ArtifactKey & { readonly version: string }

/** With `fault`, a clause, some POM could not be read, and needs may be missing. */
export type Needs = {
  readonly needs: readonly Need[]
  readonly fault: string | undefined
  /** Present if the needs follow entirely from the given records and these POMs. */
  readonly inputs?: PomInputs | undefined
}

/** A version that another needs. `reason` is such as `parent of g:a:1.0`. */
export type Needed = { readonly artifact: string; readonly reason: string }

export function reasonOf({ role }: Need, { artifactDirectory, version }: StoredVersion): string {
  return `${role} of ${versionName(artifactDirectory, version)}`
}

/**
 * Parents and BOMs are forgotten when their files come to this size together. Those of one version
 * of Spring Boot have about a megabyte, and take three times that in memory.
 */
const REMEMBERED_BYTES_MAX = 16 * 1_024 * 1_024

/** Versions that stay sorted for the ranges that name their artifacts: some 10 MB. */
const SORTED_VERSIONS_MAX = 200_000

const UNREADABLE = 'its POM or .module file is damaged or too large'

/** What stored versions need, by the POMs that are here. Serves one request or one clean-up. */
export class StoredNeeds {
  readonly #parts: ResolverParts
  /** By the repository of the dependent version. */
  readonly #poms = new Map<string, StoredPoms>()
  readonly #stages = new Map<string, HostedRepository>()
  /** An artifact that is larger than the cache still stays, alone. */
  readonly #usable = boundedMap<string, VersionChoice>(SORTED_VERSIONS_MAX, ({ size }) =>
    Math.min(size + 1, SORTED_VERSIONS_MAX),
  )

  constructor(parts: ResolverParts) {
    this.#parts = parts
  }

  /** Makes stages known, so that their versions resolve as they will in their destinations. */
  addStages(stages: readonly HostedRepository[]): this {
    for (const stage of stages) this.#stages.set(stage.name, stage)
    return this
  }

  /** `entries` are the version's records, if they were just read. */
  async of(stored: StoredVersion, entries?: readonly Entry[]): Promise<Result<Needs, Refusal>> {
    const files =
      entries &&
      contentOf(this.#parts.store, stored.repository, entries.filter(mayBeDescriptor)).files
    const known = files && (await this.#of(stored, files))
    // The given files may have been replaced or deleted since they were read.
    if (known?.ok) return known
    const current = await readNamedFiles(this.#parts, stored, stored.version)
    const found = current.ok ? await this.#of(stored, current.value) : current
    return found.ok ? ok({ ...found.value, inputs: undefined }) : found
  }

  /** Returns the SHA-256 of each parent or BOM `g:a:v`, as a version in `repository` resolves it. */
  pomDigests(repository: string, names: readonly string[]): ReturnType<StoredPoms['digestsOf']> {
    return this.#pomsOf(repository).digestsOf(names)
  }

  async #of(stored: StoredVersion, files: readonly VersionFile[]): Promise<Result<Needs, Refusal>> {
    const { repository, artifactDirectory, version } = stored
    const { store } = this.#parts
    const variants = await this.#pomsOf(repository).variants(artifactDirectory, version, files)
    if (!variants.ok) return variants
    const module = fileOfKind(files, 'module')
    const bytes = module ? await readDescriptor(store, module) : ok(undefined)
    if (!bytes.ok) return bytes
    const ofModule = bytes.value && needsOfModule(bytes.value)
    const { poms, inputs } = variants.value
    const needs = [...poms.flatMap((pom) => [...needsOf(pom)]), ...(ofModule ?? [])]
    const [pom] = poms
    const isUnread = (fileOfKind(files, 'pom') && !pom) || (module && !ofModule)
    const fault = isUnread ? UNREADABLE : pom?.faults[0]
    return ok({
      needs: withSbtPlugins(artifactDirectory, needs),
      fault,
      inputs: isUnread ? undefined : inputs,
    })
  }

  /** Whether the repository has the version with its POM. */
  async has({
    repository,
    artifactDirectory,
    version,
  }: StoredVersion): Promise<Result<boolean, Refusal>> {
    if (!checkPath(`${artifactDirectory}/${version}`).ok) return ok(false)
    const files = await readNamedFiles(this.#parts, { repository, artifactDirectory }, version)
    return files.ok
      ? ok(files.value.some(({ layout }) => layout.coordinates.extension === 'pom'))
      : files
  }

  /** Tells whether a delete or a clean-up has ever removed the release from the repository. */
  async wasRemoved({
    repository,
    artifactDirectory,
    version,
  }: StoredVersion): Promise<Result<boolean, Refusal>> {
    const path = artifactPath({ ...idsOf(artifactDirectory), version, extension: 'pom' })
    if (!checkPath(path).ok) return ok(false)
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const noted = await wasRemovedDeliberately(this.#parts.store, { partitionKey, path })
    return noted.ok ? ok(noted.value !== undefined) : noted
  }

  /** The versions of an artifact among which a range chooses, as they were when first asked for. */
  async usable({
    repository,
    artifactDirectory,
  }: ArtifactKey): Promise<Result<VersionChoice, Refusal>> {
    const name = partitionKeyOf(repository, artifactDirectory)
    const known = this.#usable.get(name)
    if (known !== undefined) return ok(known)
    const { repositories, reader } = this.#parts
    const versions = checkPath(artifactDirectory).ok
      ? await reader.versions(repositories.hostedOrRemoved(repository), idsOf(artifactDirectory))
      : ok([])
    if (!versions.ok) return versions
    const choice = new VersionChoice(versions.value)
    this.#usable.set(name, choice)
    return ok(choice)
  }

  #pomsOf(repository: string): StoredPoms {
    let rememberedBytes = 0
    for (const each of this.#poms.values()) rememberedBytes += each.rememberedBytes
    if (rememberedBytes > REMEMBERED_BYTES_MAX) this.#poms.clear()
    const known = this.#poms.get(repository)
    if (known !== undefined) return known
    const { store, repositories } = this.#parts
    const origin = this.#stages.get(repository) ?? repositories.hostedOrRemoved(repository)
    const order = searchOrderOf(repositories, origin)
      .flat()
      .map(({ name }) => name)
    const poms = new StoredPoms(store, () => order)
    this.#poms.set(repository, poms)
    return poms
  }
}

/** Saves decoding the records of jars. */
export function mayBeDescriptor({ sortKey }: Entry): boolean {
  return sortKey.endsWith('.pom') || sortKey.endsWith('.module')
}

/** The POM of an sbt plugin names other plugins without the suffix that their directories have. */
function withSbtPlugins(artifactDirectory: string, needs: readonly Need[]): readonly Need[] {
  const suffix = sbtSuffixOf(artifactDirectory)
  if (suffix === undefined) return needs
  const plugins = needs.map(
    (need): Need => ({
      ...need,
      artifactId: need.artifactId + suffix,
      role: 'plugin',
      isTransitive: false,
    }),
  )
  return [...needs, ...plugins]
}
