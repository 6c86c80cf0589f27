import { boundedMap } from '../../base/bounded-map.ts'
import { ok, type Result } from '../../base/result.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { artifactPath } from '../model/coordinates.ts'
import { checkPath } from '../model/path.ts'
import type { Refusal } from '../model/refusal.ts'
import { versionName } from '../model/selector.ts'
import { sbtSuffixOf } from '../model/version-membership.ts'
import { contentOf, fileOfKind, readNamedFiles, type VersionFile } from '../read/stored-versions.ts'
import type { HostedRepository } from '../repositories/repository.ts'
import { budgeted } from '../store/heap-budget.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import type { Entry } from '../store/store.ts'
import { wasRemovedDeliberately } from '../write/removal-note.ts'
import type { PomFault } from './effective-poms.ts'
import { needsOfModule } from './gradle-module.ts'
import { type Need, needsOf } from './needs.ts'
import { type ResolverParts, searchOrderOf } from './resolver.ts'
import { type Descriptors, readDescriptors, selectDescriptors } from './stored-descriptors.ts'
import { type PomInputs, readDescriptor, StoredPoms } from './stored-poms.ts'
import { VersionChoice } from './version-choice.ts'

export type StoredVersion = ArtifactKey & { readonly version: string }

/**
 * The needs of a version. If `fault` is set, a POM could not be read and the list
 * may be incomplete.
 */
export type Needs = {
  /** The first list is the version's own. Other versions may have the same further lists. */
  readonly lists: readonly (readonly Need[])[]
  readonly fault: PomFault | undefined
  /** The version's own POM and `.module` files that could not be evaluated, and why. */
  readonly unreadable?: Unreadable | undefined
  /**
   * The parents and BOMs that were used. Set only if the needs depend on nothing but these POMs and
   * the records that the caller passed.
   */
  readonly inputs?: PomInputs | undefined
}

export type Unreadable = { readonly files: readonly VersionFile[]; readonly detail: string }

/** A version that another version needs, with a `reason` such as `parent of g:a:1.0`. */
export type Needed = { readonly artifact: string; readonly reason: string }

export function reasonOf({ role }: Need, { artifactDirectory, version }: StoredVersion): string {
  return `${role} of ${versionName(artifactDirectory, version)}`
}

/**
 * Total file size at which the cache of parents and BOMs is cleared. One Spring Boot version has
 * about 1 MB of them, which takes 3 MB of memory.
 */
const CACHED_POM_BYTES_MAX = 16 * 1_024 * 1_024

/** Number of sorted versions cached for resolving ranges, about 10 MB. */
const SORTED_VERSIONS_MAX = 200_000

const UNREADABLE: PomFault = { detail: 'its POM or .module file is damaged or too large' }

/**
 * Computes the needs of stored versions from the locally stored POMs. Use one instance per request
 * or cleanup run.
 */
export class StoredNeeds {
  readonly #parts: ResolverParts
  /** POM caches, by the repository of the dependent version. */
  readonly #poms = new Map<string, StoredPoms>()
  readonly #stages = new Map<string, HostedRepository>()
  readonly #versionsMax = budgeted('needs', SORTED_VERSIONS_MAX)
  /**
   * Sorted versions by artifact. An entry's weight is its version count, capped so that an artifact
   * with more versions than the limit can still be cached.
   */
  readonly #versionChoices = boundedMap<string, VersionChoice>(this.#versionsMax, ({ size }) =>
    Math.min(size + 1, this.#versionsMax),
  )

  constructor(parts: ResolverParts) {
    this.#parts = parts
  }

  /**
   * Registers stages, so that their versions resolve as they will in their destination
   * repositories.
   */
  addStages(stages: readonly HostedRepository[]): this {
    for (const stage of stages) this.#stages.set(stage.name, stage)
    return this
  }

  /** Returns the needs of a version. Pass its records as `entries` if they have just been read. */
  async of(stored: StoredVersion, entries?: readonly Entry[]): Promise<Result<Needs, Refusal>> {
    if (entries === undefined) return this.ofBuild(stored, stored.version)
    const descriptors = await this.descriptorsOf(stored, entries)
    return descriptors.ok ? this.ofDescriptors(stored, descriptors.value) : descriptors
  }

