import { readDirectory, type ZipSource } from '../../../base/zip-reader.ts'
import { decodeXml } from '../../../maven/model/index.ts'
import { ARCHIVE } from '../../../safeguards/upload/version-checks.ts'
import { request } from '../../api/client.ts'
import { DIRECTORY_BYTES_MAX } from '../upload/zip-entries.ts'

export type FileContent = {
  readonly sizeBytes: number
  /** Of a small text file. */
  readonly text?: string | undefined
  /** Of an archive. */
  readonly entries?: readonly { readonly name: string; readonly sizeBytes: number }[]
}

/** A browser lays out this much text without a pause. */
const TEXT_BYTES_MAX = 1_024 ** 2

/** Reads what the page shows of a file. Of an archive it downloads only the directory. */
export async function loadFile(path: string, signal: AbortSignal): Promise<FileContent> {
  // Unlike HEAD, GET explains its errors.
  const response = await request(path, { signal })
  const sizeBytes = Number(response.headers.get('Content-Length'))
  if (!ARCHIVE.test(path)) {
    const bytes = await readSmallBody(response)
    if (bytes === undefined) return { sizeBytes }
    const text = decodeXml(bytes)
    return { sizeBytes: bytes.length, text: text?.includes('\0') ? undefined : text }
  }
  await response.body?.cancel()
  const read: ZipSource['read'] = async ({ start, end }) => {
    if (start >= end) return new Uint8Array()
    const part = await request(path, { headers: { Range: `bytes=${start}-${end - 1}` }, signal })
    const bytes = new Uint8Array(await part.arrayBuffer())
    return part.status === 206 ? bytes : bytes.subarray(start, end)
  }
  const directory = await readDirectory({ sizeBytes, read }, { bytesMax: DIRECTORY_BYTES_MAX })
  if (!directory.ok) return { sizeBytes }
  const entries = directory.value.map(([name, entry]) => ({ name, sizeBytes: entry.sizeBytes }))
  return { sizeBytes, entries: entries.filter(({ name }) => !name.endsWith('/')) }
}

/** Counts while it reads, since a compressing proxy removes `Content-Length`. */
async function readSmallBody({ body }: Response): Promise<Uint8Array | undefined> {
  const bytes = new Uint8Array(TEXT_BYTES_MAX)
  const reader = body?.getReader()
  let length = 0
  for (let piece = await reader?.read(); piece?.value; piece = await reader?.read()) {
    if (length + piece.value.length > bytes.length) {
      await reader?.cancel()
      return undefined
    }
    bytes.set(piece.value, length)
    length += piece.value.length
  }
  return bytes.subarray(0, length)
}
