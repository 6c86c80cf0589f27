/**
 * Paces the initial syncs on one connection, which take turns. Heartbeats wait behind their data, so
 * a full send buffer on a slow link would cost the leader its lease. The window of unacknowledged
 * bytes therefore grows only while acknowledgements are prompt.
 */
export class SyncWindow {
  readonly #nowMs: () => number
  /** The syncs that have more to send, in the order of their turns. */
  readonly #waiting: Sync[] = []
  #windowBytes = BATCH_BYTES
  #unacknowledgedBytes = 0

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Calls `sync` whenever it is its turn, until it returns undefined. */
  add(sync: Sync): void {
    this.#waiting.push(sync)
    this.#fill()
  }

  #fill(): void {
    while (this.#unacknowledgedBytes < this.#windowBytes) {
      const sync = this.#waiting.shift()
      if (sync === undefined) return
      const batch = sync(BATCH_BYTES)
      if (batch === undefined) continue
      this.#waiting.push(sync)
      this.#unacknowledgedBytes += batch.sizeBytes
      const sentMs = this.#nowMs()
      void batch.acknowledged.then(() => this.#acknowledge(batch.sizeBytes, sentMs))
    }
  }

  #acknowledge(sizeBytes: number, sentMs: number): void {
    const isPrompt = this.#nowMs() - sentMs < PROMPT_MS
    const windowBytes = this.#windowBytes + (isPrompt ? sizeBytes : -sizeBytes / 2)
    this.#windowBytes = Math.min(Math.max(windowBytes, BATCH_BYTES), WINDOW_BYTES_MAX)
    this.#unacknowledgedBytes -= sizeBytes
    this.#fill()
  }
}

/** Sends a batch of about `sizeBytes`. Returns undefined when the sync has ended. */
type Sync = (
  sizeBytes: number,
) => { readonly sizeBytes: number; readonly acknowledged: Promise<unknown> } | undefined

/** Size of a batch, and of the smallest window. It crosses a link of 4 Mbit/s in 65 ms. */
const BATCH_BYTES = 32 * 1_024

/** Largest window. A fast link carries this much in a few milliseconds. */
const WINDOW_BYTES_MAX = 2 * 1_024 * 1_024

/** Round trip up to which the window grows. Twice this time is well within a lease. */
const PROMPT_MS = 200
