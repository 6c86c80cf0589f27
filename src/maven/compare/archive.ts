/** Unpacks small entries of an archive, whether it is stored or on the user's machine. */
import { crc32, gunzipSync, inflateRawSync } from 'node:zlib'
import type { EntryText } from '../../api-types/sources.ts'
import { concat, viewOf } from '../../base/bytes.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { decodeUserText } from '../../base/user-text.ts'
import type { ZipEntry } from '../../base/zip-directory.ts'
import { locateData, type ZipSource } from '../../base/zip-reader.ts'
import type { Ids } from '../model/artifact-ids.ts'

export type Archive = { readonly zip: ZipSource; readonly entries: ReadonlyMap<string, ZipEntry> }

/** Size limit of a class or source file. It is unpacked in one step, in about 10 ms at this size. */
const ENTRY_BYTES_MAX = 4 * 1_024 * 1_024

/** One read of this size covers a few hundred classes. */
const READ_AHEAD_BYTES = 1_024 * 1_024

/** With this much to spare, zlib needs only one buffer, and does not take it from a shared pool. */
const SPARE_BYTES = 64 * 1_024

export async function unpackEntry(
  zip: ZipSource,
  entry: ZipEntry,
): Promise<Result<Uint8Array, 'too-large' | 'damaged'>> {
  if (Math.max(entry.sizeBytes, entry.storedBytes) > ENTRY_BYTES_MAX) return err('too-large')
  if (entry.sizeBytes === 0) return ok(new Uint8Array())
  const range = await locateData(zip, entry)
  if (range === undefined || entry.storedBytes === 0) return err('damaged')
  const stored = await zip.read(range)
  try {
    const bytes = entry.method === 'deflated' ? inflate(stored, entry.sizeBytes) : stored
    return crc32(bytes) === entry.crc32 ? ok(bytes) : err('damaged')
  } catch {
    return err('damaged')
  }
}

/** Reads the POM that Maven puts into a jar. Unlike the deployed one, it lists shaded libraries. */
export async function readEmbeddedPom({ zip, entries }: Archive, { groupId, artifactId }: Ids) {
  const entry = entries.get(`META-INF/maven/${groupId}/${artifactId}/pom.xml`)
  const unpacked = entry && (await unpackEntry(zip, entry))
  return unpacked?.ok ? unpacked.value : undefined
}

/** The start of a gzip member without optional fields (RFC 1952). */
const GZIP_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0)

/**
 * Unpacks small entries as the members of one gzip stream, because each call of zlib leaves garbage
 * in the old generation. Those that are missing from the result need `unpackEntry`.
 */
export async function unpackTogether(zip: ZipSource, entries: readonly ZipEntry[]) {
  const unpacked = new Map<ZipEntry, Uint8Array>()
  const members: Uint8Array[] = []
  for (const entry of entries) {
    const isSmall = Math.max(entry.sizeBytes, entry.storedBytes) <= ENTRY_BYTES_MAX
    const range = isSmall && entry.method === 'deflated' && (await locateData(zip, entry))
    if (!range || entry.storedBytes === 0) return unpacked
    const trailer = new Uint8Array(8)
    viewOf(trailer).setUint32(0, entry.crc32, true)
    viewOf(trailer).setUint32(4, entry.sizeBytes, true)
    members.push(concat([GZIP_HEADER, await zip.read(range), trailer]))
  }
  let rest: Uint8Array
  try {
    rest = inflate(
      concat(members),
      entries.reduce((sum, it) => sum + it.sizeBytes, 0),
      gunzipSync,
    )
  } catch {
    return unpacked
  }
  for (const entry of entries) {
    const bytes = rest.subarray(0, entry.sizeBytes)
    if (crc32(bytes) === entry.crc32) unpacked.set(entry, bytes)
    rest = rest.subarray(entry.sizeBytes)
  }
  return unpacked
}

/** Takes the output away from zlib, whose objects would hold it until a full garbage collection. */
function inflate(stored: Uint8Array, sizeBytes: number, unpack = inflateRawSync): Uint8Array {
  const chunkSize = sizeBytes + SPARE_BYTES
  const bytes = unpack(stored, { maxOutputLength: sizeBytes, chunkSize })
  const { buffer, length } = bytes
  const isOwn = buffer instanceof ArrayBuffer && buffer.byteLength === chunkSize
  return isOwn ? new Uint8Array(buffer.transfer(length)) : bytes
}

/** Reads an entry as UTF-8 or UTF-16, or else as Windows-1252, which older sources often use. */
export async function readEntryText(zip: ZipSource, entry: ZipEntry): Promise<EntryText> {
  const bytes = await unpackEntry(zip, entry)
  if (!bytes.ok) return { kind: bytes.error }
  const text = decodeUserText(bytes.value, isUtf8(bytes.value) ? 'utf-8' : 'windows-1252')
  if (text.includes('\0')) return { kind: 'binary' }
  return { kind: 'text', text: text.replace(/\r\n?/g, '\n') }
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}

/** Buffers a source for reading many entries in file order. A read invalidates the last one. */
export function withReadAhead(zip: ZipSource): ZipSource & Disposable {
  let buffer: Uint8Array = new Uint8Array()
  let bufferStart = 0
  return {
    sizeBytes: zip.sizeBytes,
    [Symbol.dispose]: () => zip.release?.(buffer),
    async read({ start, end }) {
      if (start < bufferStart || end > bufferStart + buffer.length) {
        const bufferEnd = Math.min(zip.sizeBytes, Math.max(end, start + READ_AHEAD_BYTES))
        const next = await zip.read({ start, end: bufferEnd })
        zip.release?.(buffer)
        buffer = next
        bufferStart = start
      }
      return buffer.subarray(start - bufferStart, end - bufferStart)
    },
  }
}
