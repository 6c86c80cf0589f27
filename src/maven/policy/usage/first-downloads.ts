import type { Job, JobResult, Jobs } from '../../../base/jobs.ts'
import { ok, type Result } from '../../../base/result.ts'
import { parseLayout } from '../../model/layout.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { FoundFile } from '../../store/found-file.ts'
import { isUsable, readRelease, sealFile } from '../../store/stored-release.ts'
import type { VersionSources } from '../../store/whole-versions.ts'

/** Queue limit, reached only in a store outage. A dropped file is queued at its next download. */
const PENDING_MAX = 10_000

/**
 * Seals a release file before its first download, whoever makes it. This makes the file immutable
 * even if its client sends no metadata, and with it the whole release if that is usable.
 */
export class FirstDownloads {
  readonly #parts: VersionSources
  readonly #job: Job
  /** Files that were served although their seal could not be written, as on a full disk. */
  readonly #pending = new Map<string, FoundFile>()

  constructor(parts: VersionSources, jobs: Jobs) {
    this.#parts = parts
    this.#job = jobs.start({
      name: 'first-downloads',
      run: (signal) => this.flush(signal),
      failure:
        'could not record the first download of a release; will retry. That record is what makes a release immutable',
    })
  }

  /** Returns false if the file has just been replaced, so that its old bytes must not be served. */
  async record(found: FoundFile): Promise<boolean> {
    const key = `${found.place.partitionKey} ${found.place.path}`
    if (this.#pending.has(key)) return true
    const sealed = await this.#seal(found)
    if (sealed.ok) return sealed.value !== 'replaced'
    if (this.#pending.size < PENDING_MAX) this.#pending.set(key, found)
    this.#job.wake()
    return true
  }

  async flush(signal?: AbortSignal): Promise<JobResult> {
    for (const [key, found] of this.#pending) {
      if (signal?.aborted) break
      const sealed = await this.#seal(found)
      if (!sealed.ok) return sealed
      this.#pending.delete(key)
    }
    return undefined
  }

  async #seal({
    repository,
    place,
    stored,
  }: FoundFile): Promise<Result<'open' | 'sealed' | 'replaced', Refusal>> {
    const release = await readRelease(this.#parts, repository, parseLayout(place.path))
    if (!release.ok) return release
    if (release.value === undefined) return ok('open')
    const scope = isUsable(release.value) ? 'release' : 'file'
    if (scope === 'file' && stored.record.isSealedAlone) return ok('sealed')
    return sealFile(this.#parts.store, place, stored.record.sums.sha256, scope)
  }
}
