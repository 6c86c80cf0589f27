import type { Digest } from '../base/ids.ts'
import { err, ok, type Result } from '../base/result.ts'
import { type ClassPathQuery, createPrincipal, type ResolvedClassPath } from '../slice/index.ts'
import { artifactPath, type Coordinates, parseCoordinates } from './model/coordinates.ts'
import { type ArtifactPath, parseLayout } from './model/layout.ts'
import { type Refusal, refusal } from './model/refusal.ts'
import { withoutHiddenBlock } from './policy/access/hidden-blocks.ts'
import { findReadable, redact } from './policy/access/readable.ts'
import type { Use } from './policy/download-policy.ts'
import type { Reader } from './read/reader.ts'
import type { Repositories } from './repositories/repository.ts'
import { readPieces } from './store/content.ts'
import type { FoundFile } from './store/found-file.ts'
import type { ArtifactStore } from './store/store.ts'
import type { Tree } from './store/tree.ts'
import { streamVersions } from './store/walk.ts'
import type { Deployer } from './write/deploy/deployer.ts'
import type { Stored } from './write/deploy/upload.ts'
import type { Actor } from './write/entry-points.ts'

export type ServiceParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly deployer: Deployer
  readonly store: ArtifactStore
  readonly tree: Tree
}

/**
 * An artifact's content, which is streamed on demand. Each buffer is valid only until the next
 * buffer is requested.
 */
export type ResolvedArtifact = {
  readonly sizeBytes: number
  readonly sha256: Digest
  readonly bytes: AsyncIterable<Uint8Array>
}

/**
 * The repository's API for other slices, which backs the platform's artifact service. Coordinates
 * are strings in Maven's form (`g:a:v`, `g:a:extension:v`, `g:a:extension:classifier:v`).
 */
export class ArtifactService {
  readonly #parts: ServiceParts

  constructor(parts: ServiceParts) {
    this.#parts = parts
  }

