/** Reads the entries of a stored jar without reading the whole jar. */
import type { BlobStore, ByteRange } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import {
  locateData,
  readDirectory,
  type ZipFault,
  type ZipSource,
} from '../../../base/zip-reader.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { readContent, type Source } from '../../store/content.ts'
import type { RecordKey } from '../../store/partition-key.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore, StoredFile } from '../../store/store.ts'

export type StoredJar = {
  readonly source: Source
  readonly sizeBytes: number
  readonly entries: ReadonlyMap<string, ZipEntry>
}

/** Limits of a jar's zip directory, sized for the largest SDKs that ship as a single jar. */
export const DIRECTORY_LIMITS = { entriesMax: 150_000, bytesMax: 16 * 1_024 * 1_024 }

const CONCURRENT_READS_MAX = 2
const READS_WAITING_MAX = 128

/**
 * Share of the jar that the first read fetches. It should cover the zip directory, which is about a
 * tenth of a jar. Otherwise a second read is needed, which may load the whole jar into the blob
 * cache.
 */
const FIRST_READ_SHARE = 1 / 6
const FIRST_READ_BYTES_MAX = 2 * 1_024 * 1_024

type JarFile = { readonly place: RecordKey; readonly stored: StoredFile }

/**
 * Reads the zip directories of jars, a few at a time. Web pages and indexing share one instance.
 */
export class JarReader {
  readonly #store: ArtifactStore
  readonly #sleep: (ms: number) => Promise<void>
  readonly #reads = new Semaphore(CONCURRENT_READS_MAX, READS_WAITING_MAX)

  constructor(store: ArtifactStore, sleep: (ms: number) => Promise<void>) {
    this.#store = store
    this.#sleep = sleep
  }

  async read(file: JarFile): Promise<Result<StoredJar, Refusal>> {
    const jar = await this.#reads.run(() => this.#read(file))
    return jar ?? err(refusal('unavailable', 'Too many jars are being opened. Try again.'))
  }

  async #read({ place, stored }: JarFile): Promise<Result<StoredJar, Refusal>> {
    const store = this.#store
    const source = await store.readSource(place, stored)
    if (!source.ok) return source
    const { sizeBytes } = stored.record
    const firstReadBytes = Math.min(Math.ceil(sizeBytes * FIRST_READ_SHARE), FIRST_READ_BYTES_MAX)
    const read = await orRefusal(
      readDirectory(zipSourceOf(store.blobs, source.value, sizeBytes), {
        ...DIRECTORY_LIMITS,
        firstReadBytes,
        pause: () => this.#sleep(0),
      }),
    )
    if (!read.ok) return read
    const entries = read.value
    if (!entries.ok) {
      return err(refusal('invalid', `${place.path} ${ERROR_MESSAGES[entries.error]}.`))
    }
    return ok({ source: source.value, sizeBytes, entries: new Map(entries.value) })
  }
}

const ERROR_MESSAGES: Readonly<Record<ZipFault, string>> = {
  'no-zip': 'is not a jar',
  'too-many': 'has too many entries for the server to open',
  damaged: 'has a damaged list of entries',
}

export function zipSourceOf(blobs: BlobStore, source: Source, sizeBytes: number): ZipSource {
  return { sizeBytes, read: async (range) => orThrow(await readContent(blobs, source, range)) }
}

/** Returns the byte range of an entry's data in the jar, before decompression. */
export async function locateEntry(
  blobs: BlobStore,
  { source, sizeBytes }: StoredJar,
  entry: ZipEntry,
): Promise<Result<ByteRange, Refusal>> {
  const range = await orRefusal(locateData(zipSourceOf(blobs, source, sizeBytes), entry))
  if (!range.ok) return range
  return range.value === undefined ? err(UNREADABLE) : ok(range.value)
}

const UNREADABLE = refusal('invalid', 'This entry of the jar is damaged or encrypted.')
