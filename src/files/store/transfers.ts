import { Semaphore } from '../../base/semaphore.ts'
import { type Outcome, refuse } from '../refusal.ts'

/** As many as the node takes from one service. */
const UPLOADS_MAX = 64

/** Each holds two megabytes of the process's memory. */
const DOWNLOADS_MAX = 128

/** Large XML bodies. Each holds up to four megabytes, and twice that while its buffer grows. */
const DOCUMENTS_MAX = 16

const WAITING_MAX = 1_024

const BUSY = refuse(
  'SlowDown',
  'Too many uploads or downloads are waiting on this node. Try again.',
)

/** Bounds a process's open blobs and large XML bodies. Further ones wait, and then are refused. */
export class Transfers {
  readonly #uploads = new Semaphore(UPLOADS_MAX, WAITING_MAX)
  readonly #downloads = new Semaphore(DOWNLOADS_MAX, WAITING_MAX)
  readonly #documents = new Semaphore(DOCUMENTS_MAX, WAITING_MAX)

  async upload<Value>(work: () => Promise<Outcome<Value>>): Promise<Outcome<Value>> {
    return (await this.#uploads.take(work)) ?? BUSY
  }

  async document<Value>(work: () => Promise<Outcome<Value>>): Promise<Outcome<Value>> {
    return (await this.#documents.take(work)) ?? BUSY
  }

  /** `work` may wait for an upload, but not the other way round. */
  async download<Value>(work: () => Promise<Outcome<Value>>): Promise<Outcome<Value>> {
    return (await this.#downloads.take(work)) ?? BUSY
  }
}
