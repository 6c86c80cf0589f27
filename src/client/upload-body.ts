import type { ClientRequest } from 'node:http'
import { Readable } from 'node:stream'

/** A request body that is reopened for each attempt. `file` identifies it in error messages. */
export type Upload = {
  readonly file: string
  readonly sizeBytes: number
  open(): AsyncIterable<Uint8Array>
  onProgress(sentBytes: number): void
  readonly headers?: Readonly<Record<string, string>>
  /** Idle timeout override, for bodies that take the server a long time to process. */
  readonly idleMs?: number
}

/** Time to wait for `100 Continue` before sending the body anyway, as curl does. */
const EXPECT_TIMEOUT_MS = 1_000

/** The body of one upload attempt. Reading starts after `100 Continue` or `EXPECT_TIMEOUT_MS`. */
export class ExpectContinueBody {
  readonly stream: Readable
  /**
   * The error from reading the source, if any. It distinguishes file errors from connection errors.
   */
  readError: unknown
  readonly #canSend = Promise.withResolvers<void>()

  constructor(upload: Upload) {
    this.stream = Readable.from(this.#chunks(upload), { objectMode: false })
  }

  waitForContinue(attempt: ClientRequest): void {
    const timer = setTimeout(this.#canSend.resolve, EXPECT_TIMEOUT_MS)
    attempt.once('continue', this.#canSend.resolve)
    attempt.once('close', () => clearTimeout(timer))
  }

  async *#chunks(upload: Upload): AsyncGenerator<Uint8Array> {
    await this.#canSend.promise
    const source = upload.open()[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = await source.next().catch((error: unknown) => {
          this.readError = error
          throw error
        })
        if (next.done) return
        yield next.value
      }
    } finally {
      await source.return?.()
    }
  }
}
