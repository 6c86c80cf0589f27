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
 * Deploys the Java library that came with the node to `releases`, when somebody first asks for it.
 * From then on it is an artifact like any other, so builds keep their version after an upgrade.
 * If the node's own version is deleted, the next request deploys it again.
 */
export class BundledLibrary {
  readonly #parts: BundledLibraryParts
  readonly #supplies = new SingleFlight<Result<void, Refusal>>()

  constructor(parts: BundledLibraryParts) {
    this.#parts = parts
  }

  /**
   * Whether a request is for the list of its versions or one of its files, where they are stored.
   */
  has(repository: Repository, path: string): boolean {
    if (!path.startsWith(directory)) return false
    if (!hostedOf(repository).some(({ name }) => name === REPOSITORY)) return false
    const { version } = this.#parts.library
    const files = Object.values(libraryFileNames(version)).map((name) => `${version}/${name}`)
    return [METADATA_FILE, ...files].some((file) => path === `${directory}/${file}`)
  }

  /** Stores the files that are missing. `not-found` when the node has none itself. */
  supply(): Promise<Result<void, Refusal>> {
    return this.#supplies.of('', () => this.#supply())
  }

  async #supply(): Promise<Result<void, Refusal>> {
    const { library, repositories, store } = this.#parts
    const { version } = library
    const repository = repositories.findHosted(REPOSITORY)
    if (!repository.ok) return repository
    let isChanged = false
    for (const name of Object.values(libraryFileNames(version))) {
      const path = `${directory}/${version}/${name}`
      const known = await store.file({ partitionKey: partitionKeyOf(REPOSITORY, directory), path })
      if (!known.ok) return known
      if (known.value !== undefined) continue
      const bytes = await library.read(name)
      if (bytes === undefined) return err(refusal('not-found', BUILT_WITHOUT_JDK))
      const stored = await this.#deploy(repository.value, path, bytes)
      if (!stored.ok) return stored
      if (!isChanged) await this.#audit()
      isChanged = true
    }
    if (!isChanged) return ok(undefined)
    // As from Maven, this marks the version as complete.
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
    const stored = upload.ok ? await upload.value.receive(streamOf([bytes])) : upload
    return stored.ok ? ok(undefined) : stored
  }
}
