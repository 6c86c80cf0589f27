import { setTimeout as sleep } from 'node:timers/promises'
import { SingleFlight } from '../../../base/single-flight.ts'
import { type ObjectStore, StoreUnreachable } from '../../../storage/s3-client/index.ts'
import { describeFailure } from './store-errors.ts'

/** A key without an object. "No such key" shows that the store accepts the credentials. */
export const ABSENT_KEY = 'aether-probe'

/** Pause between trials, and the time after which an unfinished read causes a trial. */
export const TRIAL_PAUSE_MS = 3_000

/** Timeout of a trial. It exceeds the five seconds that an unresponsive name server costs. */
const TRIAL_TIMEOUT_MS = 9_000

/**
 * Tracks whether the store is unreachable, so that reads need not wait for their timeouts. A slow or
 * failed read only causes a trial request, since the cause may be that one object.
 */
export class StoreOutage {
  readonly #store: ObjectStore
  readonly #trials = new SingleFlight<void>()
  #nextTrialMs = 0
  #responseCount = 0
  #reason: string | undefined

  constructor(store: ObjectStore) {
    this.#store = store
  }

  /** Why the store is unreachable, or undefined if it is not known to be. */
  get reason(): string | undefined {
    return this.#reason
  }

  /** Returns the result of `read`, and starts a trial if it is slow or fails. */
  async observe<T>(read: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#startTrialIfDue(), TRIAL_PAUSE_MS).unref()
    try {
      const result = await read
      this.#recordResponse()
      return result
    } catch (cause) {
      this.#startTrialIfDue()
      throw cause
    } finally {
      clearTimeout(timer)
    }
  }

  /** Sends a trial request, which begins or ends an outage. Never rejects. */
  runTrial(): Promise<void> {
    return this.#trials.run('', async () => {
      const silence = `cannot read from ${this.#store.url}: no response within ${TRIAL_TIMEOUT_MS / 1_000} s`
      const timeout = sleep(TRIAL_TIMEOUT_MS, silence, { ref: false })
      const countBefore = this.#responseCount
      const reason = await Promise.race([this.#request(), timeout])
      // The store may have returned while this trial waited on a dead connection.
      if (this.#responseCount === countBefore) this.#reason = reason
      this.#nextTrialMs = performance.now() + TRIAL_PAUSE_MS
    })
  }

  /** Returns `reason`, and repeats the trial in the background if it is due. */
  check(): string | undefined {
    if (this.#reason !== undefined) this.#startTrialIfDue()
    return this.#reason
  }

  #startTrialIfDue(): void {
    if (performance.now() >= this.#nextTrialMs) void this.runTrial()
  }

  async #request(): Promise<string | undefined> {
    try {
      await this.#store.probe(ABSENT_KEY)
    } catch (cause) {
      if (cause instanceof StoreUnreachable) return describeFailure(cause)
    }
    // A response after the timeout also ends the outage: the store is only slow.
    this.#recordResponse()
    return undefined
  }

  #recordResponse(): void {
    this.#responseCount++
    this.#reason = undefined
  }
}
