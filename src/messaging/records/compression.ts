import { gunzipSync, gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { lz4Compress, snappyCompress } from '@platformatic/wasm-utils/bundled'
import { decodeLz4, decodeSnappy, OutputLimitError } from './lz-decoders.ts'
import { MalformedError } from './wire-reader.ts'

/** In the order of their numbers in a batch's attributes. */
export const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const

export type Compression = (typeof COMPRESSIONS)[number]

/**
 * What the records of one batch may take uncompressed. Clients build at most 1 MiB by default; a
 * batch of that size could otherwise unpack to a gigabyte.
 */
export const UNPACKED_BYTES_MAX = 16 * 1024 * 1024

export function compress(compression: Compression, bytes: Uint8Array): Uint8Array {
  switch (compression) {
    case 'none':
      return bytes
    case 'gzip':
      return gzipSync(bytes)
    case 'snappy':
      return snappyCompress(asBuffer(bytes))
    case 'lz4':
      return lz4Compress(asBuffer(bytes))
    case 'zstd':
      return zstdCompressSync(bytes)
  }
}

/** Throws a `MalformedError`, or an `OutputLimitError` beyond `UNPACKED_BYTES_MAX`. */
export function decompress(compression: Compression, bytes: Uint8Array): Uint8Array {
  switch (compression) {
    case 'none':
      return bytes
    case 'gzip':
      return withZlib(gunzipSync, bytes)
    case 'snappy':
      return decodeSnappy(bytes, UNPACKED_BYTES_MAX)
    case 'lz4':
      return decodeLz4(bytes, UNPACKED_BYTES_MAX)
    case 'zstd':
      return withZlib(zstdDecompressSync, bytes)
  }
}

function withZlib(
  decode: (bytes: Uint8Array, options: { maxOutputLength: number }) => Uint8Array,
  bytes: Uint8Array,
): Uint8Array {
  try {
    return decode(bytes, { maxOutputLength: UNPACKED_BYTES_MAX })
  } catch (error) {
    const { code, message } = error as { code?: string; message: string }
    throw code === 'ERR_BUFFER_TOO_LARGE' ? new OutputLimitError() : new MalformedError(message)
  }
}

/** The package's types ask for a `Buffer`, but it copies from any `Uint8Array`. */
function asBuffer(bytes: Uint8Array): Parameters<typeof lz4Compress>[0] {
  return bytes as Parameters<typeof lz4Compress>[0]
}
