import type { HostedRepository } from '../../repositories/repository.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'

export type QueuedSnapshot = ArtifactKey & { readonly version: string }

/** Queue limit, about 3 MB. A version that does not fit is pruned after its next deploy. */
const VERSIONS_MAX = 10_000

/** The SNAPSHOT versions that got a build on this node, and may exceed `snapshot_builds_max`. */
export class PruneQueue {
  onDeployed: (() => void) | undefined
  readonly #versions = new Map<string, QueuedSnapshot>()

  get isEmpty(): boolean {
    return this.#versions.size === 0
  }

  recordDeploy(
    { name: repository, snapshotBuildsMax }: HostedRepository,
    artifactDirectory: string,
    version: string,
  ): void {
    if (snapshotBuildsMax === undefined || this.#versions.size >= VERSIONS_MAX) return
    const snapshot = { repository, artifactDirectory, version }
    this.#versions.set(`${repository}/${artifactDirectory}/${version}`, snapshot)
    this.onDeployed?.()
  }

  takeAll(): QueuedSnapshot[] {
    const all = [...this.#versions.values()]
    this.#versions.clear()
    return all
  }
}
