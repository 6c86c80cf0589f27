/** Reads OSV's export, a zip file with one `<id>.json` for each record, from the blob store. */

import { inflateRawSync } from 'node:zlib'
import { crc32 } from '../../../base/hash.ts'
import type { Digest } from '../../../base/ids.ts'
import { parseJson } from '../../../base/json.ts'
import type { BlobStore } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectory,
  TAIL_BYTES,
  type ZipEntry,
} from '../../../base/zip-directory.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { bytesOf } from '../../store/content.ts'

/** Thirty times what OSV has for Maven. Every node keeps about a kilobyte of each. */
const RECORDS_MAX = 200_000
const DIRECTORY_BYTES_MAX = 32 * 1_024 * 1_024

/** The largest real records have some hundred kilobytes. */
const RECORD_BYTES_MAX = 4 * 1_024 * 1_024

/** Of all records together, unpacked: bounds the time that a small archive can take. */
const UNPACKED_BYTES_MAX = 2 * 1_024 * 1_024 * 1_024

/** One read of the blob store serves the thousands of records within it. */
const WINDOW_BYTES = 4 * 1_024 * 1_024

/** Not the `__MACOSX/._name.json` that macOS adds when it packs a folder. */
const RECORD_NAME = /(?:^|\/)[^./][^/]*\.json$/i

export type Archive = { readonly digest: Digest; readonly sizeBytes: number }

export class OsvExport {
  readonly #blobs: BlobStore
  readonly #archive: Archive
  readonly #windowBytes: number
  #window: { readonly start: number; readonly bytes: Uint8Array } | undefined

  /** With `isReadWhole` it reads ahead. */
  constructor(blobs: BlobStore, archive: Archive, isReadWhole: boolean) {
    this.#blobs = blobs
    this.#archive = archive
    this.#windowBytes = isReadWhole ? WINDOW_BYTES : 0
  }

  /** The files of the records, in the order in which they are stored. */
  async entries(): Promise<Result<ZipEntry[], Refusal>> {
    const { sizeBytes } = this.#archive
    const tail = await this.#bytes(Math.max(0, sizeBytes - TAIL_BYTES), sizeBytes)
    if (!tail.ok) return tail
    const place = locateDirectory(tail.value, sizeBytes)
    if (place === undefined) return invalid('It is cut off, or no zip file')
    if (place.end - place.start > DIRECTORY_BYTES_MAX) return invalid(TOO_MANY)
    const directory = await this.#bytes(place.start, place.end)
    if (!directory.ok) return directory
    const entries: ZipEntry[] = []
    const files = parseDirectory(directory.value, place.prefix)
    let next = files.next()
    for (; !next.done; next = files.next()) {
      const [name, entry] = next.value
      if (RECORD_NAME.test(name)) entries.push(entry)
    }
    const isWhole = next.value
    if (!isWhole) return invalid('Its list of files is damaged')
    const unpackedBytes = entries.reduce((sum, entry) => sum + entry.sizeBytes, 0)
    if (entries.length > RECORDS_MAX || unpackedBytes > UNPACKED_BYTES_MAX) return invalid(TOO_MANY)
    return ok(entries.sort((a, b) => a.offset - b.offset))
  }

  /** The JSON of a file; undefined when it is intact, but too large or no JSON. */
  async json(entry: ZipEntry): Promise<Result<unknown, Refusal>> {
    const { offset, storedBytes, sizeBytes } = entry
    if (Math.max(sizeBytes, storedBytes) > RECORD_BYTES_MAX) return ok(undefined)
    const header = await this.#bytes(offset, offset + LOCAL_HEADER.bytes)
    if (!header.ok) return header
    const headerBytes = localHeaderLength(header.value)
    if (headerBytes === undefined) return invalid(DAMAGED)
    const stored = await this.#bytes(offset + headerBytes, offset + headerBytes + storedBytes)
    if (!stored.ok) return stored
    const bytes = unpack(entry, stored.value)
    if (bytes === undefined || crc32(bytes) !== entry.crc32) return invalid(DAMAGED)
    return ok(parseJson(decodeUserText(bytes)))
  }

  async #bytes(start: number, end: number): Promise<Result<Uint8Array, Refusal>> {
    const { digest, sizeBytes } = this.#archive
    if (end > sizeBytes) return invalid(DAMAGED)
    if (start === end) return ok(new Uint8Array())
    let window = this.#window
    if (window === undefined || start < window.start || end > window.start + window.bytes.length) {
      const range = { start, end: Math.min(sizeBytes, Math.max(end, start + this.#windowBytes)) }
      const read = await bytesOf(this.#blobs, { kind: 'blob', digest }, range)
      if (!read.ok) return read
      window = { start, bytes: read.value }
      this.#window = window
    }
    return ok(window.bytes.subarray(start - window.start, end - window.start))
  }
}

function unpack({ method, sizeBytes }: ZipEntry, stored: Uint8Array): Uint8Array | undefined {
  if (method !== 'deflated') return method === 'stored' ? stored : undefined
  try {
    return inflateRawSync(stored, { maxOutputLength: Math.max(1, sizeBytes) })
  } catch {
    return undefined
  }
}

const DAMAGED = 'A file in it is damaged or encrypted'
const TOO_MANY = `It has more than ${RECORDS_MAX} records, or more than 2 GB of them`

function invalid(clause: string): Result<never, Refusal> {
  return err(refusal('invalid', `${clause}.`))
}