  /** Selects the files that determine a version's needs from its records. */
  descriptorsOf(
    stored: StoredVersion,
    entries: readonly Entry[],
  ): Promise<Result<Descriptors, Refusal>> {
    return selectDescriptors(this.#parts, stored, stored.version, entries)
  }

  /** Returns the needs of a version, given the result of `descriptorsOf`. */
  async ofDescriptors(
    stored: StoredVersion,
    descriptors: Descriptors,
  ): Promise<Result<Needs, Refusal>> {
    const found = await this.#needsFromDescriptors(stored, descriptors)
    // On failure, read the records again: the files may have been replaced or deleted in the
    // meantime.
    return found.ok ? found : this.of(stored)
  }

  /** Returns the needs of the build that `name` resolves to: a timestamped or a base version. */
  async ofBuild(stored: StoredVersion, name: string): Promise<Result<Needs, Refusal>> {
    const current = await readDescriptors(this.#parts, stored, name)
    if (!current.ok) return current
    const isMissingBuild = name !== stored.version && current.value.served.length === 0
    if (isMissingBuild) return ok({ lists: [], fault: undefined })
    const found = await this.#needsFromDescriptors(stored, current.value)
    return found.ok ? ok({ ...found.value, inputs: undefined }) : found
  }

  /** Returns the SHA-256 of each parent or BOM `g:a:v`, as a version in `repository` resolves it. */
  pomDigests(repository: string, names: readonly string[]): ReturnType<StoredPoms['digestsOf']> {
    return this.#pomCacheFor(repository).digestsOf(names)
  }

  async #needsFromDescriptors(
    stored: StoredVersion,
    { served, blocked }: Descriptors,
  ): Promise<Result<Needs, Refusal>> {
    const now = await this.#needsFromFiles(stored, served)
    if (!now.ok || blocked === undefined) return now
    const later = await this.#needsFromFiles(stored, blocked)
    if (!later.ok) return later
    const lists = [...now.value.lists, ...later.value.lists]
    const both = [now, later].flatMap(({ value }) => value.unreadable ?? [])
    const unreadable = both[0] && { ...both[0], files: both.flatMap(({ files }) => files) }
    return ok({ lists, fault: now.value.fault ?? later.value.fault, unreadable })
  }

  async #needsFromFiles(
    stored: StoredVersion,
    entries: readonly Entry[],
  ): Promise<Result<Needs, Refusal>> {
    const { repository, artifactDirectory, version } = stored
    const { store } = this.#parts
    const { files } = contentOf(store, repository, entries)
    const variants = await this.#pomCacheFor(repository).variants(artifactDirectory, version, files)
    if (!variants.ok) return variants
    const module = fileOfKind(files, 'module')
    const bytes = module ? await readDescriptor(store, module) : ok(undefined)
    if (!bytes.ok) return bytes
    const moduleNeeds = bytes.value && needsOfModule(bytes.value)
    const { poms, inputs } = variants.value
    const { own, managed } = needsOf(poms)
    const lists = [own.concat(moduleNeeds ?? []), ...managed]
    const [pom] = poms
    const pomFault = pom === undefined ? UNREADABLE : pom.faults.find(({ isOwn }) => isOwn)
    const unreadPom = pomFault && fileOfKind(files, 'pom')
    const unreadModule = moduleNeeds === undefined ? module : undefined
    const unread = [unreadPom, unreadModule].filter((file) => file !== undefined)
    const ownFault = unreadPom ? pomFault : unreadModule && UNREADABLE
    return ok({
      lists: lists.map((needs) => withSbtPlugins(artifactDirectory, needs)),
      fault: ownFault ?? pom?.faults[0],
      unreadable: ownFault && { files: unread, detail: ownFault.detail },
      inputs: ownFault ? undefined : inputs,
    })
  }

  /** Reports whether the repository has the version's POM. */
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

  /**
   * Reports whether a removal of the release's POM from the repository is recorded, whether by a
   * delete or a cleanup. Removals before 0.5.0 or on a full disk are not recorded.
   */
  async wasRemoved({
    repository,
    artifactDirectory,
    version,
  }: StoredVersion): Promise<Result<boolean, Refusal>> {
    const path = artifactPath({ ...idsOf(artifactDirectory), version, extension: 'pom' })
    if (!checkPath(path).ok) return ok(false)
    const partitionKey = partitionKeyOf(repository, artifactDirectory)
    const removal = await wasRemovedDeliberately(this.#parts.store, { partitionKey, path })
    return removal.ok ? ok(removal.value !== undefined) : removal
  }

  /**
   * Returns the versions of an artifact that a range can select. The result is cached, so it may
   * not reflect later changes.
   */
  async usable({
    repository,
    artifactDirectory,
  }: ArtifactKey): Promise<Result<VersionChoice, Refusal>> {
    const name = partitionKeyOf(repository, artifactDirectory)
    const cached = this.#versionChoices.get(name)
    if (cached !== undefined) return ok(cached)
    const { repositories, reader } = this.#parts
    const versions = checkPath(artifactDirectory).ok
      ? await reader.versions(repositories.hostedOrRemoved(repository), idsOf(artifactDirectory))
      : ok([])
    if (!versions.ok) return versions
    const choice = new VersionChoice(versions.value)
    this.#versionChoices.set(name, choice)
    return ok(choice)
  }

  #pomCacheFor(repository: string): StoredPoms {
    let rememberedBytes = 0
    for (const each of this.#poms.values()) rememberedBytes += each.rememberedBytes
    if (rememberedBytes > budgeted('needs', CACHED_POM_BYTES_MAX)) this.#poms.clear()
    const cached = this.#poms.get(repository)
    if (cached !== undefined) return cached
    const { store, repositories } = this.#parts
    const origin = this.#stages.get(repository) ?? repositories.hostedOrRemoved(repository)
    const order = searchOrderOf(repositories, origin)
      .flat()
      .map(({ name }) => name)
    const poms = new StoredPoms(
      store,
      () => order,
      async (key, _version, requested) => {
        const found = await readDescriptors(this.#parts, key, requested)
        return found.ok ? ok(contentOf(store, key.repository, found.value.served).files) : found
      },
    )
    this.#poms.set(repository, poms)
    return poms
  }
}

/**
 * Adds the suffixed variant of each need of an sbt plugin. Its POM names other plugins without the
 * suffix that their directories have.
 */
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
