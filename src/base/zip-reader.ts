/** Locates individual entries in a zip file with random access. */
import type { ByteRange } from './port.ts'
import { err, ok, type Result } from './result.ts'
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectoryRecord,
  TAIL_BYTES,
  type ZipEntry,
} from './zip-directory.ts'

/** A zip file with random access. Errors from `read` propagate to the caller. */
export type ZipSource = {
  readonly sizeBytes: number
  read(range: ByteRange): Promise<Uint8Array>
  /** Frees a result of `read` at once, instead of at the next full garbage collection. */
  release?(bytes: Uint8Array): void
}

export type ZipFault = 'no-zip' | 'too-many' | 'damaged'

type DirectoryOptions = {
  readonly bytesMax: number
  readonly entriesMax?: number
  /**
   * Size of the first read, from the end of the file. At least `TAIL_BYTES` are read. If that read
   * covers the directory, no second read is needed.
   */
  readonly firstReadBytes?: number
  /** Function that is called periodically to let the process do other work. */
  readonly pause?: () => Promise<void>
}

/** Number of files listed between two pauses, which takes a few milliseconds. */
const ENTRIES_PER_TURN = 4_000

/**
 * Returns the name and entry of every file. A damaged directory gives an error, never a partial
 * list.
 */
export async function readDirectory(
  zip: ZipSource,
  { bytesMax, entriesMax = Infinity, firstReadBytes = 0, pause }: DirectoryOptions,
): Promise<Result<[string, ZipEntry][], ZipFault>> {
  const tailStart = Math.max(0, zip.sizeBytes - Math.max(firstReadBytes, TAIL_BYTES))
  const tail = await zip.read({ start: tailStart, end: zip.sizeBytes })
  const location = locateDirectory(tail, zip.sizeBytes)
  if (location === undefined) return err('no-zip')
  const { start, end, prefix } = location
  if (end - start > bytesMax) return err('too-many')
  let rest =
    start >= tailStart
      ? tail.subarray(start - tailStart, end - tailStart)
      : await zip.read({ start, end })
  const files: [string, ZipEntry][] = []
  while (rest.length > 0) {
    const record = parseDirectoryRecord(rest, prefix)
    if (record === undefined) return err('damaged')
    rest = rest.subarray(record.length)
    if (record.name.endsWith('/')) continue
    files.push([record.name, record.entry])
    if (files.length > entriesMax) return err('too-many')
    if (files.length % ENTRIES_PER_TURN === 0) await pause?.()
  }
  return ok(files)
}

/**
 * Returns the byte range of an entry's stored data, or undefined if the entry is damaged, encrypted
 * or compressed with an unsupported method.
 */
export async function locateData(
  zip: ZipSource,
  { offset, storedBytes, method }: ZipEntry,
): Promise<ByteRange | undefined> {
  const headerEnd = offset + LOCAL_HEADER.bytes
  if (method === 'other' || headerEnd > zip.sizeBytes) return undefined
  const length = localHeaderLength(await zip.read({ start: offset, end: headerEnd }))
  if (length === undefined) return undefined
  const start = offset + length
  const end = start + storedBytes
  return end > zip.sizeBytes ? undefined : { start, end }
}
