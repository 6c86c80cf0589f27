/** Reads inside a stored jar, without reading all of it. */
import type { BlobStore, ByteRange } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { bytesOf, type Source } from '../store/content.ts'
import type { ArtifactStore, RecordKey, StoredFile } from '../store/store.ts'
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectory,
  TAIL_BYTES,
  type ZipEntry,
} from './zip-directory.ts'

export type StoredJar = {
  readonly source: Source
  readonly sizeBytes: number
  readonly entries: ReadonlyMap<string, ZipEntry>
}

/** Some 150,000 entries: the largest SDKs that come as one jar. */
const DIRECTORY_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * The directory is about a tenth of a jar. It is worth getting with the first read, since a second
 * one brings the whole jar into the blob cache.
 */
const FIRST_READ_SHARE = 1 / 6
const FIRST_READ_BYTES_MAX = 2 * 1_024 * 1_024

export async function readJar(
  store: ArtifactStore,
  { place, stored }: { readonly place: RecordKey; readonly stored: StoredFile },
): Promise<Result<StoredJar, Refusal>> {
  const source = await store.sourceOf(place, stored)
  if (!source.ok) return source
  const { sizeBytes } = stored.record
  const share = Math.min(Math.ceil(sizeBytes * FIRST_READ_SHARE), FIRST_READ_BYTES_MAX)
  const tailStart = Math.max(0, sizeBytes - Math.max(share, TAIL_BYTES))
  const tail = await bytesOf(store.blobs, source.value, { start: tailStart, end: sizeBytes })
  if (!tail.ok) return tail
  const found = locateDirectory(tail.value, sizeBytes)
  if (found === undefined) return err(refusal('invalid', `${place.path} is not a jar.`))
  const { start, end, prefix } = found
  if (end - start > DIRECTORY_BYTES_MAX) {
    return err(refusal('invalid', `${place.path} has too many entries to be opened here.`))
  }
  const directory =
    start >= tailStart
      ? ok(tail.value.subarray(start - tailStart, end - tailStart))
      : await bytesOf(store.blobs, source.value, { start, end })
  if (!directory.ok) return directory
  return ok({ source: source.value, sizeBytes, entries: parseDirectory(directory.value, prefix) })
}

/** Where the entry's bytes are in the jar, as they are stored. */
export async function rangeOfEntry(
  blobs: BlobStore,
  { source, sizeBytes }: StoredJar,
  { offset, storedBytes, method }: ZipEntry,
): Promise<Result<ByteRange, Refusal>> {
  const headerEnd = offset + LOCAL_HEADER.bytes
  if (method === 'other' || headerEnd > sizeBytes) return err(UNREADABLE)
  const header = await bytesOf(blobs, source, { start: offset, end: headerEnd })
  if (!header.ok) return header
  const length = localHeaderLength(header.value)
  if (length === undefined || offset + length + storedBytes > sizeBytes) return err(UNREADABLE)
  return ok({ start: offset + length, end: offset + length + storedBytes })
}

const UNREADABLE = refusal('invalid', 'This entry of the jar is damaged or encrypted.')
