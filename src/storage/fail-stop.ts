import { AetherError, isDamage } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'

/**
 * Knows whether the data directory can still be trusted. After a failed write or sync nobody knows
 * what is durable: the kernel may drop the pages and report success the next time. So the first
 * failure is final for the whole directory, and the node stops and recovers from what the disk
 * really holds.
 */
export class FailStop {
  readonly #failure = Promise.withResolvers<AetherError>()
  #error: AetherError | undefined

  /** Resolves at the first failure; stays pending on a healthy disk. */
  get failed(): Promise<AetherError> {
    return this.#failure.promise
  }

  /** Throws the failure if there was one: call it before every write. */
  check(): void {
    if (this.#error !== undefined) throw this.#error
  }

  /**
   * Records a disk failure and returns the error to reject with, always that of the first failure.
   */
  fail(cause: unknown): AetherError {
    // Starting again does not help against damage.
    if (isDamage(cause)) this.#error ??= cause
    this.#error ??= new AetherError(
      'disk-failed',
      `a write to the data directory failed: ${errorMessage(cause)}`,
      'check the disk and the kernel log, then restart the node; it recovers all data that was flushed to disk',
      cause,
    )
    this.#failure.resolve(this.#error)
    return this.#error
  }
}
