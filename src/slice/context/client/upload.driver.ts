import type { Blob, BlobExpectation, BlobStore, PartialBlob } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import type { Outgoing } from '../channel.tcp.ts'
import { PARTIAL_BYTES_MAX, PIECE_BYTES } from '../protocol.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** Initial buffer size. Most blobs are smaller, and do not need a buffer for a full piece. */
const INITIAL_BUFFER_BYTES = 64 * 1_024

/**
 * One blob upload. The `blob.put` request carries the first piece. The node pulls each further
 * piece when it has room, so the source is read no faster than the disks can write.
 */
export class Upload implements PartialBlob {
  sizeBytes = 0
  readonly #whole = Promise.withResolvers<Blob | undefined>()
  readonly whole = this.#whole.promise
  readonly #connection: NodeConnection
  readonly #id: number
  readonly #source: AsyncIterator<Uint8Array>
  /**
   * The piece buffer. It is reused, since the node pulls a piece only after it has received the
   * previous piece.
   */
  #piece = Buffer.allocUnsafe(INITIAL_BUFFER_BYTES)
  /** Bytes from the source that did not fit into the previous piece. */
  #rest: Uint8Array = new Uint8Array(0)
  #isSourceDone = false
  #isReading = false
  #isFinished = false
  #wasPulled = false

  constructor(connection: NodeConnection, id: number, bytes: AsyncIterable<Uint8Array>) {
    this.#connection = connection
    this.#id = id
    this.#source = bytes[Symbol.asyncIterator]()
  }

  async run(expected: BlobExpectation, nonce: string): ReturnType<BlobStore['put']> {
    try {
      const stored = await this.#put(expected, nonce)
      if (stored.ok) {
        const { digest, sha1, sizeBytes } = stored.value
        this.sizeBytes = sizeBytes
        this.#whole.resolve({ digest, sha1, sizeBytes })
      }
      return stored
    } finally {
      this.#isFinished = true
      this.#whole.resolve(undefined)
      const stopped = this.#isSourceDone ? undefined : this.#source.return?.().catch(() => {})
      // A generator that is waiting for input cannot return until the input arrives.
      if (!this.#isReading) await stopped
    }
  }

  /** Builds the reply to `blob.pull`. If the source throws, the node receives the error message. */
  async pull(storedBytes: number): Promise<Outgoing> {
    this.#wasPulled = true
    this.sizeBytes = storedBytes
    const piece = await this.#nextPiece()
    return { json: { isLast: this.#isSourceDone }, bytes: [piece] }
  }

  async read(position: number, into: Uint8Array): Promise<number> {
    if (this.#isFinished || !this.#wasPulled) return 0
    const sizeBytes = Math.min(into.length, PARTIAL_BYTES_MAX)
    const request = { upload: this.#id, position, sizeBytes }
    const { bytes } = await this.#connection.call('blob.partial', request)
    into.set(bytes)
    return bytes.length
  }

  async #put(expected: BlobExpectation, nonce: string): ReturnType<BlobStore['put']> {
    let first: Uint8Array
    try {
      first = await this.#nextPiece()
    } catch (cause) {
      return err({ kind: 'interrupted', reason: cause instanceof Error ? cause.message : 'cut' })
    }
    const { json } = await this.#connection.call(
      'blob.put',
      { upload: this.#id, nonce, expected, isLast: this.#isSourceDone },
      { bytes: [first], mayRepeat: () => !this.#wasPulled },
    )
    // The node cannot have stored the blob without its last piece.
    if (!json.ok && json.error.kind === 'outcome-unknown' && !this.#isSourceDone) {
      return err({ kind: 'unavailable', reason: json.error.reason })
    }
    return json
  }

  async #nextPiece(): Promise<Uint8Array> {
    let filled = 0
    while (filled < PIECE_BYTES && !this.#isFinished) {
      if (this.#rest.length === 0) {
        this.#isReading = true
        const step = await this.#source.next().finally(() => {
          this.#isReading = false
        })
        this.#isSourceDone = step.done === true
        if (step.done) break
        this.#rest = step.value
      }
      const part = this.#rest.subarray(0, PIECE_BYTES - filled)
      if (filled + part.length > this.#piece.length) {
        const small = this.#piece
        this.#piece = Buffer.allocUnsafe(PIECE_BYTES)
        small.copy(this.#piece, 0, 0, filled)
      }
      this.#piece.set(part, filled)
      this.#rest = this.#rest.subarray(part.length)
      filled += part.length
    }
    return this.#piece.subarray(0, filled)
  }
}
