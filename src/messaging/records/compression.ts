import { gunzipSync, gzipSync, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { lz4Compress, snappyCompress } from '@platformatic/wasm-utils/bundled'
import { decodeLz4, decodeSnappy, OutputLimitError } from './lz-decoders.ts'
import { MalformedError } from './wire-reader.ts'

/** Compression codecs, indexed by their id in a batch's attributes. */
export const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const

export type Compression = (typeof COMPRESSIONS)[number]

/**
 * Maximum uncompressed size of a batch's records. Clients build batches of at most 1 MiB by
 * default, but without a limit such a batch could expand to a gigabyte.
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

/**
 * Decompresses `bytes`. Throws a `MalformedError` for invalid input, and an `OutputLimitError` if
 * compressed input expands to more than `UNPACKED_BYTES_MAX`.
 */
export function decompress(compression: Compression, bytes: Uint8Array): Uint8Array {
  switch (compression) {
    case 'none':
      return bytes
    case 'gzip':
      return decompressWithZlib(gunzipSync, bytes)
    case 'snappy':
      return decodeSnappy(bytes, UNPACKED_BYTES_MAX)
    case 'lz4':
      return decodeLz4(bytes, UNPACKED_BYTES_MAX)
    case 'zstd':
      return decompressWithZlib(zstdDecompressSync, bytes)
  }
}

function decompressWithZlib(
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

/**
 * Casts `bytes` for the compression package, which declares a `Buffer` parameter but copies from
 * any `Uint8Array`.
 */
function asBuffer(bytes: Uint8Array): Parameters<typeof lz4Compress>[0] {
  return bytes as Parameters<typeof lz4Compress>[0]
}
