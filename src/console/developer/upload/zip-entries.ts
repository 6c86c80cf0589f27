/** Reads small files of a jar in the browser, without reading the jar. */
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { locateData, readDirectory, type ZipSource } from '../../../base/zip-reader.ts'

type ZippedFile = {
  readonly name: string
  /** Undefined when it is damaged, or larger than any POM. */
  readonly read: () => Promise<Blob | undefined>
}

/** Enough for some 600,000 entries, more than the largest fat jars have. */
export const DIRECTORY_BYTES_MAX = 64 * 1_024 ** 2
const CONTENT_BYTES_MAX = 4 * 1_024 ** 2

/** The entries whose names match. Undefined for anything that is no ZIP archive. */
export async function zipEntries(
  archive: Blob,
  pattern: RegExp,
): Promise<ZippedFile[] | undefined> {
  const entries = await readDirectory(zipSourceOf(archive), { bytesMax: DIRECTORY_BYTES_MAX })
  if (!entries.ok) return undefined
  return entries.value
    .filter(([name]) => pattern.test(name))
    .map(([name, entry]) => ({
      name,
      read: () => contentOf(archive, entry).catch(() => undefined),
    }))
}

async function contentOf(archive: Blob, entry: ZipEntry): Promise<Blob | undefined> {
  const data = await locateData(zipSourceOf(archive), entry)
  if (data === undefined) return undefined
  const packed = archive.slice(data.start, data.end).stream()
  const content =
    entry.method === 'deflated'
      ? packed.pipeThrough(new DecompressionStream('deflate-raw'))
      : packed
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

function zipSourceOf(archive: Blob): ZipSource {
  return {
    sizeBytes: archive.size,
    read: async ({ start, end }) => new Uint8Array(await archive.slice(start, end).arrayBuffer()),
  }
}
