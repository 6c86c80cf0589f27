import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err, type Result } from '../../base/result.ts'
import { showCount } from '../../base/text.ts'

/** Releases references to one blob, or returns why that has to wait. May be repeated. */
export type Release<Refusal> = (
  digest: Digest,
  references: readonly BlobReference[],
) => Promise<Result<void, Refusal>>

/**
 * Releases references, and tries again later if the disk was full or there was no answer, since
 * nothing else knows of them. Those that are left when the node stops cost space for good.
 */
export class Releases<Refusal> {
  readonly #release: Release<Refusal>
  readonly #pauseMs: number
  /** One for each deleted file; some hundred bytes each. */
  readonly #left = new Map<BlobReference, Digest>()
  readonly #joining = new Map<Digest, Joining<Refusal>>()
  readonly #job: Job

  constructor(release: Release<Refusal>, jobs: Jobs, pauseMs = PAUSE_MS) {
    this.#release = release
    this.#pauseMs = pauseMs
    this.#job = jobs.start({
      name: 'release-retry',
      run: (signal) => this.#retry(signal),
      backOff: { firstMs: pauseMs, maxMs: pauseMs },
    })
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /**
   * Resolves with the outcome of the first attempt. Files that are deleted together may have the
   * same bytes, which takes one write.
   */
  release(digest: Digest, reference: BlobReference): Promise<Result<void, Refusal>> {
    const joining = this.#joining.get(digest)
    if (joining !== undefined) {
      joining.references.push(reference)
      return joining.released
    }
    const references = [reference]
    const released = this.#releaseJoined(digest, references)
    this.#joining.set(digest, { references, released })
    return released
  }

  /** Further references can join until all received input was processed. */
  async #releaseJoined(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, Refusal>> {
    await new Promise((done) => setImmediate(done))
    this.#joining.delete(digest)
    const released = await this.#release(digest, references)
    if (!released.ok) {
      for (const reference of references) this.#left.set(reference, digest)
      this.#job.wake(this.#pauseMs)
    }
    return released
  }

  async #retry(signal: AbortSignal): Promise<JobResult> {
    for (const [reference, digest] of this.#left) {
      signal.throwIfAborted()
      const released = await this.#release(digest, [reference])
      if (released.ok) this.#left.delete(reference)
    }
    if (this.#left.size === 0) return undefined
    return err({
      reason: `could not free the space of ${showCount(this.#left.size, 'deleted file')}`,
    })
  }
}

type Joining<Refusal> = {
  readonly references: BlobReference[]
  readonly released: Promise<Result<void, Refusal>>
}

const PAUSE_MS = 5_000
