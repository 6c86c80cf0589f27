/** Reads small files of a jar in the browser, without reading the jar (APPNOTE.TXT, 4.3). */

export type ZipEntry = {
  readonly name: string
  /** Undefined when it is damaged, or larger than any POM. */
  readonly read: () => Promise<Blob | undefined>
}

const END_SIGNATURE = 0x06054b50
const END_BYTES = 22
const COMMENT_BYTES_MAX = 0xffff
const ENTRY_SIGNATURE = 0x02014b50
const ENTRY_BYTES = 46
const LOCAL_HEADER_BYTES = 30
const DEFLATED = 8

/** Enough for the 65,535 entries that an archive without ZIP64 can have. */
const DIRECTORY_BYTES_MAX = 16 * 1_024 ** 2
const CONTENT_BYTES_MAX = 4 * 1_024 ** 2

/** The entries whose names match. None for anything that is no plain ZIP archive. */
export async function zipEntries(archive: Blob, pattern: RegExp): Promise<ZipEntry[]> {
  const directory = await directoryOf(archive)
  const decoder = new TextDecoder()
  const entries: ZipEntry[] = []
  let at = 0
  const u16 = (offset: number) => directory.getUint16(at + offset, true)
  const u32 = (offset: number) => directory.getUint32(at + offset, true)
  while (at + ENTRY_BYTES <= directory.byteLength && u32(0) === ENTRY_SIGNATURE) {
    const nameAt = at + ENTRY_BYTES
    const name = decoder.decode(directory.buffer.slice(nameAt, nameAt + u16(28)))
    const place = { method: u16(10), packedBytes: u32(20), headerAt: u32(42) }
    if (pattern.test(name))
      entries.push({ name, read: () => contentOf(archive, place).catch(() => undefined) })
    at = nameAt + u16(28) + u16(30) + u16(32)
  }
  return entries
}

async function directoryOf(archive: Blob): Promise<DataView<ArrayBuffer>> {
  const tail = await viewOf(archive.slice(-(END_BYTES + COMMENT_BYTES_MAX)))
  let at = tail.byteLength - END_BYTES
  while (at >= 0 && tail.getUint32(at, true) !== END_SIGNATURE) at -= 1
  if (at < 0) return new DataView(new ArrayBuffer(0))
  const start = tail.getUint32(at + 16, true)
  const sizeBytes = Math.min(tail.getUint32(at + 12, true), DIRECTORY_BYTES_MAX)
  return viewOf(archive.slice(start, start + sizeBytes))
}

type Place = { readonly method: number; readonly packedBytes: number; readonly headerAt: number }

async function contentOf(archive: Blob, { method, packedBytes, headerAt }: Place): Promise<Blob> {
  const header = await viewOf(archive.slice(headerAt, headerAt + LOCAL_HEADER_BYTES))
  const start =
    headerAt + LOCAL_HEADER_BYTES + header.getUint16(26, true) + header.getUint16(28, true)
  const packed = archive.slice(start, start + packedBytes).stream()
  const content =
    method === DEFLATED ? packed.pipeThrough(new DecompressionStream('deflate-raw')) : packed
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

async function viewOf(part: Blob): Promise<DataView<ArrayBuffer>> {
  return new DataView(await part.arrayBuffer())
}
