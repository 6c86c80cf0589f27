import type { ControlChange, Revision } from '../../base/port.ts'
import type { ControlState } from './state.ts'

/**
 * An iterator over changes to the control state. It keeps a position in the state's history instead
 * of a queue, so a slow consumer costs nothing. A consumer that falls behind the retained history
 * gets a `WatchTooLateError`, and must start again.
 */
export class Watch implements AsyncIterableIterator<ControlChange, undefined> {
  /** The revision up to which the consumer has handled all changes, once it has called `next`. */
  handled: Revision | undefined
  onHandled: (() => void) | undefined
  readonly #state: ControlState
  readonly #prefix: string
  readonly #decrypt: WatchOptions['decrypt']
  readonly #onEnd: (watch: Watch) => void
  #revision: Revision
  /** The changes of revision `#revision` that have not been returned yet. */
  #pending: ControlChange[] = []
  #wake: (() => void) | undefined
  #lastCall: Promise<unknown> = Promise.resolve()
  #isEnded = false

  /**
   * Watches the keys that start with `prefix` for changes after the revision `from`. `onEnd` is
   * called once when the watch stops.
   */
  constructor(state: ControlState, { prefix, from, decrypt, onEnd }: WatchOptions) {
    this.#state = state
    this.#prefix = prefix
    this.#revision = from
    this.#decrypt = decrypt
    this.#onEnd = onEnd
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Returns the next change. Overlapping calls resolve in call order. */
  next(): Promise<IteratorResult<ControlChange, undefined>> {
    const call = this.#lastCall.then(() => this.#waitForChange())
    this.#lastCall = call.catch(() => this.end())
    return call
  }

  async return(): Promise<IteratorResult<ControlChange, undefined>> {
    this.end()
    return { done: true, value: undefined }
  }

  /** Wakes a waiting `next` call, because the state may have changed. */
  wake(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  /** Stops the watch. A waiting `next` call resolves as done. */
  end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#pending = []
    this.wake()
    this.#onEnd(this)
  }

  async #waitForChange(): Promise<IteratorResult<ControlChange, undefined>> {
    for (;;) {
      if (this.#isEnded) return { done: true, value: undefined }
      const change = this.#pending.shift() ?? this.#advance()
      this.handled = change === undefined ? this.#revision : change.revision - 1
      this.onHandled?.()
      if (change !== undefined) return { done: false, value: this.#decrypt(change) }
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  /**
   * Advances to the next revision that changes a watched key, and returns the first such change in
   * it. Returns undefined if there is no such revision yet.
   */
  #advance(): ControlChange | undefined {
    const transitions = this.#state.after(this.#revision)
    if (transitions === undefined) throw new WatchTooLateError(this.#revision)
    for (const { revision, changes } of transitions) {
      this.#revision = revision
      this.#pending = changes.filter(({ key }) => key.startsWith(this.#prefix))
      const first = this.#pending.shift()
      if (first !== undefined) return first
    }
    return undefined
  }
}

type WatchOptions = {
  readonly prefix: string
  readonly from: Revision
  readonly decrypt: (change: ControlChange) => ControlChange
  readonly onEnd: (watch: Watch) => void
}

/** Thrown when the requested changes have been discarded from the history. */
class WatchTooLateError extends Error {
  override readonly name = 'WatchTooLateError'

  constructor(revision: Revision) {
    super(
      `some changes after revision ${revision} are no longer kept: list the keys again, then start a new watch`,
    )
  }
}
