/** Reads small files of a jar in the browser, without reading the jar. */
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectory,
  TAIL_BYTES,
  type ZipEntry,
} from '../../../base/zip-directory.ts'

type ZippedFile = {
  readonly name: string
  /** Undefined when it is damaged, or larger than any POM. */
  readonly read: () => Promise<Blob | undefined>
}

/** Enough for some 150,000 entries. */
const DIRECTORY_BYTES_MAX = 16 * 1_024 ** 2
const CONTENT_BYTES_MAX = 4 * 1_024 ** 2

/** The entries whose names match. None for anything that is no ZIP archive. */
export async function zipEntries(archive: Blob, pattern: RegExp): Promise<ZippedFile[]> {
  const place = locateDirectory(await bytesOf(archive.slice(-TAIL_BYTES)), archive.size)
  if (place === undefined) return []
  const { start, end, prefix } = place
  const directory = await bytesOf(archive.slice(start, Math.min(end, start + DIRECTORY_BYTES_MAX)))
  return [...parseDirectory(directory, prefix)]
    .filter(([name]) => pattern.test(name))
    .map(([name, entry]) => ({
      name,
      read: () => contentOf(archive, entry).catch(() => undefined),
    }))
}

async function contentOf(archive: Blob, entry: ZipEntry): Promise<Blob | undefined> {
  const { offset, storedBytes, method } = entry
  const length = localHeaderLength(
    await bytesOf(archive.slice(offset, offset + LOCAL_HEADER.bytes)),
  )
  if (length === undefined || method === 'other') return undefined
  const packed = archive.slice(offset + length, offset + length + storedBytes).stream()
  const content =
    method === 'deflated' ? packed.pipeThrough(new DecompressionStream('deflate-raw')) : packed
  let sizeBytes = 0
  const limit = new TransformStream<Uint8Array, Uint8Array>({
    transform(piece, controller) {
      sizeBytes += piece.length
      if (sizeBytes > CONTENT_BYTES_MAX) controller.error(new RangeError('too large'))
      else controller.enqueue(piece)
    },
  })
  return new Response(content.pipeThrough(limit)).blob()
}

async function bytesOf(part: Blob): Promise<Uint8Array> {
  return new Uint8Array(await part.arrayBuffer())
}
