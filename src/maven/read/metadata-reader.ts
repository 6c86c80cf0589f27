import { err, ok, type Result } from '../../base/result.ts'
import type { Coordinates } from '../model/coordinates.ts'
import type { ArtifactFacts } from '../model/file-fact.ts'
import { type LayoutPath, METADATA_FILE, type MetadataPath, parseLayout } from '../model/layout.ts'
import {
  artifactMetadata,
  groupMetadata,
  type Metadata,
  mergeMetadata,
  metadataOfVersions,
} from '../model/metadata/metadata.ts'
import { renderMetadata } from '../model/metadata/metadata-xml.ts'
import { SnapshotBuilds, type SnapshotDirectory } from '../model/metadata/snapshot-builds.ts'
import { fitsXml, withoutNonXmlEntries } from '../model/metadata/xml-characters.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Proxies } from '../proxy/index.ts'
import { hostedOf, membersOf, type Repository } from '../repositories/repository.ts'
import { Derived } from '../store/derived.ts'
import type { VersionList } from '../store/fact-views.ts'
import type { FactSource } from '../store/facts.ts'
import type { LocationIndex } from '../store/location-index.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import type { BundledLibrary } from '../write/deploy/bundled-library.ts'

export type ReaderParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly tree: Tree
  readonly locations: LocationIndex
  readonly policy: DownloadPolicy
  readonly proxies: Proxies
  /** The bundled Java library. It is undefined on nodes that were built without it. */
  readonly bundled?: BundledLibrary | undefined
}

/** A file generated from records. It is the same object while its content is unchanged. */
export type Generated = { readonly bytes: Uint8Array }

/**
 * Selects the artifacts for which `versions` returns a result:
 * - `listed`: artifacts that a hosted member lists.
 * - `stored`: also hosted artifacts without any complete version, such as reports without POMs.
 * - `complete`: artifacts that any member lists, including proxies.
 * - `any`: all of the above.
 */
export type WantedVersions = 'listed' | 'stored' | 'complete' | 'any'

/**
 * Derives `maven-metadata.xml` from the records of hosted members and the metadata of upstreams,
 * without blocked versions.
 */
export class MetadataReader {
  readonly #parts: ReaderParts
  readonly #rendered = new WeakMap<Metadata, Generated>()
  readonly #artifacts = new Derived<Metadata | undefined>()
  readonly #incomplete = new Derived<Metadata>()
  readonly #merged = new Derived<Metadata | undefined>()
  readonly #versions = new Derived<readonly string[]>()
  readonly #builds = new Derived<SnapshotBuilds>()

  constructor(parts: ReaderParts) {
    this.#parts = parts
  }

