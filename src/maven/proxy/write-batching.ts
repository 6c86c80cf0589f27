/** Fewer concurrent fetches have too few writes to share a sync. */
const FETCHES_MIN = 4

/** Collects the files of one round of parallel downloads. Their clients already have them. */
const GATHER_MS = 25

/** Aligns the writes of concurrent fetches, so that the store commits them with shared syncs. */
export class WriteBatching {
  readonly #sleep: (ms: number) => Promise<void>
  #gathering: Promise<void> | undefined

  constructor(sleep: (ms: number) => Promise<void>) {
    this.#sleep = sleep
  }

  /** Resolves when a file may be written while `fetchCount` fetches are in progress. */
  async nextBatch(fetchCount: number): Promise<void> {
    if (fetchCount < FETCHES_MIN) return
    this.#gathering ??= this.#sleep(GATHER_MS).then(() => {
      this.#gathering = undefined
    })
    await this.#gathering
  }
}
