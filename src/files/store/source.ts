import { ok } from '../../base/result.ts'
import type { Digests } from '../protocol/checksum.ts'
import type { Outcome } from '../refusal.ts'

/** Bytes to be stored. They are read once. */
export type Source = {
  readonly sizeBytes: number
  /** `sizeBytes` is only an upper bound. */
  readonly mayBeShorter?: true
  /** Never more than `sizeBytes`. On a failure they end early, and `verify` says why. */
  pieces(): AsyncIterable<Uint8Array>
  /** After the last piece: whether the bytes were complete and intact. May be asked again. */
  verify(): Outcome<Digests>
}

/** For a source that is known to be small. */
export async function readWhole(
  source: Pick<Source, 'pieces' | 'verify'>,
): Promise<Outcome<Uint8Array>> {
  // One buffer, since a client may send pieces of one byte each.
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
