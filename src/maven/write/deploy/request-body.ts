import { createHash } from 'node:crypto'
import { assert } from '../../../base/assert.ts'
import { concat } from '../../../base/bytes.ts'
import type { BlobReference } from '../../../base/ids.ts'
import type { BlobStore, PartialBlob } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { errorMessage } from '../../../base/text.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import { computeSums, type Source } from '../../store/content.ts'
import { INLINE_BODY_BYTES_MAX, type Sums } from '../../store/record.ts'

/**
 * A completely received body. A small body is in memory, and a large body is durable in the blob
 * store.
 */
export type Content = {
  readonly sizeBytes: number
  readonly sums: Sums
  readonly source: Source
  /** Reference to the blob of a large body. Release it if no record is written. */
  readonly reference?: BlobReference
}

export type BodyLimits = {
  /** Announced size, which the body must match exactly. */
  readonly sizeBytes?: number
  readonly maxBytes: number
  /** Whether to compute the MD5 of a large body too. A small body always gets one. */
  readonly needsMd5?: boolean
  /** Called when a large body starts streaming into the blob store. */
  readonly onBlobStarted?: ((stored: PartialBlob) => void) | undefined
}

/**
 * Receives a body, and hashes it as it arrives. A rejected or interrupted body leaves nothing
 * behind. The iterator is always closed, so that the server can discard the unread rest of a
 * request.
 */
export async function receiveBody(
  body: AsyncIterable<Uint8Array>,
  blobs: Pick<BlobStore, 'put'>,
  limits: BodyLimits,
): Promise<Result<Content, Refusal>> {
  const iterator = body[Symbol.asyncIterator]()
  try {
    return await receiveFrom(iterator, blobs, limits)
  } finally {
    await iterator.return?.()
  }
}

/** Reads a whole body of at most `maxBytes` into memory. */
export async function readBody(
  body: AsyncIterable<Uint8Array>,
  maxBytes: number,
): Promise<Result<Uint8Array, Refusal>> {
  const parts: Uint8Array[] = []
  let size = 0
  try {
    for await (const part of body) {
      size += part.length
      if (size > maxBytes) return err(tooLarge(maxBytes))
      parts.push(new Uint8Array(part))
    }
  } catch (cause) {
    return err(interrupted(cause))
  }
  return ok(joinPieces(parts))
}

export function tooLarge(maxBytes: number): Refusal {
  return refusal('too-large', `The size limit is ${maxBytes} bytes.`)
}

async function receiveFrom(
  iterator: AsyncIterator<Uint8Array>,
  blobs: Pick<BlobStore, 'put'>,
  limits: BodyLimits,
): Promise<Result<Content, Refusal>> {
  if ((limits.sizeBytes ?? 0) > INLINE_BODY_BYTES_MAX) {
    return storeBlob({ [Symbol.asyncIterator]: () => iterator }, blobs, limits)
  }
  const head: Uint8Array[] = []
  let headBytes = 0
  try {
    while (headBytes <= INLINE_BODY_BYTES_MAX) {
      const next = await iterator.next()
      if (next.done) return inlineContent(joinPieces(head), limits)
      head.push(new Uint8Array(next.value))
      headBytes += next.value.length
      if (headBytes > limits.maxBytes) return err(tooLarge(limits.maxBytes))
    }
  } catch (cause) {
    return err(interrupted(cause))
  }
  return storeBlob(prependHead(head, iterator), blobs, limits)
}

/** Concatenates the pieces. Most small bodies arrive in one piece, which is not copied. */
function joinPieces(pieces: readonly Uint8Array[]): Uint8Array {
  const [only] = pieces
  return pieces.length === 1 && only !== undefined ? only : concat(pieces)
}

function inlineContent(bytes: Uint8Array, limits: BodyLimits): Result<Content, Refusal> {
  if (limits.sizeBytes !== undefined && bytes.length !== limits.sizeBytes) {
    return err(sizeMismatch(bytes.length))
  }
  const sums = computeSums(bytes)
  return ok({ sizeBytes: bytes.length, sums, source: { kind: 'inline', bytes } })
}

async function storeBlob(
  body: AsyncIterable<Uint8Array>,
  blobs: Pick<BlobStore, 'put'>,
  limits: BodyLimits,
): Promise<Result<Content, Refusal>> {
  const { maxBytes, sizeBytes } = limits
  const expected = { maxBytes, ...(sizeBytes === undefined ? {} : { sizeBytes }) }
  const md5 = limits.needsMd5 ? createHash('md5') : undefined
  const put = await blobs.put(md5 ? hashInto(md5, body) : body, expected, limits.onBlobStarted)
  if (put.ok) {
    const { digest, sha1, sizeBytes, reference } = put.value
    const source = { kind: 'blob', digest } as const
    const sums = { sha256: digest, sha1, ...(md5 && { md5: md5.digest('hex') }) }
    return ok({ sizeBytes, sums, source, reference })
  }
  const { error } = put
  assert(
    error.kind !== 'digest-mismatch',
    'the blob store reported a digest mismatch, but no digest was specified',
  )
  switch (error.kind) {
    case 'size-mismatch':
      return err(sizeMismatch(error.actual))
    case 'too-large':
      return err(tooLarge(error.limitBytes))
    case 'interrupted':
      return err(interrupted(error.reason))
    default:
      return err(storeRefusal(error))
  }
}

async function* hashInto(
  hash: ReturnType<typeof createHash>,
  body: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  for await (const piece of body) {
    hash.update(piece)
    yield piece
  }
}

async function* prependHead(
  head: readonly Uint8Array[],
  rest: AsyncIterator<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  yield* head
  for (let next = await rest.next(); !next.done; next = await rest.next()) yield next.value
}

/** Returns the error for a client that disconnected, or whose body ended too early. */
export function interrupted(cause: unknown): Refusal {
  const reason = errorMessage(cause)
  return refusal('interrupted', `The upload was interrupted (${reason}); nothing was stored.`)
}

function sizeMismatch(actual: number): Refusal {
  return refusal(
    'invalid',
    `The body has ${actual} bytes, which does not match its declared length.`,
  )
}
