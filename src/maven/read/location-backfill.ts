import type { Job, Jobs } from '../../base/jobs.ts'
import type { Pace } from '../../base/pace.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { LocationIndex } from '../store/location-index.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { streamVersions, walkDirectories } from '../store/walk.ts'

type BackfillParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly locations: LocationIndex
  readonly repositories: Repositories
  readonly jobs: Jobs
  readonly pace: Pace
  readonly sleep: (ms: number) => Promise<void>
}

/**
 * Interval of the check for repositories that need a backfill. A lookup in such a repository
 * triggers the check early.
 */
const INTERVAL_MS = 60_000

/** Number of directories between two pauses, which leave most of the node's time to builds. */
const DIRECTORIES_PER_PAUSE = 40
const PAUSE_MS = 50

const STOPPED = err(refusal('unavailable', 'The repository is stopping.'))

/**
 * Adds releases to the `LocationIndex` that were stored by an older Aether version or by a restore.
 * It is safe to run on several nodes concurrently.
 */
export class LocationBackfill {
  readonly #parts: BackfillParts
  readonly #job: Job

  constructor(parts: BackfillParts) {
    this.#parts = parts
    this.#job = parts.jobs.add({
      name: 'location-backfill',
      intervalMs: INTERVAL_MS,
      run: (signal) => this.run(signal),
      failure:
        'could not build the index of file locations; ' +
        'until it is built, some downloads from group repositories need a majority of the nodes',
    })
  }

  /** Starts the job, which runs until the owner of `jobs` closes it. */
  open(): void {
    const { locations } = this.#parts
    locations.onIncomplete = () => {
      if (locations.generation !== undefined) this.#job.wake(0)
    }
    this.#job.start(0)
  }

  async run(signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { repositories, locations } = this.#parts
    for (const { name } of [...repositories.hosted(), ...repositories.proxies()]) {
      const walked = await locations.walkOnce(name, () => this.#walk(name, signal))
      if (!walked.ok) return walked
    }
    return ok(undefined)
  }

  async #walk(repository: string, signal: AbortSignal): Promise<Result<unknown, Refusal>> {
    const { tree, sleep, pace } = this.#parts
    let count = 0
    for await (const directory of walkDirectories(tree, repository, '')) {
      if (signal.aborted) return STOPPED
      if (!directory.ok) return directory
      const added = await this.#indexDirectory(repository, directory.value)
      if (!added.ok) return added
      count += 1
      if (count % DIRECTORIES_PER_PAUSE === 0) await sleep(PAUSE_MS)
      await pace.pause()
    }
    return ok(undefined)
  }

  async #indexDirectory(repository: string, directory: string): Promise<Result<unknown, Refusal>> {
    const { store, locations } = this.#parts
    const holders = await store.withoutBlocking(() => locations.peek(directory))
    if (holders?.includes(repository)) return ok(undefined)
    for await (const files of streamVersions(store, repository, directory)) {
      if (!files.ok) return files
      const { version } = files.value
      const isRelease = version !== undefined && !isSnapshot(version)
      if (isRelease) return locations.addUncached(repository, directory)
    }
    return ok(undefined)
  }
}
