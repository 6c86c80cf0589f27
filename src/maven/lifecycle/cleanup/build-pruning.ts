import type { DistributedMap } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { SEARCH_SPACE } from '../../../base/stored-names.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Repositories } from '../../repositories/repository.ts'
import { dependencyTerm, scanPostings } from '../../search/index-store.ts'
import type { SearchIndex } from '../../search/search-index.ts'
import { firstOf } from '../../store/walk.ts'
import type { PruneQueue, QueuedSnapshot } from '../../write/deploy/prune-queue.ts'
import { serverActor } from '../../write/entry-points.ts'
import { newRemovalCause, type RemovalCause } from '../../write/removal.ts'
import { JarsInUse, type JarsInUseParts } from './jars-in-use.ts'
import { SurplusBuilds, type SurplusBuildsParts } from './surplus-builds.ts'

type BuildPruningParts = SurplusBuildsParts &
  JarsInUseParts & {
    readonly repositories: Repositories
    readonly map: DistributedMap
    readonly pruneQueue: PruneQueue
    readonly index: Pick<SearchIndex, 'isComplete'>
  }

/** Reports whether the index has a hosted version that depends on this timestamped `g:a:v`. */
export async function hasIndexedUser(
  map: DistributedMap,
  build: string,
): Promise<Result<boolean, Refusal>> {
  const [groupId = '', artifactId = '', version] = build.split(':')
  const prefix = `${dependencyTerm(groupId, artifactId, version)}:`
  const found = await firstOf(scanPostings(map.space(SEARCH_SPACE), prefix))
  return found.ok ? ok(found.value !== undefined) : found
}

/**
 * Removes the surplus builds of newly deployed SNAPSHOT versions. It has the exemptions
 * of a cleanup, but takes the dependents of a build from the search index instead of from all POMs.
 */
export class BuildPruning {
  readonly #parts: BuildPruningParts
  readonly #inUse: JarsInUse
  /** The builds to check for each version, while they wait for the index. */
  readonly #candidates = new Map<QueuedSnapshot, readonly string[]>()

  constructor(parts: BuildPruningParts) {
    this.#parts = parts
    this.#inUse = new JarsInUse(parts)
  }

  /**
   * Prunes the queued versions, and reports whether it must run again. A version that fails is
   * pruned after its next deploy.
   */
  async run(signal: AbortSignal): Promise<Result<'done' | 'unfinished', Refusal>> {
    const { pruneQueue, index } = this.#parts
    let failure: Refusal | undefined
    // Choose the builds first, so that the index has every user from before they became surplus.
    const queued = this.#candidates.size === 0 ? pruneQueue.takeAll() : []
    for (const snapshot of queued) {
      if (signal.aborted) return ok('unfinished')
      const builds: string[] = []
      const previewed = await this.#trim(snapshot, undefined, (build) => void builds.push(build))
      if (!previewed.ok) failure = previewed.error
      else if (builds.length > 0) this.#candidates.set(snapshot, builds)
    }
    if (this.#candidates.size > 0 && (await index.isComplete())) {
      for (const [snapshot, builds] of this.#candidates) {
        this.#candidates.delete(snapshot)
        const pruned = await this.#prune(snapshot, builds, signal)
        if (!pruned.ok) failure = pruned.error
      }
    }
    if (failure !== undefined) return err(failure)
    return ok(this.#candidates.size === 0 && pruneQueue.isEmpty ? 'done' : 'unfinished')
  }

  async #prune(
    snapshot: QueuedSnapshot,
    builds: readonly string[],
    signal: AbortSignal,
  ): Promise<Result<void, Refusal>> {
    const { store, map, pace } = this.#parts
    const unused = new Set<string>()
    for (const build of builds) {
      if (signal.aborted) return ok(undefined)
      const isUsed = await hasIndexedUser(map, build)
      if (!isUsed.ok) return isUsed
      if (!isUsed.value) unused.add(build)
      await pace.pause()
    }
    const cause = newRemovalCause(store, serverActor('buildLimit'))
    return this.#trim(snapshot, cause, (build) => (unused.has(build) ? undefined : 'may be used'))
  }

  async #trim(
    { repository: name, artifactDirectory, version }: QueuedSnapshot,
    cause: RemovalCause | undefined,
    reasonToKeep: (build: string) => string | undefined,
  ): Promise<Result<void, Refusal>> {
    const repository = this.#parts.repositories.hosted().find((each) => each.name === name)
    if (repository?.snapshotBuildsMax === undefined) return ok(undefined)
    const surplus = new SurplusBuilds(this.#parts, {
      repository,
      buildsMax: repository.snapshotBuildsMax,
      cause,
      isInUse: (artifact) => this.#inUse.has(artifact),
      reasonToKeep,
      onNeeded: () => {},
    })
    return surplus.trim(artifactDirectory, version)
  }
}
