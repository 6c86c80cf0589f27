import { ok } from '../../base/result.ts'
import type { Digests } from '../protocol/checksum.ts'
import type { S3Result } from '../refusal.ts'

/** A stream of bytes to store. It can be read only once. */
export type Source = {
  readonly sizeBytes: number
  /** Set if `sizeBytes` is only an upper bound. */
  readonly mayBeShorter?: true
  /**
   * Streams at most `sizeBytes`. On a failure the stream ends early, and `verify` returns the
   * error.
   */
  pieces(): AsyncIterable<Uint8Array>
  /**
   * Returns the digests if the bytes were complete and intact. Call it after the last piece, any
   * number of times.
   */
  verify(): S3Result<Digests>
}

/** Reads a source into memory. Use it only for sources that are known to be small. */
export async function readWhole(
  source: Pick<Source, 'pieces' | 'verify'>,
): Promise<S3Result<Uint8Array>> {
  // Copy into one growing buffer instead of collecting pieces, which may be one byte each.
  let buffer = new Uint8Array(0)
  let sizeBytes = 0
  for await (const piece of source.pieces()) {
    const end = sizeBytes + piece.length
    if (end > buffer.length) {
      const larger = new Uint8Array(Math.max(end, 2 * buffer.length))
      larger.set(buffer)
      buffer = larger
    }
    buffer.set(piece, sizeBytes)
    sizeBytes = end
  }
  const verified = source.verify()
  if (!verified.ok) return verified
  return ok(sizeBytes === buffer.length ? buffer : buffer.slice(0, sizeBytes))
}
