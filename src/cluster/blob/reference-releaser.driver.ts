import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err, type Result } from '../../base/result.ts'
import { showCount } from '../../base/text.ts'

/** Releases references to one blob, or returns an error. Must be idempotent. */
export type Release<E> = (
  digest: Digest,
  references: readonly BlobReference[],
) => Promise<Result<void, E>>

/**
 * Releases blob references, and retries if the disk was full or the cluster was unavailable.
 * Pending releases are recorded nowhere else, so their space is lost permanently if the node stops.
 */
export class ReferenceReleaser<E> {
  readonly #release: Release<E>
  readonly #retryDelayMs: number
  /** Failed releases that await a retry. Each entry takes a few hundred bytes. */
  readonly #failed = new Map<BlobReference, Digest>()
  readonly #batches = new Map<Digest, Batch<E>>()
  readonly #job: Job

  constructor(release: Release<E>, jobs: Jobs, retryDelayMs = RETRY_DELAY_MS) {
    this.#release = release
    this.#retryDelayMs = retryDelayMs
    this.#job = jobs.start({
      name: 'release-retry',
      run: (signal) => this.#retry(signal),
      backOff: { firstMs: retryDelayMs, maxMs: retryDelayMs },
    })
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /**
   * Releases a reference, and returns the result of the first attempt. Concurrent releases of the
   * same blob are batched into one write.
   */
  release(digest: Digest, reference: BlobReference): Promise<Result<void, E>> {
    const batch = this.#batches.get(digest)
    if (batch !== undefined) {
      batch.references.push(reference)
      return batch.released
    }
    const references = [reference]
    const released = this.#releaseBatch(digest, references)
    this.#batches.set(digest, { references, released })
    return released
  }

  /**
   * Waits until pending I/O has been processed, so that more references can join the batch, and
   * then releases the batch.
   */
  async #releaseBatch(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, E>> {
    await new Promise((done) => setImmediate(done))
    this.#batches.delete(digest)
    const released = await this.#release(digest, references)
    if (!released.ok) {
      for (const reference of references) this.#failed.set(reference, digest)
      this.#job.wake(this.#retryDelayMs)
    }
    return released
  }

  async #retry(signal: AbortSignal): Promise<JobResult> {
    for (const [reference, digest] of this.#failed) {
      signal.throwIfAborted()
      const released = await this.#release(digest, [reference])
      if (released.ok) this.#failed.delete(reference)
    }
    if (this.#failed.size === 0) return undefined
    return err({
      reason: `could not free the space of ${showCount(this.#failed.size, 'deleted file')}`,
    })
  }
}

type Batch<E> = {
  readonly references: BlobReference[]
  readonly released: Promise<Result<void, E>>
}

const RETRY_DELAY_MS = 5_000
