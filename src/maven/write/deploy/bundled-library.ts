import { streamOf } from '../../../base/bytes.ts'
import {
  BUILT_WITHOUT_JDK,
  JAVA_LIBRARY,
  type JavaLibrary,
  LIBRARY_DEPLOY,
  libraryFileNames,
} from '../../../base/java-library.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { SingleFlight } from '../../../base/single-flight.ts'
import type { AuditRecorder } from '../../../slice/index.ts'
import { METADATA_FILE } from '../../model/layout.ts'
import { renderMetadata } from '../../model/metadata/metadata-xml.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import {
  type HostedRepository,
  hostedOf,
  type Repositories,
  type Repository,
} from '../../repositories/repository.ts'
import { partitionKeyOf } from '../../store/partition-key.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { serverActor } from '../entry-points.ts'
import type { Deployer } from './deployer.ts'

export type BundledLibraryParts = {
  readonly library: JavaLibrary
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly deployer: Deployer
  readonly audit: AuditRecorder
}

const { repository: REPOSITORY, publisher } = LIBRARY_DEPLOY
const { groupId, artifactId, directory } = JAVA_LIBRARY

/**
 * Deploys the node's bundled Java library to `releases` when it is first requested. It is then an
 * ordinary artifact, so builds keep their version after an upgrade. If the node's own version is
 * deleted, the next request deploys it again.
 */
export class BundledLibrary {
  readonly #parts: BundledLibraryParts
  readonly #inFlight = new SingleFlight<Result<void, Refusal>>()

  constructor(parts: BundledLibraryParts) {
    this.#parts = parts
  }

  /**
   * Reports whether `path` is the library's metadata or one of its files, and `repository` is or
   * includes `releases`.
   */
  has(repository: Repository, path: string): boolean {
    if (!path.startsWith(directory)) return false
    if (!hostedOf(repository).some(({ name }) => name === REPOSITORY)) return false
    const { version } = this.#parts.library
    const files = Object.values(libraryFileNames(version)).map((name) => `${version}/${name}`)
    return [METADATA_FILE, ...files].some((file) => path === `${directory}/${file}`)
  }

  /**
   * Deploys the missing library files. Fails with `not-found` if the node was built without them.
   */
  deployMissing(): Promise<Result<void, Refusal>> {
    return this.#inFlight.run('', () => this.#deployMissing())
  }

  async #deployMissing(): Promise<Result<void, Refusal>> {
    const { library, repositories, store } = this.#parts
    const { version } = library
    const repository = repositories.findHosted(REPOSITORY)
    if (!repository.ok) return repository
    let hasDeployed = false
    for (const name of Object.values(libraryFileNames(version))) {
      const path = `${directory}/${version}/${name}`
      const existing = await store.file({
        partitionKey: partitionKeyOf(REPOSITORY, directory),
        path,
      })
      if (!existing.ok) return existing
      if (existing.value !== undefined) continue
      const bytes = await library.read(name)
      if (bytes === undefined) return err(refusal('not-found', BUILT_WITHOUT_JDK))
      const stored = await this.#deploy(repository.value, path, bytes)
      if (!stored.ok) return stored
      // One audit entry covers all files.
      if (!hasDeployed) await this.#audit()
      hasDeployed = true
    }
    if (!hasDeployed) return ok(undefined)
    // Uploading metadata marks the version as complete, as it does in a Maven deploy.
    const lists = { versions: [version], snapshotVersions: [], plugins: [] }
    const metadata = renderMetadata({ groupId, artifactId, ...lists })
    return this.#deploy(repository.value, `${directory}/${METADATA_FILE}`, metadata)
  }

  #audit(): Promise<void> {
    return this.#parts.audit.record({
      by: publisher,
      action: 'deploy',
      subject: `${REPOSITORY}/${directory}/${this.#parts.library.version}`,
      detail: "Aether's aether-slice Java library was missing when a build requested it",
    })
  }

  async #deploy(
    repository: HostedRepository,
    path: string,
    bytes: Uint8Array,
  ): Promise<Result<void, Refusal>> {
    const request = {
      repository,
      path,
      sizeBytes: bytes.length,
      actor: serverActor('server', publisher),
    }
    const upload = await this.#parts.deployer.begin(request)
    if (!upload.ok) return upload
    const stored = await upload.value.receive(streamOf([bytes]))
    return stored.ok ? ok(undefined) : stored
  }
}