  /**
   * Stores an artifact. It is durable and readable once the promise resolves with ok. Deploying the
   * same bytes again succeeds.
   */
  async deploy(
    repository: string,
    coordinates: string,
    content: AsyncIterable<Uint8Array>,
    actor: Actor<'deploy' | 'server'>,
  ): Promise<Result<Stored, Refusal>> {
    const path = parseArtifactPath(coordinates)
    if (!path.ok) return path
    const hosted = this.#parts.repositories.findHosted(repository)
    if (!hosted.ok) return hosted
    const { classifier, extension } = path.value.coordinates
    const upload = await this.#parts.deployer.begin({
      repository: hosted.value,
      path: path.value.path,
      kind: { classifier, extension },
      sizeBytes: undefined,
      actor,
    })
    return upload.ok ? upload.value.receive(content) : upload
  }

  /**
   * Opens an artifact for reading. Searches all hosted repositories if `repository` is undefined.
   */
  async resolve(
    repository: string | undefined,
    coordinates: string,
    caller = PLATFORM,
  ): Promise<Result<ResolvedArtifact, Refusal>> {
    const path = parseArtifactPath(coordinates)
    if (!path.ok) return path
    const { repositories, reader } = this.#parts
    const use = { principal: caller, isDownload: true }
    const file =
      repository === undefined
        ? await reader.file(repositories.allHosted(), path.value, use)
        : await this.#findFile(repository, path.value, use)
    if (!file.ok && file.error.kind === 'not-found' && repository === undefined) {
      const detail = `no repository has ${coordinates}; store it with: aether deploy <jar>`
      return err(refusal('not-found', detail))
    }
    if (!file.ok) return file
    const source = await this.#parts.reader.source(file.value)
    if (!source.ok) return source
    const { sizeBytes, sums } = file.value.stored.record
    const bytes = readPieces(this.#parts.store.blobs, source.value)
    return ok({ sizeBytes, sha256: sums.sha256, bytes })
  }

  /** Lists the classifiers of a version's jars in all hosted repositories, in ascending order. */
  async classifiers(coordinates: string): Promise<Result<readonly string[], Refusal>> {
    const path = parseArtifactPath(coordinates)
    if (!path.ok) return path
    const { repositories, store } = this.#parts
    const { artifactDirectory, baseVersion } = path.value
    const classifiers = new Set<string>()
    for (const { name } of repositories.hosted()) {
      for await (const version of streamVersions(store, name, artifactDirectory, baseVersion)) {
        if (!version.ok) return version
        for (const { sortKey } of version.value.files) {
          const layout = parseLayout(sortKey)
          if (layout.kind !== 'artifact') continue
          const { classifier, extension } = layout.coordinates
          if (classifier && extension === 'jar') classifiers.add(classifier)
        }
      }
    }
    return ok([...classifiers].sort())
  }

  /** Resolves a class path. The dependency resolver is loaded on first use. */
  async classPath(query: ClassPathQuery): Promise<Result<ResolvedClassPath, Refusal>> {
    const { classPathOf } = await import('./dependencies/repository-class-path.ts')
    return classPathOf(query, this.#parts)
  }

  /** Lists the versions of an artifact. See `MetadataReader.versions`. */
  async versions(
    repository: string,
    groupId: string,
    artifactId: string,
    caller = PLATFORM,
    which: 'listed' | 'stored' = 'listed',
  ): Promise<Result<readonly string[], Refusal>> {
    const artifact = { groupId, artifactId }
    const found = findReadable(this.#parts.repositories, caller, repository, artifact)
    return found.ok ? this.#parts.reader.versions(found.value, artifact, which) : found
  }

  /**
   * Lists the artifactIds of a groupId, including artifacts whose files were all deleted. The names
   * of nested groups are listed too, since they are subdirectories as well.
   */
  async artifacts(
    repository: string,
    groupId: string,
  ): Promise<Result<readonly string[], Refusal>> {
    const hosted = this.#parts.repositories.findHosted(repository)
    if (!hosted.ok) return hosted
    return this.#parts.tree.directories(repository, groupId.replaceAll('.', '/'))
  }

  async exists(
    repository: string,
    coordinates: string,
    caller = PLATFORM,
  ): Promise<Result<boolean, Refusal>> {
    const path = parseArtifactPath(coordinates)
    if (!path.ok) return path
    const file = await this.#findFile(repository, path.value, {
      principal: caller,
      isDownload: false,
    })
    if (file.ok) return ok(true)
    const isAbsent = file.error.kind === 'not-found' || file.error.isAwaited
    return isAbsent ? ok(false) : file
  }

  async #findFile(name: string, path: ArtifactPath, use: Use): Promise<Result<FoundFile, Refusal>> {
    const caller = use.principal
    const { repositories, reader } = this.#parts
    const found = findReadable(repositories, caller, name, path.coordinates)
    const file = found.ok ? await reader.file(found.value, path, use) : found
    if (file.ok) return file
    const target = { name, layout: path }
    const visibleError = await withoutHiddenBlock(this.#parts, caller, target, file.error)
    return err(redact(repositories, caller, target, visibleError))
  }
}

/** Principal for reads by the node itself. */
const PLATFORM = createPrincipal({
  name: 'aether',
  isAnonymous: false,
  permissions: [{ action: 'read' }],
})

/**
 * Parses coordinates into a path. The result keeps the given coordinates, because the path alone
 * could be split into classifier and extension differently.
 */
function parseArtifactPath(text: string): Result<ArtifactPath, Refusal> {
  const parsed = parseCoordinates(text)
  if (!parsed.ok) return err(refusal('invalid', parsed.error.detail))
  const coordinates: Coordinates = parsed.value
  const layout = parseLayout(artifactPath(coordinates))
  if (layout.kind === 'artifact') return ok({ ...layout, coordinates })
  return err(refusal('invalid', `'${text}' does not identify an artifact file.`))
}
