import {
  BUILT_WITHOUT_JDK,
  JAVA_LIBRARY,
  type JavaLibrary,
  libraryFileNames,
} from '../../base/java-library.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { renderMetadata } from '../metadata/metadata-xml.ts'
import { METADATA_FILE } from '../model/layout.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import type { HostedRepository, Repositories } from '../repositories/repository.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Deployer } from './deployer.ts'

export type BundledLibraryParts = {
  readonly library: JavaLibrary
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly deployer: Deployer
}

const REPOSITORY = 'releases'
const { groupId, artifactId, directory } = JAVA_LIBRARY

/**
 * Deploys the Java library that came with the node to `releases`, when somebody first asks for it.
 * From then on it is an artifact like any other, so builds keep their version after an upgrade.
 */
export class BundledLibrary {
  readonly #parts: BundledLibraryParts
  readonly #supplies = new SingleFlight<Result<void, Refusal>>()

  constructor(parts: BundledLibraryParts) {
    this.#parts = parts
  }

  /** Whether a path is the list of its versions, or a file of this version. */
  has(path: string): boolean {
    if (!path.startsWith(directory)) return false
    const rest = path.slice(directory.length)
    return rest === `/${METADATA_FILE}` || rest.startsWith(`/${this.#parts.library.version}/`)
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
      const known = await store.file({ partitionKey: `${REPOSITORY}/${directory}`, path })
      if (!known.ok) return known
      if (known.value !== undefined) continue
      const bytes = await library.read(name)
      if (bytes === undefined) return err(refusal('not-found', BUILT_WITHOUT_JDK))
      const stored = await this.#deploy(repository.value, path, bytes)
      if (!stored.ok) return stored
      isChanged = true
    }
    if (!isChanged) return ok(undefined)
    // As from Maven, this marks the version as complete.
    const lists = { versions: [version], snapshotVersions: [], plugins: [] }
    const metadata = renderMetadata({ groupId, artifactId, ...lists })
    return this.#deploy(repository.value, `${directory}/${METADATA_FILE}`, metadata)
  }

  async #deploy(
    repository: HostedRepository,
    path: string,
    bytes: Uint8Array,
  ): Promise<Result<void, Refusal>> {
    const request = { repository, path, sizeBytes: bytes.length, publisher: 'aether' }
    const upload = await this.#parts.deployer.begin(request)
    const stored = upload.ok ? await upload.value.receive(once(bytes)) : upload
    return stored.ok ? ok(undefined) : stored
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes
}
