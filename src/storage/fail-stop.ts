import { AetherError, isDamage } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'

/**
 * Tracks whether the data directory can still be trusted. After a failed write or sync it is
 * unknown what is durable: the kernel may drop the pages and report success the next time. So the
 * first failure is final for the whole directory. The node stops, and on restart recovers from what
 * is actually on disk.
 */
export class FailStop {
  readonly #failure = Promise.withResolvers<AetherError>()
  #error: AetherError | undefined

  /** Resolves at the first failure, and stays pending on a healthy disk. */
  get failed(): Promise<AetherError> {
    return this.#failure.promise
  }

  /** Throws the recorded failure, if any. Call it before every write. */
  check(): void {
    if (this.#error !== undefined) throw this.#error
  }

  /**
   * Records a disk failure, and returns the error to reject with. Later calls return the first
   * failure's error.
   */
  fail(cause: unknown): AetherError {
    // Keep a damage error as it is: the advice to restart does not apply to it.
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
