import type { ControlChange, ControlStore } from './port.ts'
import type { Result } from './result.ts'

export type FollowerOptions = {
  readonly control: ControlStore
  /** Resolves when the control state may answer, perhaps immediately. */
  readonly waitUntilAvailable?: () => Promise<void>
  readonly sleep: (ms: number) => Promise<void>
}

/** After a missing answer: the cluster may be in the middle of a failover. */
const RETRY_MS = 100

/** Keeps a local copy of some control keys current, so that no request waits for consensus. */
export class ControlFollower {
  readonly #options: FollowerOptions
  #changes: AsyncIterator<ControlChange> | undefined
  #isClosed = false

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /**
   * Calls `refresh` at once, and again after each change of a key that begins with `prefix`;
   * resolves after the first time. Without a `change`, any of the keys may have changed.
   */
  async follow(prefix: string, refresh: Refresh): Promise<void> {
    this.#watch(prefix)
    await refresh()
    void this.#followChanges(prefix, refresh)
  }

  /**
   * Repeats a request until it succeeds or meets a conflict, also after an unknown outcome.
   * Undefined once this is closed.
   */
  async answer<T, E extends { readonly kind: string }>(
    request: (control: ControlStore) => Promise<Result<T, E>>,
  ): Promise<Result<T, E> | undefined> {
    const { control, waitUntilAvailable, sleep } = this.#options
    while (!this.#isClosed) {
      await waitUntilAvailable?.()
      if (this.#isClosed) break
      const answer = await request(control)
      if (this.#isClosed) break
      if (answer.ok || answer.error.kind === 'conflict') return answer
      await sleep(RETRY_MS)
    }
    return undefined
  }

  close(): void {
    this.#isClosed = true
    void this.#changes?.return?.()
  }

  /** The watch starts before each read, so that no change is missed in between. */
  #watch(prefix: string): void {
    this.#changes = this.#options.control.watch(prefix)[Symbol.asyncIterator]()
  }

  async #followChanges(prefix: string, refresh: Refresh): Promise<void> {
    while (!this.#isClosed) {
      // A watch that has fallen behind the history rejects, and starts again from now.
      const change = await this.#changes?.next().catch(() => this.#watch(prefix))
      if (change?.done === true) return
      await refresh(change?.value)
    }
  }
}

type Refresh = (change?: ControlChange) => Promise<unknown>
