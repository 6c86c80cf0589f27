/** Unpackers that rely on libraries: zlib for deflate and gzip, and node-tar for tar. */
import { createGunzip, createInflateRaw } from 'node:zlib'
import { Header, Pax } from 'tar/core/raw'
import {
  type ArchiveEntry,
  type ByteReader,
  DAMAGED,
  discard,
  type Pieces,
  TRUNCATED_OR_DAMAGED,
  Unreadable,
} from './byte-reader.ts'

export const UNPACKERS = { inflate, tarEntries }

/** Size of zlib's output chunks. Each chunk costs a round trip to the thread pool. */
const PIECE_BYTES = 256 * 1_024

/**
 * Decompresses a stream on demand. Avoids `pipeline`, which reads ahead and would consume bytes
 * after the archive has moved on to its next entry.
 */
async function* inflate(packed: Pieces, format: 'deflate' | 'gzip'): Pieces {
  const zlib = (format === 'gzip' ? createGunzip : createInflateRaw)({ chunkSize: PIECE_BYTES })
  let stateChange = Promise.withResolvers<void>()
  const wake = () => stateChange.resolve()
  zlib.on('readable', wake).on('error', wake).on('end', wake)
  async function* outputUntil(isDone: () => boolean): Pieces {
    while (!zlib.errored) {
      stateChange = Promise.withResolvers()
      const piece = zlib.read()
      if (piece !== null) yield piece
      else if (isDone()) return
      else await stateChange.promise
    }
    throw new Unreadable(TRUNCATED_OR_DAMAGED)
  }
  try {
    let inputBytes = 0
    for await (const piece of packed) {
      // zlib stops consuming input at the end of the compressed data.
      const hasConsumedAllInput = zlib.bytesWritten === inputBytes
      if (hasConsumedAllInput) {
        zlib.write(piece, wake)
        yield* outputUntil(() => zlib.writableLength === 0)
      }
      // Only padding may follow the compressed data.
      const consumedBytes = Math.max(0, zlib.bytesWritten - inputBytes)
      if (!isAllZeros(piece.subarray(consumedBytes))) throw new Unreadable(DAMAGED)
      inputBytes += piece.length
    }
    zlib.end()
    yield* outputUntil(() => zlib.readableEnded)
  } finally {
    zlib.destroy()
  }
}

const BLOCK_BYTES = 512

/**
 * Size limit of an extended header, which holds a long name and some attributes. node-tar has the
 * same limit.
 */
const EXTENDED_BYTES_MAX = 1_024 * 1_024

/**
 * Yields the non-empty entries of a tar file. Continues past the empty blocks that end the archive,
 * because another archive may follow. Throws `Unreadable`.
 */
async function* tarEntries(reader: ByteReader): AsyncGenerator<ArchiveEntry> {
  let extended: Pax | undefined
  let isAtEndMarker = false
  while ((await reader.peek(BLOCK_BYTES)).length > 0) {
    const block = reader.take(BLOCK_BYTES)
    isAtEndMarker = isAllZeros(block)
    if (isAtEndMarker) continue
    const { type, path = '', size = 0 } = parseHeader(block, extended)
    const nextHeaderPosition = reader.position + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES
    if (type === 'ExtendedHeader' || type === 'NextFileHasLongPath') {
      if (size > EXTENDED_BYTES_MAX) throw new Unreadable(DAMAGED)
      await reader.peek(size)
      const body = reader.take(size)
      extended = type === 'ExtendedHeader' ? parseExtendedHeader(body) : parseLongPath(body)
    } else {
      const name = String(extended?.path ?? path)
      if (size > 0) yield { name, content: reader.until(reader.position + size) }
      extended = undefined
    }
    await discard(reader.until(nextHeaderPosition))
  }
  if (!isAtEndMarker) throw new Unreadable(TRUNCATED_OR_DAMAGED)
}

function isAllZeros(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0)
}

function parseHeader(block: Uint8Array, extended: Pax | undefined): Header {
  let header: Header
  try {
    header = new Header(Buffer.from(block), 0, extended)
  } catch {
    throw new Unreadable(TRUNCATED_OR_DAMAGED)
  }
  const { cksumValid, size = 0 } = header
  if (!cksumValid || !Number.isSafeInteger(size) || size < 0) throw new Unreadable(DAMAGED)
  return header
}

/** Takes bytes, because a record's length counts bytes, and attributes may be binary. */
function parseExtendedHeader(body: Uint8Array): Pax {
  try {
    return Pax.parseBytes(body)
  } catch {
    throw new Unreadable(TRUNCATED_OR_DAMAGED)
  }
}

function parseLongPath(body: Uint8Array): Pax {
  return new Pax({ path: Buffer.from(body).toString().replace(/\0.*/s, '') })
}
