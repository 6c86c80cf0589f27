import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { type Entry, fromRandomAccessReaderPromise, RandomAccessReader, type ZipFile } from 'yauzl'
import { noteDiscardedBuffer } from '../base/garbage-collector.process.ts'
import { type DirectoryLocation, locateDirectory, TAIL_BYTES } from '../base/zip-directory.ts'

/**
 * Opens a zip file. Like Java, it accepts a prepended shell script, as in Spring Boot's "fully
 * executable" jars. The caller must close the file.
 */
export async function openZip(path: string): Promise<ZipFile> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const tail = Buffer.alloc(Math.min(size, TAIL_BYTES))
    await file.read(tail, 0, tail.length, size - tail.length)
    const directory = locateDirectory(tail, size) ?? NO_DIRECTORY
    const reader = new ZipReader(path, file, directory)
    return await fromRandomAccessReaderPromise(reader, size - directory.prefix, OPTIONS)
  } catch (cause) {
    await file.close()
    throw cause
  }
}

/**
 * Streams an entry's content. Rejects at the end if its CRC-32 is wrong, since yauzl checks only the
 * length.
 */
export async function* streamEntry(zip: ZipFile, entry: Entry): AsyncGenerator<Buffer> {
  let sum = 0
  for await (const chunk of (await zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
    sum = crc32(chunk, sum)
    yield chunk
    noteDiscardedBuffer(chunk.length)
  }
  if (sum !== entry.crc32) throw new Error(`${entry.fileName} is damaged`)
}

/**
 * Reads a whole entry, or no bytes if it is missing. Rejects if the entry is damaged or larger than
 * `bytesMax`.
 */
export async function readEntry(
  zip: ZipFile,
  entry: Entry | undefined,
  bytesMax: number,
): Promise<Buffer> {
  if (entry === undefined) return Buffer.alloc(0)
  if (entry.uncompressedSize > bytesMax) {
    throw new Error(`${entry.fileName} has ${entry.uncompressedSize} bytes, ${bytesMax} at most`)
  }
  return buffer(streamEntry(zip, entry))
}

/**
 * Reads at most `bytesMax` bytes of an entry, or no bytes if it is missing. Like Java, it ignores
 * the CRC-32, so use it only to look into a jar, and never to copy content.
 */
export async function readEntryStart(
  zip: ZipFile,
  entry: Entry | undefined,
  bytesMax: number,
): Promise<Buffer> {
  if (entry === undefined) return Buffer.alloc(0)
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of (await zip.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    sizeBytes += chunk.length
    if (sizeBytes >= bytesMax) break
  }
  return Buffer.concat(chunks).subarray(0, bytesMax)
}

const OPTIONS = { autoClose: false, lazyEntries: true }

/** Placeholder for a directory that cannot be located. yauzl then reports the damaged file. */
const NO_DIRECTORY: DirectoryLocation = { start: 0, end: 0, prefix: 0 }

/** Maximum bytes of the directory that are read in one piece: about 150,000 entries. */
const PIECE_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * Number of reads from memory, about a millisecond of work, after which the reader yields to the
 * event loop.
 */
const READS_PER_TURN = 500

/**
 * Reads a file as if it began after its prefix. yauzl makes two small reads for each directory
 * entry, so these are served from memory.
 */
class ZipReader extends RandomAccessReader {
  readonly #path: string
  readonly #file: FileHandle
  readonly #directory: DirectoryLocation
  #piece: { readonly start: number; readonly bytes: Buffer } = { start: 0, bytes: Buffer.alloc(0) }
  #readCount = 0

  constructor(path: string, file: FileHandle, directory: DirectoryLocation) {
    super()
    this.#path = path
    this.#file = file
    this.#directory = directory
  }

  override _readStreamForRange(start: number, end: number): Readable {
    const { prefix } = this.#directory
    return createReadStream(this.#path, { start: start + prefix, end: end + prefix - 1 })
  }

  override read(
    buffer: Buffer,
    offset: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead?: number) => void,
  ): void {
    const target = buffer.subarray(offset, offset + length)
    this.#readInto(target, position + this.#directory.prefix).then(
      (bytesRead) => done(null, bytesRead),
      done,
    )
  }

  override close(done: (error: Error | null) => void): void {
    this.#file.close().then(() => done(null), done)
  }

  async #readInto(target: Buffer, start: number): Promise<number> {
    const end = start + target.length
    if (start < this.#directory.start || end > this.#directory.end) {
      return (await this.#file.read(target, 0, target.length, start)).bytesRead
    }
    this.#readCount++
    if (this.#readCount % READS_PER_TURN === 0) await setImmediate()
    let piece = this.#piece
    if (start < piece.start || end > piece.start + piece.bytes.length) {
      const bytes = Buffer.alloc(Math.min(this.#directory.end - start, PIECE_BYTES_MAX))
      const { bytesRead } = await this.#file.read(bytes, 0, bytes.length, start)
      piece = { start, bytes: bytes.subarray(0, bytesRead) }
      this.#piece = piece
    }
    return piece.bytes.copy(target, 0, start - piece.start)
  }
}
