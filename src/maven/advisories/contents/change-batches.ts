import type { UpdateRequest } from '../../search/artifact-update.ts'

export type ChangeBatchParts = {
  /** Handles a batch. Must not reject. */
  readonly handle: (changes: readonly UpdateRequest[]) => Promise<void>
  readonly sleep: (ms: number) => Promise<void>
}

/** Time for which a batch waits for its next change. The search index reports a backlog faster. */
const GATHER_MS = 1_000

/** Limit on those waits, so that a steady trickle of changes is handled too. */
const WAITS_MAX = 5

/** Changes in a batch. A lookup reads every bucket twice, which is then half a read per change. */
const BATCH_CHANGES_MAX = 64

/**
 * Collects the changes that the search index reports one by one. Unlike with a `Batcher`, a caller
 * does not wait for its batch, so a batch can be larger than the number of concurrent updates.
 */
export class ChangeBatches {
  readonly #parts: ChangeBatchParts
  readonly #running = new Set<Promise<void>>()
  #waiting: UpdateRequest[] = []

  constructor(parts: ChangeBatchParts) {
    this.#parts = parts
  }

  get isEmpty(): boolean {
    return this.#waiting.length + this.#running.size === 0
  }

  /** Adds a change. The call that fills a batch waits for it, which limits the backlog. */
  async add(change: UpdateRequest): Promise<void> {
    const batch = this.#waiting
    batch.push(change)
    if (batch.length >= BATCH_CHANGES_MAX) await this.flush()
    else if (batch.length === 1) void this.#flushLater(batch)
  }

  /** Handles the waiting changes now, and resolves when all changes so far have been handled. */
  async flush(): Promise<void> {
    if (this.#waiting.length > 0) {
      const handled = this.#parts.handle(this.#waiting).finally(() => this.#running.delete(handled))
      this.#waiting = []
      this.#running.add(handled)
    }
    await Promise.all(this.#running)
  }

  async #flushLater(batch: readonly UpdateRequest[]): Promise<void> {
    for (let waits = 0, length = 0; waits < WAITS_MAX && batch.length > length; waits++) {
      length = batch.length
      await this.#parts.sleep(GATHER_MS)
    }
    if (this.#waiting === batch) await this.flush()
  }
}
