/** Gives random access to stored and nested jars. */
import type { BlobStore } from '../../../base/port.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { locateData, type ZipSource } from '../../../base/zip-reader.ts'
import { type Pieces, Unreadable } from '../../advisories/archive/byte-reader.ts'
import { zipSourceOf } from '../../read/jar/stored-jar.ts'
import { readRefusal, type Source } from '../../store/content.ts'
import { ReadFailure } from '../../store/read-failure.ts'
import type { CompareParts } from '../visible-files.ts'

/** Size limit of a compressed jar in another archive, which must be unpacked in memory. */
export const NESTED_BYTES_MAX = 64 * 1_024 * 1_024

const PIECE_BYTES = 1_024 * 1_024

/** Bypasses the memory cache, which would take the many reads of a jar for popular downloads. */
export function openUncached(blobs: BlobStore, source: Source, sizeBytes: number): ZipSource {
  const readInto = blobs.readInto?.bind(blobs)
  if (source.kind === 'inline' || !readInto) return zipSourceOf(blobs, source, sizeBytes)
  return {
    sizeBytes,
    async read({ start, end }) {
      const bytes = new Uint8Array(end - start)
      const read = await readInto(source.digest, start, bytes)
      if (read.ok) return bytes
      throw new ReadFailure(readRefusal(read.error))
    },
    release({ buffer }) {
      if (buffer instanceof ArrayBuffer) buffer.transfer(0)
    },
  }
}

/** Opens an archive inside another. Returns undefined if it is damaged or too large. */
export async function openNested(
  zip: ZipSource,
  entry: ZipEntry,
  inflate: CompareParts['inflate'],
): Promise<ZipSource | undefined> {
  const range = await locateData(zip, entry)
  if (range === undefined || entry.storedBytes === 0) return undefined
  const stored: ZipSource = {
    sizeBytes: entry.storedBytes,
    read: ({ start, end }) => zip.read({ start: range.start + start, end: range.start + end }),
    release: (bytes) => zip.release?.(bytes),
  }
  if (entry.method === 'stored') return stored
  if (Math.max(entry.sizeBytes, entry.storedBytes) > NESTED_BYTES_MAX) return undefined
  const bytes = new Uint8Array(entry.sizeBytes)
  let sizeBytes = 0
  try {
    for await (const piece of inflate(piecesOf(stored), 'deflate')) {
      if (sizeBytes + piece.length > bytes.length) return undefined
      bytes.set(piece, sizeBytes)
      sizeBytes += piece.length
    }
  } catch (cause) {
    if (cause instanceof Unreadable) return undefined
    throw cause
  }
  if (sizeBytes < bytes.length) return undefined
  return { sizeBytes, read: async ({ start, end }) => bytes.subarray(start, end) }
}

async function* piecesOf(zip: ZipSource): Pieces {
  for (let start = 0; start < zip.sizeBytes; start += PIECE_BYTES) {
    yield await zip.read({ start, end: Math.min(start + PIECE_BYTES, zip.sizeBytes) })
  }
}
