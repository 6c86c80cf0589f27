/** Reads zip files that may lie inside each other, in bounded memory. */
import { createHash } from 'node:crypto'
import { concat } from '../../../base/bytes.ts'
import type { ByteRange } from '../../../base/port.ts'
import {
  LOCAL_HEADER,
  localHeaderLength,
  locateDirectory,
  parseDirectory,
  TAIL_BYTES,
  type ZipEntry,
} from '../../../base/zip-directory.ts'

/** A piece is valid only until the next one is asked for. */
export type Pieces = AsyncIterable<Uint8Array>

/** A file that can be read at any place. */
export type Archive = { readonly sizeBytes: number; read(range: ByteRange): Pieces }

/** Throws `Unreadable` for bytes that are not deflated. */
export type Inflate = (deflated: Pieces) => Pieces

/** The archive is damaged or over a limit. The message completes a sentence that begins with it. */
export class Unreadable extends Error {}

/** That of the largest SDKs that come as one jar. */
const DIRECTORY_BYTES_MAX = 16 * 1_024 * 1_024

/** Nine of ten libraries are smaller. A larger one is read from its parent again for each entry. */
const IN_MEMORY_BYTES_MAX = 8 * 1_024 * 1_024

/** Opens the archives of one file. Together they may unpack `bytesMax`, which stops a zip bomb. */
export class ArchiveReader {
  readonly #inflate: Inflate
  #bytesLeft: number

  constructor(inflate: Inflate, bytesMax: number) {
    this.#inflate = inflate
    this.#bytesLeft = bytesMax
  }

  get isExhausted(): boolean {
    return this.#bytesLeft < 0
  }

  async entries(archive: Archive): Promise<Iterable<[string, ZipEntry]>> {
    const { sizeBytes } = archive
    const tailStart = Math.max(0, sizeBytes - TAIL_BYTES)
    const tail = await collect(archive.read({ start: tailStart, end: sizeBytes }))
    const found = locateDirectory(tail, sizeBytes)
    if (found === undefined) throw new Unreadable('is no zip file')
    const { start, end, prefix } = found
    if (end - start > DIRECTORY_BYTES_MAX) throw new Unreadable('has too many entries')
    this.#spend(end - start)
    const directory =
      start >= tailStart
        ? tail.subarray(start - tailStart, end - tailStart)
        : await collect(archive.read({ start, end }))
    return parseDirectory(directory, prefix)
  }

  /** All bytes of an entry of at most `bytesMax`. */
  async bytes(parent: Archive, entry: ZipEntry, bytesMax: number): Promise<Uint8Array> {
    if (entry.sizeBytes > bytesMax) throw new Unreadable('is too large')
    const file = await this.#open(parent, entry)
    return collect(file.read({ start: 0, end: file.sizeBytes }))
  }

  /** An entry that is an archive itself, with its checksum. */
  async nested(parent: Archive, entry: ZipEntry): Promise<{ archive: Archive; sha1: string }> {
    const file = await this.#open(parent, entry)
    const { sizeBytes } = file
    const bytes = sizeBytes <= IN_MEMORY_BYTES_MAX ? new Uint8Array(sizeBytes) : undefined
    const sum = createHash('sha1')
    let length = 0
    for await (const piece of file.read({ start: 0, end: sizeBytes })) {
      sum.update(piece)
      bytes?.set(piece, length)
      length += piece.length
    }
    return { archive: bytes ? inMemory(bytes) : file, sha1: sum.digest('hex') }
  }

  async #open(parent: Archive, entry: ZipEntry): Promise<Archive> {
    const { offset, storedBytes, sizeBytes, method } = entry
    const headerEnd = offset + LOCAL_HEADER.bytes
    if (method === 'other' || headerEnd > parent.sizeBytes) throw new Unreadable(DAMAGED)
    const length = localHeaderLength(await collect(parent.read({ start: offset, end: headerEnd })))
    const data = { start: offset + (length ?? 0), end: offset + (length ?? 0) + storedBytes }
    if (length === undefined || data.end > parent.sizeBytes) throw new Unreadable(DAMAGED)
    if (method === 'deflated') {
      return { sizeBytes, read: (range) => this.#part(this.#inflate(parent.read(data)), range) }
    }
    return {
      sizeBytes: storedBytes,
      read: ({ start, end }) => {
        const pieces = parent.read({ start: data.start + start, end: data.start + end })
        return this.#part(pieces, { start: 0, end: end - start })
      },
    }
  }

  /** Exactly the bytes of the range, whatever size the directory has claimed. */
  async *#part(pieces: Pieces, { start, end }: ByteRange): Pieces {
    if (start === end) return
    let at = 0
    for await (const piece of pieces) {
      this.#spend(piece.length)
      if (at + piece.length > start) yield piece.subarray(Math.max(0, start - at), end - at)
      at += piece.length
      if (at >= end) return
    }
    throw new Unreadable(DAMAGED)
  }

  #spend(bytes: number): void {
    this.#bytesLeft -= bytes
    if (this.isExhausted) throw new Unreadable('unpacks to too many bytes')
  }
}

export const DAMAGED = 'is damaged or encrypted'

export function inMemory(bytes: Uint8Array): Archive {
  return {
    sizeBytes: bytes.length,
    async *read({ start, end }) {
      yield bytes.subarray(start, end)
    },
  }
}

async function collect(pieces: Pieces): Promise<Uint8Array> {
  const copies: Uint8Array[] = []
  for await (const piece of pieces) copies.push(new Uint8Array(piece))
  return concat(copies)
}
