import { readDirectory, type ZipSource } from '../../../base/zip-reader.ts'
import { decodeXml } from '../../../maven/model/index.ts'
import { ARCHIVE } from '../../../safeguards/upload/version-checks.ts'
import { request } from '../../api/client.ts'
import { DIRECTORY_BYTES_MAX } from '../upload/zip-entries.ts'

export type FileContent = {
  readonly sizeBytes: number
  /** The file's text, if it is a text file of at most `TEXT_BYTES_MAX`. */
  readonly text?: string | undefined
  /** The file's entries, if it is an archive. */
  readonly entries?: readonly { readonly name: string; readonly sizeBytes: number }[]
}

/** Maximum size of displayed text. Browsers lay out this much without a noticeable pause. */
const TEXT_BYTES_MAX = 1_024 ** 2

/** Loads a file's content for display. For an archive, only the ZIP directory is downloaded. */
export async function loadFile(path: string, signal: AbortSignal): Promise<FileContent> {
  // Use GET rather than HEAD, whose error responses have no body to explain them.
  const response = await request(path, { signal })
  const sizeBytes = Number(response.headers.get('Content-Length'))
  if (!ARCHIVE.test(path)) {
    const bytes = await readSmallBody(response)
    if (bytes === undefined) return { sizeBytes }
    // `decodeXml` also suits other text, since it defaults to UTF-8.
    const text = decodeXml(bytes)
    const isBinary = text.includes('\0')
    return { sizeBytes: bytes.length, text: isBinary ? undefined : text }
  }
  await response.body?.cancel()
  const read: ZipSource['read'] = async ({ start, end }) => {
    if (start >= end) return new Uint8Array()
    const part = await request(path, { headers: { Range: `bytes=${start}-${end - 1}` }, signal })
    const bytes = new Uint8Array(await part.arrayBuffer())
    const isPartialContent = part.status === 206
    return isPartialContent ? bytes : bytes.subarray(start, end)
  }
  const directory = await readDirectory({ sizeBytes, read }, { bytesMax: DIRECTORY_BYTES_MAX })
  if (!directory.ok) return { sizeBytes }
  const entries = directory.value.map(([name, entry]) => ({ name, sizeBytes: entry.sizeBytes }))
  return { sizeBytes, entries: entries.filter(({ name }) => !name.endsWith('/')) }
}

/**
 * Reads the body, or returns undefined if it exceeds `TEXT_BYTES_MAX`. The size is checked while
 * reading, since a compressing proxy removes `Content-Length`.
 */
async function readSmallBody({ body }: Response): Promise<Uint8Array | undefined> {
  if (body === null) return new Uint8Array()
  const bytes = new Uint8Array(TEXT_BYTES_MAX)
  const reader = body.getReader()
  let length = 0
  while (true) {
    const { done, value: chunk } = await reader.read()
    if (done) return bytes.subarray(0, length)
    if (length + chunk.length > bytes.length) {
      await reader.cancel()
      return undefined
    }
    bytes.set(chunk, length)
    length += chunk.length
  }
}
