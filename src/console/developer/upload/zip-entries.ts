/** Reads small entries of a jar in the browser, without loading the whole jar. */
import type { ZipEntry } from '../../../base/zip-directory.ts'
import { locateData, readDirectory, type ZipSource } from '../../../base/zip-reader.ts'

type ZippedFile = {
  readonly name: string
  /** Reads the entry. Returns undefined if it is damaged or exceeds `CONTENT_BYTES_MAX`. */
  readonly read: () => Promise<Blob | undefined>
}

/** Maximum ZIP directory size. It fits about 600,000 entries, more than the largest fat jars. */
export const DIRECTORY_BYTES_MAX = 64 * 1_024 ** 2

/** Maximum size of an extracted entry. It exceeds the repository's size limit for a POM. */
const CONTENT_BYTES_MAX = 4 * 1_024 ** 2

/**
 * Returns the entries whose names match `pattern`, or undefined if the ZIP directory is missing,
 * damaged or too large.
 */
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
      read: () => extractEntry(archive, entry).catch(() => undefined),
    }))
}

async function extractEntry(archive: Blob, entry: ZipEntry): Promise<Blob | undefined> {
  const data = await locateData(zipSourceOf(archive), entry)
  if (data === undefined) return undefined
  const stored = archive.slice(data.start, data.end).stream()
  const content =
    entry.method === 'deflated'
      ? stored.pipeThrough(new DecompressionStream('deflate-raw'))
      : stored
  let sizeBytes = 0
  const limit = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, controller) {
      sizeBytes += chunk.length
      if (sizeBytes > CONTENT_BYTES_MAX) controller.error(new RangeError('too large'))
      else controller.enqueue(chunk)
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
