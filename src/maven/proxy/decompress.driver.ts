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

/** Streams the decompressed body; throws when it is not in this encoding, or ends early. */
export function decompress(
  encoding: Encoding,
  body: AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> {
  // A failure reaches the reader of the last stream.
  return copies(pipeline(copies(body), DECOMPRESSORS[encoding](), () => {}))
}

/** The blob store reuses the memory of its pieces, and so does zlib. */
export async function* copies(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const piece of pieces) yield new Uint8Array(piece)
}
