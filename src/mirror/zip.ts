import { type FileHandle, open } from 'node:fs/promises'
import { type Entry, openPromise } from 'yauzl'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import { LOCAL_HEADER, localHeaderLength } from '../base/zip-directory.ts'
import type { ZipEntry } from '../bundle-format/index.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'

/** Read-ahead size, so that small files do not each need a disk read. */
const BLOCK_BYTES = 1_024 * 1_024

/** Maximum zip entries. A part has at most 10,000 files and a few documents. */
const ENTRIES_MAX = 20_000

/** Thrown when an entry cannot be read because the zip file is damaged or truncated. */
export class DamagedZipError extends Error {}

/** Reads a zip file with uncompressed (stored) entries, one entry at a time. */
export class StoredZip {
  readonly entries: ReadonlyMap<string, ZipEntry>
  readonly #file: FileHandle
  #block = { start: 0, bytes: Buffer.alloc(0) }

  private constructor(file: FileHandle, entries: ReadonlyMap<string, ZipEntry>) {
    this.#file = file
    this.entries = entries
  }

  static async open(path: string): Promise<Result<StoredZip, Failure>> {
    const entries = await readCentralDirectory(path)
    return entries.ok ? ok(new StoredZip(await open(path, 'r'), entries.value)) : entries
  }

  /**
   * Streams an entry's content. The yielded buffers are never reused. Throws a `DamagedZipError` if
   * the zip file is truncated or its headers are inconsistent.
   */
  async *streamEntry(name: string): AsyncGenerator<Buffer, undefined> {
    const entry = this.entries.get(name)
    if (entry === undefined) throw new DamagedZipError(`${name} is missing`)
    const headerBytes = localHeaderLength(await this.#readAt(entry.offset, LOCAL_HEADER.bytes))
    if (headerBytes === undefined) throw new DamagedZipError(`${name} has an invalid ZIP header`)
    const contentOffset = entry.offset + headerBytes
    for (let doneBytes = 0; doneBytes < entry.sizeBytes;) {
      const piece = await this.#readAt(contentOffset + doneBytes, 1, entry.sizeBytes - doneBytes)
      doneBytes += piece.length
      yield piece
    }
  }

  /** Reads a small entry into memory. Returns undefined if the entry is missing. */
  async readEntry(name: string, bytesMax: number): Promise<Buffer | undefined> {
    const entry = this.entries.get(name)
    if (entry === undefined) return undefined
    if (entry.sizeBytes > bytesMax)
      throw new DamagedZipError(`${name} has ${entry.sizeBytes} bytes`)
    const pieces: Buffer[] = []
    for await (const piece of this.streamEntry(name)) pieces.push(piece)
    return Buffer.concat(pieces)
  }

  async close(): Promise<void> {
    await this.#file.close()
  }

  /** Reads at least `bytesMin` and at most `bytesMax` bytes at `offset`. */
  async #readAt(offset: number, bytesMin: number, bytesMax = bytesMin): Promise<Buffer> {
    const { start, bytes } = this.#block
    const from = offset - start
    if (from < 0 || from + bytesMin > bytes.length) {
      const block = Buffer.allocUnsafe(BLOCK_BYTES)
      const { bytesRead } = await this.#file.read(block, 0, BLOCK_BYTES, offset)
      if (bytesRead < bytesMin) throw new DamagedZipError('it is truncated')
      this.#block = { start: offset, bytes: block.subarray(0, bytesRead) }
      return this.#block.bytes.subarray(0, bytesMax)
    }
    return bytes.subarray(from, from + bytesMax)
  }
}

/**
 * Reads the central directory. Rejects duplicate names, names that escape the archive, and
 * compressed entries, which indicate that another program repacked the file.
 */
async function readCentralDirectory(
  path: string,
): Promise<Result<ReadonlyMap<string, ZipEntry>, Failure>> {
  const entries = new Map<string, ZipEntry>()
  try {
    const zip = await openPromise(path, { autoClose: false, lazyEntries: true })
    try {
      if (zip.entryCount > ENTRIES_MAX)
        return damaged(path, `it contains too many files (${zip.entryCount})`)
      for await (const entry of zip.eachEntry()) {
        const damage = findDamage(entry, entries)
        if (damage !== undefined) return damaged(path, damage)
        const { uncompressedSize: sizeBytes, crc32, relativeOffsetOfLocalHeader: offset } = entry
        entries.set(entry.fileName, { name: entry.fileName, sizeBytes, crc32, offset })
      }
      return ok(entries)
    } finally {
      zip.close()
    }
  } catch (cause) {
    // Only a failed system call is a file problem. The zip library's errors have no common type.
    if (cause instanceof Error && 'syscall' in cause) return err(fileFailure(path, cause))
    return damaged(path, errorMessage(cause))
  }
}

function findDamage(entry: Entry, others: ReadonlyMap<string, ZipEntry>): string | undefined {
  const { fileName, compressionMethod, compressedSize, uncompressedSize } = entry
  if (others.has(fileName)) return `it contains two files named ${fileName}`
  if (!Number.isSafeInteger(entry.relativeOffsetOfLocalHeader)) {
    return `${fileName} has an invalid ZIP header`
  }
  const isStored = compressionMethod === 0 && compressedSize === uncompressedSize
  return isStored
    ? undefined
    : `${fileName} is compressed, which means that another program has repacked the archive`
}

export function damaged(path: string, why: string): Result<never, Failure> {
  return err(refused(`${path} is damaged or not a bundle part: ${why}`, 'Copy it again.'))
}
