/** Reads OSV's export, a zip file with one `<id>.json` for each record, from the blob store. */

import type { Digest } from '../../../base/ids.ts'
import { parseJson } from '../../../base/json.ts'
import type { BlobStore, ByteRange } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import type { ZipEntry } from '../../../base/zip-directory.ts'
import {
  locateData,
  readDirectory,
  type ZipFault,
  type ZipSource,
} from '../../../base/zip-reader.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { readContent } from '../../store/content.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import { unpackSmall } from '../archive/zip-entries.ts'

/** Limit on records, thirty times OSV's count for Maven. Each takes about 1 KB on every node. */
const RECORDS_MAX = 200_000
/** Size limit of the zip file's central directory, which is read into memory. */
const DIRECTORY_BYTES_MAX = 32 * 1_024 * 1_024

/** Size limit of one record. The largest real records have a few hundred kilobytes. */
const RECORD_BYTES_MAX = 4 * 1_024 * 1_024

/** Limit on the total unpacked size, which bounds the time spent on a highly compressed archive. */
const UNPACKED_BYTES_MAX = 2 * 1_024 * 1_024 * 1_024

/** Read-ahead size. One blob store read then serves thousands of records. */
const WINDOW_BYTES = 4 * 1_024 * 1_024

/** Matches record files, but not the `__MACOSX/._name.json` files that macOS adds to a zip file. */
const RECORD_NAME = /(?:^|\/)[^./][^/]*\.json$/i

export type Archive = { readonly digest: Digest; readonly sizeBytes: number }

export class OsvExport {
  readonly #blobs: BlobStore
  readonly #archive: Archive
  readonly #zip: ZipSource
  readonly #windowBytes: number
  #window: { readonly start: number; readonly bytes: Uint8Array } | undefined

  /** Set `readsAhead` when all records will be read in order. */
  constructor(blobs: BlobStore, archive: Archive, readsAhead: boolean) {
    this.#blobs = blobs
    this.#archive = archive
    this.#zip = { sizeBytes: archive.sizeBytes, read: (range) => this.#readRange(range) }
    this.#windowBytes = readsAhead ? WINDOW_BYTES : 0
  }

  /** Returns the file names and zip entries of the records, in stored order. */
  async entries(): Promise<Result<(readonly [string, ZipEntry])[], Refusal>> {
    const read = await orRefusal(readDirectory(this.#zip, { bytesMax: DIRECTORY_BYTES_MAX }))
    if (!read.ok) return read
    const files = read.value
    if (!files.ok) return invalid(FAULTS[files.error])
    const entries = files.value.filter(([name]) => RECORD_NAME.test(name))
    const unpackedBytes = entries.reduce((sum, [, entry]) => sum + entry.sizeBytes, 0)
    if (entries.length > RECORDS_MAX || unpackedBytes > UNPACKED_BYTES_MAX) return invalid(TOO_MANY)
    return ok(entries.sort(([, a], [, b]) => a.offset - b.offset))
  }

  /**
   * Reads and parses an entry. Returns undefined if it is too large or not JSON, and fails if it is
   * damaged.
   */
  async json(entry: ZipEntry): Promise<Result<unknown, Refusal>> {
    const { storedBytes, sizeBytes } = entry
    if (Math.max(sizeBytes, storedBytes) > RECORD_BYTES_MAX) return ok(undefined)
    const bytes = await orRefusal(this.#unpack(entry))
    if (!bytes.ok) return bytes
    return bytes.value ? ok(parseJson(decodeUserText(bytes.value))) : invalid(DAMAGED)
  }

  async #unpack(entry: ZipEntry): Promise<Uint8Array | undefined> {
    const data = await locateData(this.#zip, entry)
    if (data === undefined) return undefined
    // zlib rejects an output limit of 0.
    const bytesMax = Math.max(1, entry.sizeBytes)
    return unpackSmall(entry, await this.#readRange(data), bytesMax)
  }

  async #readRange({ start, end }: ByteRange): Promise<Uint8Array> {
    const { digest, sizeBytes } = this.#archive
    if (start === end) return new Uint8Array()
    let window = this.#window
    if (window === undefined || start < window.start || end > window.start + window.bytes.length) {
      const readAheadEnd = Math.max(end, start + this.#windowBytes)
      const range = { start, end: Math.min(sizeBytes, readAheadEnd) }
      const read = await readContent(this.#blobs, { kind: 'blob', digest }, range)
      window = { start, bytes: orThrow(read) }
      this.#window = window
    }
    return window.bytes.subarray(start - window.start, end - window.start)
  }
}

const DAMAGED = 'A file in it is damaged or encrypted'
const TOO_MANY = `It has more than ${RECORDS_MAX} records, or more than 2 GB of them`

const FAULTS: Readonly<Record<ZipFault, string>> = {
  'no-zip': 'It is truncated or is not a zip file',
  'too-many': TOO_MANY,
  damaged: 'Its list of files is damaged',
}

function invalid(clause: string): Result<never, Refusal> {
  return err(refusal('invalid', `${clause}.`))
}
