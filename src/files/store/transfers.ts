import { Semaphore } from '../../base/semaphore.ts'
import { refuse, type S3Result } from '../refusal.ts'

/** Concurrent upload limit, equal to the number that the node accepts from one service. */
const UPLOADS_MAX = 64

/** Concurrent download limit. Each download holds two megabytes of memory. */
const DOWNLOADS_MAX = 128

/**
 * Limit on large XML bodies that are read concurrently. Each holds up to four megabytes, and twice
 * that while its buffer grows.
 */
const DOCUMENTS_MAX = 16

/** Queue limit for each kind of transfer. */
const WAITING_MAX = 1_024

const BUSY = refuse(
  'SlowDown',
  'Too many uploads or downloads are waiting on this node. Try again.',
)

/**
 * Limits the concurrent blob transfers and large XML bodies of a process. Excess requests are
 * queued, and rejected when the queue is full.
 */
export class Transfers {
  readonly #uploads = new Semaphore(UPLOADS_MAX, WAITING_MAX)
  readonly #downloads = new Semaphore(DOWNLOADS_MAX, WAITING_MAX)
  readonly #documents = new Semaphore(DOCUMENTS_MAX, WAITING_MAX)

  async upload<Value>(work: () => Promise<S3Result<Value>>): Promise<S3Result<Value>> {
    return (await this.#uploads.run(work)) ?? BUSY
  }

  async document<Value>(work: () => Promise<S3Result<Value>>): Promise<S3Result<Value>> {
    return (await this.#documents.run(work)) ?? BUSY
  }

  /**
   * Runs `work` in a download slot. `work` may wait for an upload slot, but an upload must never
   * wait for a download slot.
   */
  async download<Value>(work: () => Promise<S3Result<Value>>): Promise<S3Result<Value>> {
    return (await this.#downloads.run(work)) ?? BUSY
  }
}
