/** Reads inside a stored jar, without reading all of it. */
import type { BlobStore, ByteRange } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectory,
  TAIL_BYTES,
  type ZipEntry,
} from '../../../base/zip-directory.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { bytesOf, type Source } from '../../store/content.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'

export type StoredJar = {
  readonly source: Source
  readonly sizeBytes: number
  readonly entries: ReadonlyMap<string, ZipEntry>
}

/** The largest SDKs that come as one jar. */
const ENTRIES_MAX = 150_000
const DIRECTORY_BYTES_MAX = 16 * 1_024 * 1_024

/** Parsed within a few milliseconds; then other requests have their turn. */
const ENTRIES_PER_TURN = 4_000

const READS_AT_ONCE = 2
const READS_WAITING_MAX = 128

/**
 * The directory is about a tenth of a jar. It is worth getting with the first read, since a second
 * one brings the whole jar into the blob cache.
 */
const FIRST_READ_SHARE = 1 / 6
const FIRST_READ_BYTES_MAX = 2 * 1_024 * 1_024

type JarFile = { readonly place: RecordKey; readonly stored: StoredFile }

/** Reads the directories of jars, a few at a time. Pages and the search index share one. */
export class JarReader {
  readonly #store: ArtifactStore
  readonly #sleep: (ms: number) => Promise<void>
  readonly #reads = new Semaphore(READS_AT_ONCE, READS_WAITING_MAX)

  constructor(store: ArtifactStore, sleep: (ms: number) => Promise<void>) {
    this.#store = store
    this.#sleep = sleep
  }

  async read(file: JarFile): Promise<Result<StoredJar, Refusal>> {
    const jar = await this.#reads.take(() => this.#read(file))
    return jar ?? err(refusal('unavailable', 'Many jars are being opened. Try again.'))
  }

  async #read({ place, stored }: JarFile): Promise<Result<StoredJar, Refusal>> {
    const store = this.#store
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
    if (end - start > DIRECTORY_BYTES_MAX) return err(tooManyEntries(place))
    const directory =
      start >= tailStart
        ? ok(tail.value.subarray(start - tailStart, end - tailStart))
        : await bytesOf(store.blobs, source.value, { start, end })
    if (!directory.ok) return directory
    const entries = new Map<string, ZipEntry>()
    let count = 0
    for (const [name, entry] of parseDirectory(directory.value, prefix)) {
      if (++count > ENTRIES_MAX) return err(tooManyEntries(place))
      entries.set(name, entry)
      if (count % ENTRIES_PER_TURN === 0) await this.#sleep(0)
    }
    return ok({ source: source.value, sizeBytes, entries })
  }
}

function tooManyEntries({ path }: RecordKey): Refusal {
  return refusal('invalid', `${path} has too many entries to be opened here.`)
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
