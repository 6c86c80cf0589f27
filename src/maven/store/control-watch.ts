import type { ControlChange, ControlStore } from '../../base/port.ts'

export type ControlWatchParts = {
  readonly control: ControlStore
  readonly prefix: string
  /** Reads all keys with the prefix. Called again until it succeeds. */
  readonly reload: () => Promise<{ readonly ok: boolean }>
  /** Returns true when it has dealt with a change, so that nothing is reloaded. */
  readonly handle?: (change: ControlChange) => boolean
  readonly sleep: (ms: number) => Promise<void>
}

/** The pause after a failed read: the cluster may be in the middle of a failover. */
const RETRY_MS = 100

/** Keeps a local copy of some control keys current, so that no request waits for consensus. */
export class ControlWatch {
  readonly #parts: ControlWatchParts
  #changes: AsyncIterator<ControlChange> | undefined
  #isClosed = false

  constructor(parts: ControlWatchParts) {
    this.#parts = parts
  }

  /** Resolves after the first load. */
  async open(): Promise<void> {
    this.#watch()
    await this.#load()
    void this.#follow()
  }

  close(): void {
    this.#isClosed = true
    void this.#changes?.return?.()
  }

  /** Starts before each load, so that no change between the two is missed. */
  #watch(): void {
    this.#changes = this.#parts.control.watch(this.#parts.prefix)[Symbol.asyncIterator]()
  }

  async #follow(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const change = await this.#changes?.next()
        if (change === undefined || change.done === true) return
        if (this.#parts.handle?.(change.value)) continue
      } catch {
        // The watch fell behind the kept history: start a new one.
        this.#watch()
      }
      await this.#load()
    }
  }

  async #load(): Promise<void> {
    while (!this.#isClosed && !(await this.#parts.reload()).ok) await this.#parts.sleep(RETRY_MS)
  }
}
