import { pipeline } from 'node:stream'
import {
  createBrotliDecompress,
  createGunzip,
  createInflate,
  createZstdDecompress,
} from 'node:zlib'
import type { Encoding } from './content-encoding.ts'

const DECOMPRESSORS = {
  gzip: createGunzip,
  deflate: createInflate,
  br: createBrotliDecompress,
  zstd: createZstdDecompress,
}

/** Streams the decompressed body. Reading throws if it has another encoding or is truncated. */
export function decompress(
  encoding: Encoding,
  body: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  // The callback can ignore errors, because they also reach the reader of the last stream.
  return copyPieces(pipeline(copyPieces(body), DECOMPRESSORS[encoding](), () => {}))
}

/** Yields a copy of each piece, because the blob store and zlib reuse their buffers. */
export async function* copyPieces(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) yield new Uint8Array(piece)
}
