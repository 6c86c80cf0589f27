import { concat } from '../../base/bytes.ts'
import { ok } from '../../base/result.ts'
import type { Digests } from '../protocol/checksum.ts'
import type { Outcome } from '../refusal.ts'

/** Bytes to be stored. They are read once. */
export type Source = {
  readonly sizeBytes: number
  /** Never more than `sizeBytes`. On a failure they end early, and `verify` says why. */
  pieces(): AsyncIterable<Uint8Array>
  /** After the last piece: whether the bytes were complete and intact. May be asked again. */
  verify(): Outcome<Digests>
}

/** For a source that is known to be small. */
export async function readWhole(
  source: Pick<Source, 'pieces' | 'verify'>,
): Promise<Outcome<Uint8Array>> {
  const pieces: Uint8Array[] = []
  // A piece is valid until the next one, and may be a view of a far larger buffer.
  for await (const piece of source.pieces()) pieces.push(new Uint8Array(piece))
  const verified = source.verify()
  if (!verified.ok) return verified
  return ok(pieces.length === 1 && pieces[0] !== undefined ? pieces[0] : concat(pieces))
}
