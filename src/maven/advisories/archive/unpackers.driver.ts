/** The formats that libraries unpack: deflate and gzip with zlib, and tar with node-tar. */
import { createGunzip, createInflateRaw } from 'node:zlib'
import { Header } from 'tar/header'
import { Pax } from 'tar/pax'
import {
  type ArchiveEntry,
  type ByteReader,
  CUT_OFF,
  DAMAGED,
  discard,
  type Pieces,
  Unreadable,
} from './byte-reader.ts'

export const UNPACKERS = { inflate, tarEntries }

/** Each piece is a round trip to the thread pool. */
const PIECE_BYTES = 256 * 1_024

/** `pipeline` would read ahead, and so take bytes from an archive that has moved to its next entry. */
async function* inflate(packed: Pieces, format: 'deflate' | 'gzip'): Pieces {
  const zlib = (format === 'gzip' ? createGunzip : createInflateRaw)({ chunkSize: PIECE_BYTES })
  let change = Promise.withResolvers<void>()
  const wake = () => change.resolve()
  zlib.on('readable', wake).on('error', wake).on('end', wake)
  async function* outputUntil(isDone: () => boolean): Pieces {
    while (!zlib.errored) {
      change = Promise.withResolvers()
      const piece = zlib.read()
      if (piece !== null) yield piece
      else if (isDone()) return
      else await change.promise
    }
    throw new Unreadable(CUT_OFF)
  }
  try {
    let givenBytes = 0
    for await (const piece of packed) {
      if (zlib.bytesWritten === givenBytes) {
        zlib.write(piece, wake)
        yield* outputUntil(() => zlib.writableLength === 0)
      }
      // Only padding may follow the compressed data.
      const unused = piece.subarray(Math.max(0, zlib.bytesWritten - givenBytes))
      if (unused.some(Boolean)) throw new Unreadable(DAMAGED)
      givenBytes += piece.length
    }
    zlib.end()
    yield* outputUntil(() => zlib.readableEnded)
  } finally {
    zlib.destroy()
  }
}

const BLOCK_BYTES = 512

/** An extended header has a long name and some attributes. node-tar has the same limit. */
const EXTENDED_BYTES_MAX = 1_024 * 1_024

/** Reads on after the empty blocks that end a tar, since another may follow. Throws `Unreadable`. */
async function* tarEntries(reader: ByteReader): AsyncGenerator<ArchiveEntry> {
  let extended: Pax | undefined
  let isClosed = false
  while ((await reader.peek(BLOCK_BYTES)).length > 0) {
    const block = reader.take(BLOCK_BYTES)
    isClosed = !block.some(Boolean)
    if (isClosed) continue
    const { type, path = '', size = 0 } = parseHeader(block, extended)
    const next = reader.position + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES
    if (type === 'ExtendedHeader' || type === 'NextFileHasLongPath') {
      if (size > EXTENDED_BYTES_MAX) throw new Unreadable(DAMAGED)
      await reader.peek(size)
      const text = Buffer.from(reader.take(size)).toString()
      extended =
        type === 'ExtendedHeader' ? Pax.parse(text) : new Pax({ path: text.replace(/\0.*/s, '') })
    } else {
      const name = String(extended?.path ?? path)
      if (size > 0) yield { name, content: reader.until(reader.position + size) }
      extended = undefined
    }
    await discard(reader.until(next))
  }
  if (!isClosed) throw new Unreadable(CUT_OFF)
}

function parseHeader(block: Uint8Array, extended: Pax | undefined): Header {
  let header: Header
  try {
    header = new Header(Buffer.from(block), 0, extended)
  } catch {
    throw new Unreadable(CUT_OFF)
  }
  const { cksumValid, size = 0 } = header
  if (!cksumValid || !Number.isSafeInteger(size) || size < 0) throw new Unreadable(DAMAGED)
  return header
}
