import type { KeyedEntry } from './parsed-entries.ts'
import type { ControlChange, ControlStore } from './port.ts'
import type { Result } from './result.ts'

/** Inside a node, `applied` is the state that the watches come from. Reading it needs no quorum. */
export type FollowedControl = ControlStore & {
  readonly applied?: { list(prefix: string): readonly KeyedEntry[] }
}

export type FollowerOptions = {
  readonly control: FollowedControl
  /** Resolves, possibly immediately, when the control state is likely to be available. */
  readonly waitUntilAvailable?: (() => Promise<void>) | undefined
  readonly sleep: (ms: number) => Promise<void>
}

/** Delay after a failed request. The cluster may be in the middle of a failover. */
const RETRY_MS = 100

/**
 * Watches control keys, so that its owner can keep a local copy of them current, and can serve
 * requests without waiting for consensus.
 */
export class ControlFollower {
  readonly #options: FollowerOptions
  #changes: AsyncIterator<ControlChange> | undefined
  #isClosed = false

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /**
   * Calls `refresh` immediately, and again after each change to a key that begins with `prefix`.
   * Resolves after the first call. If `refresh` gets no `change`, any of the keys may have changed.
   */
  async follow(prefix: string, refresh: Refresh): Promise<void> {
    this.#watch(prefix)
    await refresh()
    void this.#followChanges(prefix, refresh)
  }

  /** Like `follow`, but passes all entries to `use`. One call covers all changes before it. */
  followAll(prefix: string, use: (entries: readonly KeyedEntry[]) => void): Promise<void> {
    return this.follow(prefix, (change) => {
      if (change !== undefined) this.#watch(prefix)
      return this.reload(prefix, change, use)
    })
  }

  /** Passes entries to `use` that include `change`, or without one all acknowledged writes. */
  async reload(
    prefix: string,
    change: ControlChange | undefined,
    use: (entries: readonly KeyedEntry[]) => void,
  ): Promise<void> {
    const { applied } = this.#options.control
    if (change !== undefined && applied !== undefined) return use(applied.list(prefix))
    await this.requestWithRetry(async (control) => {
      const listed = await control.list(prefix)
      if (listed.ok) use(listed.value)
      return listed
    })
  }

  /**
   * Retries a request until it succeeds or conflicts, even after an unknown outcome. Returns
   * undefined once the follower is closed.
   */
  async requestWithRetry<T, E extends { readonly kind: string }>(
    request: (control: ControlStore) => Promise<Result<T, E>>,
  ): Promise<Result<T, E> | undefined> {
    const { control, waitUntilAvailable, sleep } = this.#options
    while (!this.#isClosed) {
      await waitUntilAvailable?.()
      if (this.#isClosed) break
      const result = await request(control)
      if (this.#isClosed) break
      if (result.ok || result.error.kind === 'conflict') return result
      await sleep(RETRY_MS)
    }
    return undefined
  }

  close(): void {
    this.#isClosed = true
    void this.#changes?.return?.()
  }

  /** Starts a watch. Call it before reading the keys, so that no change is missed in between. */
  #watch(prefix: string): void {
    if (this.#isClosed) return
    const earlier = this.#changes
    this.#changes = this.#options.control.watch(prefix)[Symbol.asyncIterator]()
    void earlier?.return?.()
  }

  async #followChanges(prefix: string, refresh: Refresh): Promise<void> {
    while (!this.#isClosed) {
      let next: IteratorResult<ControlChange> | undefined
      try {
        next = await this.#changes?.next()
      } catch {
        // A watch that has fallen behind the history rejects. Restart it from the current revision.
        this.#watch(prefix)
      }
      if (next?.done === true) return
      await refresh(next?.value)
    }
  }
}

type Refresh = (change?: ControlChange) => Promise<unknown>
