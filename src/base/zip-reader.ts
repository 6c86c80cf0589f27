/** Finds single entries of a zip file that can be read at any place. */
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

/** A rejection of `read` is passed on. */
export type ZipSource = { readonly sizeBytes: number; read(range: ByteRange): Promise<Uint8Array> }

export type ZipFault = 'no-zip' | 'too-many' | 'damaged'

type DirectoryOptions = {
  readonly bytesMax: number
  readonly entriesMax?: number
  /** A first read that covers the directory saves the second. */
  readonly firstReadBytes?: number
  /** Lets other work of the process run. */
  readonly pause?: () => Promise<void>
}

/** So many records are parsed within a few milliseconds. */
const ENTRIES_PER_TURN = 4_000

/** All files with their names. A damaged directory is a fault, and never a shorter list. */
export async function readDirectory(
  zip: ZipSource,
  { bytesMax, entriesMax = Infinity, firstReadBytes = 0, pause }: DirectoryOptions,
): Promise<Result<[string, ZipEntry][], ZipFault>> {
  const tailStart = Math.max(0, zip.sizeBytes - Math.max(firstReadBytes, TAIL_BYTES))
  const tail = await zip.read({ start: tailStart, end: zip.sizeBytes })
  const place = locateDirectory(tail, zip.sizeBytes)
  if (place === undefined) return err('no-zip')
  const { start, end, prefix } = place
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
    if (files.push([record.name, record.entry]) > entriesMax) return err('too-many')
    if (files.length % ENTRIES_PER_TURN === 0) await pause?.()
  }
  return ok(files)
}

/** Where an entry's bytes are, as they are stored. Undefined when it is damaged or encrypted. */
export async function locateData(
  zip: ZipSource,
  { offset, storedBytes, method }: ZipEntry,
): Promise<ByteRange | undefined> {
  const headerEnd = offset + LOCAL_HEADER.bytes
  if (method === 'other' || headerEnd > zip.sizeBytes) return undefined
  const length = localHeaderLength(await zip.read({ start: offset, end: headerEnd }))
  if (length === undefined || offset + length + storedBytes > zip.sizeBytes) return undefined
  return { start: offset + length, end: offset + length + storedBytes }
}
