import type { MonotonicClock } from '../../base/clock.ts'
import type { ControlConflict, ControlStore, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'

/** Follows a part of the control state until it is closed. */
export class ControlFollower {
  readonly #options: FollowerOptions
  #changes: AsyncIterator<unknown> | undefined
  #isClosed = false

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  /**
   * Calls `refresh` at once, and again after each change of a key that begins with `prefix`;
   * resolves after the first time.
   */
  async follow(prefix: string, refresh: () => Promise<unknown>): Promise<void> {
    this.#watch(prefix)
    await refresh()
    void this.#followChanges(prefix, refresh)
  }

  /**
   * Repeats a question until the control state answers, also after an unknown outcome. Undefined
   * once this is closed.
   */
  async answer<T>(
    ask: (control: ControlStore) => Promise<Result<T, ControlConflict | Silence>>,
  ): Promise<Result<T, ControlConflict> | undefined> {
    const { control, worthAsking, clock = systemClock } = this.#options
    while (!this.#isClosed) {
      await worthAsking()
      if (this.#isClosed) break
      const answer = await ask(control)
      if (this.#isClosed) break
      if (answer.ok) return answer
      if (answer.error.kind === 'conflict') return err(answer.error)
      await new Promise<void>((resolve) => clock.after(RETRY_MS, resolve))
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

  async #followChanges(prefix: string, refresh: () => Promise<unknown>): Promise<void> {
    while (!this.#isClosed) {
      try {
        const change = await this.#changes?.next()
        if (change === undefined || change.done === true) return
      } catch {
        // The watch fell behind the history, and starts again from now.
        this.#watch(prefix)
      }
      await refresh()
    }
  }
}

export type FollowerOptions = {
  readonly control: ControlStore
  /** Resolves when the control state may answer, perhaps immediately. */
  readonly worthAsking: () => Promise<void>
  readonly clock?: MonotonicClock | undefined
}

type Silence = Unavailable | OutcomeUnknown

/** After a missing answer: the cluster may be in the middle of a failover. */
const RETRY_MS = 100
