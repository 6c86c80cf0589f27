import type { ControlChange, Revision } from '../../base/port.ts'
import type { ControlState } from './state.ts'

/**
 * One consumer of the changes. It keeps a position in the state's history rather than a queue, so a
 * slow consumer costs nothing; one that falls behind the history gets a `WatchTooLateError` and has
 * to begin again.
 */
export class Watch implements AsyncIterableIterator<ControlChange, undefined> {
  readonly #state: ControlState
  readonly #prefix: string
  readonly #decrypt: WatchOptions['decrypt']
  readonly #onEnd: (watch: Watch) => void
  #place: Revision
  /** The changes of the revision `#place` that have not been given out yet. */
  #pending: ControlChange[] = []
  #wake: (() => void) | undefined
  #lastTurn: Promise<unknown> = Promise.resolve()
  #isEnded = false

  /**
   * Changes after `from` of keys that begin with `prefix`. `onEnd` hears once that the consumer has
   * left.
   */
  constructor(state: ControlState, { prefix, from, decrypt, onEnd }: WatchOptions) {
    this.#state = state
    this.#prefix = prefix
    this.#place = from
    this.#decrypt = decrypt
    this.#onEnd = onEnd
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  /** Calls that overlap are answered in their order. */
  next(): Promise<IteratorResult<ControlChange, undefined>> {
    const turn = this.#lastTurn.then(() => this.#take())
    this.#lastTurn = turn.catch(() => this.end())
    return turn
  }

  async return(): Promise<IteratorResult<ControlChange, undefined>> {
    this.end()
    return { done: true, value: undefined }
  }

  /** The state may have changed. */
  wake(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  /** Ends the watch; a waiting call is answered. */
  end(): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#pending = []
    this.wake()
    this.#onEnd(this)
  }

  async #take(): Promise<IteratorResult<ControlChange, undefined>> {
    for (;;) {
      if (this.#isEnded) return { done: true, value: undefined }
      const change = this.#pending.shift() ?? this.#advance()
      if (change !== undefined) return { done: false, value: this.#decrypt(change) }
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }

  #advance(): ControlChange | undefined {
    const transitions = this.#state.after(this.#place)
    if (transitions === undefined) throw new WatchTooLateError(this.#place)
    for (const { revision, changes } of transitions) {
      this.#place = revision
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

/** The changes asked for are not kept any more. */
class WatchTooLateError extends Error {
  override readonly name = 'WatchTooLateError'

  constructor(place: Revision) {
    super(
      `some changes after revision ${place} are no longer kept: list the keys again, then start a new watch`,
    )
  }
}