  /** Generates a `maven-metadata.xml`. The same inputs yield the same bytes on every node. */
  async read(repository: Repository, layout: MetadataPath): Promise<Result<Generated, Refusal>> {
    const { level, artifactDirectory } = layout
    const blocked = this.#parts.policy.checkBlocks(layout)
    if (blocked !== undefined) return err(blocked)
    // If the bundled library cannot be deployed, its stored versions are still listed.
    if (this.#parts.bundled?.has(repository, layout.path)) await this.#parts.bundled.deployMissing()
    if (level.kind === 'version') {
      const others = await this.#parts.proxies.builds(repository, layout, level)
      if (!others.ok) return others
      const { facts, opaque } = others.value
      const builds = await this.readBuilds(repository, artifactDirectory, level, facts)
      if (!builds.ok) return builds
      return this.#render(repository, layout, builds.value.metadata ?? opaque)
    }
    const allowed = await this.#mergeMemberMetadata(repository, layout, level)
    return allowed.ok ? this.#render(repository, layout, allowed.value) : allowed
  }

  /** Returns the versions in the metadata that `read` serves for an artifact. */
  async listedVersions(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly string[], Refusal>> {
    if (layout.level.kind === 'version') return ok([])
    const metadata = await this.#mergeMemberMetadata(repository, layout, layout.level)
    return metadata.ok ? ok(metadata.value?.versions ?? []) : metadata
  }

  /**
   * Returns the versions in an artifact's metadata that have stored files, in ascending order,
   * without querying an upstream. Search results and badges take the newest version from this list.
   */
  async versions(
    repository: Repository,
    artifact: { readonly groupId: string; readonly artifactId: string },
    which: WantedVersions,
  ): Promise<Result<readonly string[], Refusal>> {
    const directory = `${artifact.groupId.replaceAll('.', '/')}/${artifact.artifactId}`
    const layout = parseLayout(`${directory}/${METADATA_FILE}`)
    if (this.#parts.bundled?.has(repository, layout.path)) await this.#parts.bundled.deployMissing()
    const listed: Metadata[] = []
    const incomplete: Metadata[] = []
    for (const member of hostedOf(repository)) {
      const versions = await this.#parts.facts.versions(member.name, directory)
      if (!versions.ok) return versions
      const derive = () => artifactMetadata(artifact, versions.value.values())
      const metadata = this.#artifacts.of([versions.value], derive)
      if (metadata !== undefined) {
        listed.push(metadata)
      } else if (which === 'stored' || which === 'any') {
        const derive = () => storedVersionsOf(versions.value)
        incomplete.push(this.#incomplete.of([versions.value], derive))
      }
    }
    const includesProxies = listed.length > 0 || which === 'complete' || which === 'any'
    if (layout.kind === 'metadata' && includesProxies) {
      const copies = await this.#parts.proxies.metadataOfCopies(repository, layout)
      if (!copies.ok) return copies
      listed.push(...copies.value.filter(({ versions }) => versions.length > 0))
    }
    const merged = this.#merge(listed.length > 0 ? listed : incomplete)
    const allowed = await this.#withoutBlocked(repository, directory, merged)
    if (!allowed.ok) return allowed
    const all = allowed.value?.versions
    return ok(all ? this.#versions.of([all], () => all.filter(fitsXml)) : [])
  }

  /** Returns the same object while the members' metadata is unchanged, so it is rendered once. */
  #merge(members: readonly Metadata[]): Metadata | undefined {
    return this.#merged.of(members, () => mergeMetadata(members))
  }

  async #withoutBlocked(
    repository: Repository,
    artifactDirectory: string,
    metadata: Metadata | undefined,
  ): Promise<Result<Metadata | undefined, Refusal>> {
    const { policy, facts } = this.#parts
    if (metadata === undefined) return ok(undefined)
    return policy.listedVersions(artifactDirectory, metadata, async () => {
      const all: ArtifactFacts[] = []
      for (const { name } of membersOf(repository)) {
        // Only releases are blocked by file checksum, so members with only SNAPSHOTs are skipped.
        const versions = await facts.versions(name, artifactDirectory)
        if (!versions.ok) return versions
        if ([...versions.value.keys()].every(isSnapshot)) continue
        const artifactFacts = await facts.of(name, artifactDirectory)
        if (!artifactFacts.ok) return artifactFacts
        all.push(artifactFacts.value)
      }
      return ok(all)
    })
  }

  #render(
    repository: Repository,
    layout: MetadataPath,
    metadata: Metadata | undefined,
  ): Result<Generated, Refusal> {
    if (metadata === undefined) return notFound(repository, layout)
    let generated = this.#rendered.get(metadata)
    if (generated === undefined) {
      const fitting = withoutNonXmlEntries(metadata)
      if (fitting === undefined) return notFound(repository, layout)
      generated = { bytes: renderMetadata(fitting) }
      this.#rendered.set(metadata, generated)
    }
    return ok(generated)
  }

  /**
   * Returns the builds of a `-SNAPSHOT` version in all hosted members and in `upstreamBuilds`. Old
   * builds may be omitted, except for the build that `version` names. The result is a new object
   * whenever the builds have changed.
   */
  async readBuilds(
    repository: Repository,
    artifactDirectory: string,
    version: SnapshotDirectory & Partial<Pick<Coordinates, 'version'>>,
    upstreamBuilds: readonly ArtifactFacts[],
  ): Promise<Result<SnapshotBuilds, Refusal>> {
    const { facts, policy } = this.#parts
    const { baseVersion, version: build } = version
    const holders: { readonly key: ArtifactKey; readonly recent: ArtifactFacts }[] = []
    for (const { name } of hostedOf(repository)) {
      const key = { repository: name, artifactDirectory }
      const recent = await facts.including(key, baseVersion, build)
      if (!recent.ok) return recent
      if (recent.value.files.length > 0) holders.push({ key, recent: recent.value })
    }
    const hasSeveralSources = upstreamBuilds.length + holders.length > 1
    const buildsPerSource = [...upstreamBuilds]
    for (const { key, recent } of holders) {
      // An old build may have to replace a blocked build, or complete another source's build.
      const needsAllBuilds = hasSeveralSources || policy.hasBlockedBuild(artifactDirectory, recent)
      const builds = needsAllBuilds
        ? await facts.ofVersion(key.repository, artifactDirectory, baseVersion)
        : ok(recent)
      if (!builds.ok) return builds
      const withKinds = await facts.withStatedKinds(key, builds.value)
      if (!withKinds.ok) return withKinds
      buildsPerSource.push(withKinds.value)
    }
    const sources = buildsPerSource.map((each) => policy.listedBuilds(artifactDirectory, each))
    const derive = () => {
      const files = sources.flatMap((each) => each.files)
      const marks = sources.flatMap((each) => each.marks)
      return new SnapshotBuilds({ files, marks }, version)
    }
    return ok(this.#builds.of(sources, derive))
  }

  async #mergeMemberMetadata(
    repository: Repository,
    layout: MetadataPath,
    { artifact }: Extract<MetadataPath['level'], { kind: 'group-or-artifact' }>,
  ): Promise<Result<Metadata | undefined, Refusal>> {
    const { artifactDirectory, directory } = layout
    const hosted: (Metadata | undefined)[] = []
    for (const member of hostedOf(repository)) {
      const versions = await this.#parts.facts.versions(member.name, artifactDirectory)
      if (!versions.ok) return versions
      if (artifact !== undefined && versions.value.size > 0) {
        const derive = () => artifactMetadata(artifact, versions.value.values())
        hosted.push(this.#artifacts.of([versions.value], derive))
      }
      if (repository.type === 'group' && repository.hidesPlugins) continue
      const plugins = await this.#parts.tree.plugins(member.name, directory)
      if (!plugins.ok) return plugins
      hosted.push(groupMetadata(plugins.value))
    }
    const own = hosted.filter((each) => each !== undefined)
    const others = await this.#parts.proxies.metadata(repository, layout)
    // If an upstream fails, the hosted metadata is served alone, provided that it has plugin
    // prefixes or that the error allows skipping the upstream.
    const hasPlugins = own.some(({ plugins }) => plugins.length > 0)
    if (!others.ok && !hasPlugins) {
      const maySkipUpstreams = others.error.maySkip && own.length > 0
      if (!maySkipUpstreams) return others
    }
    const upstream = others.ok ? others.value : []
    const found = [...own, ...withoutPrefixesOf(own, upstream)]
    const merged = found.length === 1 ? found[0] : this.#merge(found)
    return this.#withoutBlocked(repository, artifactDirectory, merged)
  }
}

function storedVersionsOf(summaries: VersionList): Metadata {
  const stored = [...summaries.values()].filter(({ isStored }) => isStored)
  return metadataOfVersions(stored.map(({ version }) => version))
}

/**
 * Removes the upstream plugins whose prefix is also used by a hosted plugin, so that Maven resolves
 * the prefix to the hosted plugin.
 */
function withoutPrefixesOf(
  own: readonly Metadata[],
  others: readonly Metadata[],
): readonly Metadata[] {
  const ownPrefixes = new Set(own.flatMap(({ plugins }) => plugins.map(({ prefix }) => prefix)))
  if (ownPrefixes.size === 0) return others
  return others.map((each) => ({
    ...each,
    plugins: each.plugins.filter(({ prefix }) => !ownPrefixes.has(prefix)),
  }))
}

export function notFound(repository: Repository, layout: LayoutPath): Result<never, Refusal> {
  return err(refusal('not-found', `'${repository.name}' has no ${layout.path}.`))
}
