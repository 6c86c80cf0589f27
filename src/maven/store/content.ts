import { createHash, hash } from 'node:crypto'
import { concat } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore, ByteRange, Corrupt, Missing, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { freeBuffer } from '../../base/transient.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import { type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import { ReadFailure } from './read-failure.ts'
import type { Sums } from './record.ts'

/** Location of a file's bytes: in memory, or in the blob store. */
export type Source =
  | { readonly kind: 'inline'; readonly bytes: Uint8Array }
  | { readonly kind: 'blob'; readonly digest: Digest }

/**
 * Computes the checksums that clients upload and request. SHA-512 is left out, and computed when it
 * is first needed.
 */
export function computeSums(bytes: Uint8Array): Sums {
  return {
    sha256: hash('sha256', bytes, 'hex') as Digest,
    sha1: hash('sha1', bytes, 'hex'),
    md5: hash('md5', bytes, 'hex'),
  }
}

/**
 * Returns a checksum in hex. If `sums` does not have it, it is computed by reading the whole
 * content.
 */
export async function readChecksum(
  blobs: BlobStore,
  source: Source,
  sums: Sums,
  algorithm: ChecksumAlgorithm,
): Promise<Result<string, Refusal>> {
  const storedSum = sums[algorithm]
  if (storedSum !== undefined) return ok(storedSum)
  const sum = createHash(algorithm)
  const read = await forEachPiece(blobs, source, (piece) => sum.update(piece))
  return read.ok ? ok(sum.digest('hex')) : read
}

/**
 * Reads the content, or a range of it, into memory. Use it only for small content, and do not
 * modify the result.
 */
export async function readContent(
  blobs: BlobStore,
  source: Source,
  range?: ByteRange,
): Promise<Result<Uint8Array, Refusal>> {
  if (source.kind === 'inline') return ok(sliceRange(source.bytes, range))
  const copies: Uint8Array[] = []
  const read = await forEachPiece(
    blobs,
    source,
    (piece) => copies.push(new Uint8Array(piece)),
    range,
  )
  if (!read.ok) return read
  const content = concat(copies)
  copies.forEach(freeBuffer)
  return ok(content)
}

/**
 * Converts a blob read error into a `Refusal`. A record without readable bytes is reported as
 * corrupt, never as "not found", which would make Maven take the file from elsewhere.
 */
export function readRefusal(error: Missing | Corrupt | Unavailable): Refusal {
  switch (error.kind) {
    case 'missing':
      return refusal('corrupt', 'The stored content of this file is missing.')
    case 'corrupt':
      return refusal('corrupt', `The stored content of this file is damaged: ${error.reason}.`)
    case 'unavailable':
      return storeRefusal(error)
  }
}

/**
 * Yields the content piece by piece. Each piece is valid only until the next piece is requested.
 * Throws a `ReadFailure` if the content cannot be read.
 */
export async function* readPieces(
  blobs: BlobStore,
  source: Source,
  range?: ByteRange,
): AsyncGenerator<Uint8Array> {
  if (source.kind === 'inline') {
    yield sliceRange(source.bytes, range)
    return
  }
  const reader = await blobs.get(source.digest, range)
  if (!reader.ok) throw new ReadFailure(readRefusal(reader.error))
  try {
    for (;;) {
      const piece = await reader.value.next()
      if (!piece.ok) throw new ReadFailure(readRefusal(piece.error))
      if (piece.value === undefined) return
      yield piece.value
    }
  } finally {
    reader.value.close()
  }
}

function sliceRange(bytes: Uint8Array, range: ByteRange | undefined): Uint8Array {
  return range === undefined ? bytes : bytes.subarray(range.start, range.end)
}

/** Calls `visit` for each piece, and awaits it before reading the next piece. */
export async function forEachPiece(
  blobs: BlobStore,
  source: Source,
  visit: (piece: Uint8Array) => unknown,
  range?: ByteRange,
): Promise<Result<void, Refusal>> {
  try {
    for await (const piece of readPieces(blobs, source, range)) await visit(piece)
    return ok(undefined)
  } catch (cause) {
    if (cause instanceof ReadFailure) return err(cause.refusal)
    throw cause
  }
}
