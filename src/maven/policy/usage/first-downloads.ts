import type { Job, JobResult, Jobs } from '../../../base/jobs.ts'
import type { Principal } from '../../../slice/index.ts'
import type { FoundFile } from '../../store/found-file.ts'
import type { ArtifactStore } from '../../store/store.ts'

/** Queue limit, reached only in a store outage. A dropped file is queued at its next download. */
const PENDING_MAX = 10_000

/**
 * Records in the background that someone other than the publisher downloaded a file that could
 * still be replaced. This makes a release immutable even if its client sends no metadata.
 */
export class FirstDownloads {
  readonly #store: ArtifactStore
  readonly #job: Job
  readonly #pending = new Map<string, FoundFile>()

  constructor(store: ArtifactStore, jobs: Jobs) {
    this.#store = store
    this.#job = jobs.start({
      name: 'first-downloads',
      run: (signal) => this.flush(signal),
      failure:
        'could not record the first download of a release; will retry. That record is what makes a release immutable',
    })
  }

  note(found: FoundFile, { name }: Principal): void {
    const { publisher, isDownloaded } = found.stored.record
    if (isDownloaded || publisher === name || this.#pending.size >= PENDING_MAX) return
    this.#pending.set(`${found.place.partitionKey} ${found.place.path}`, found)
    this.#job.wake()
  }

  async flush(signal?: AbortSignal): Promise<JobResult> {
    for (const [key, { place, stored }] of this.#pending) {
      if (signal?.aborted) break
      const written = await this.#store.changeFile(place, (record) => {
        const needsUpdate = !record.isDownloaded && record.sums.sha256 === stored.record.sums.sha256
        return needsUpdate ? { ...record, isDownloaded: true } : undefined
      })
      if (!written.ok) return written
      this.#pending.delete(key)
    }
    return undefined
  }
}
