import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { fromRandomAccessReaderPromise, openPromise, RandomAccessReader, type ZipFile } from 'yauzl'

/**
 * Opens a jar as Java does: also one with a shell script in front of it, such as a "fully
 * executable" jar of Spring Boot. The caller closes it.
 */
export async function openZip(path: string): Promise<ZipFile> {
  const file = await open(path)
  try {
    const { size } = await file.stat()
    const prefix = await prefixLengthOf(file, size)
    if (prefix > 0) {
      const reader = new OffsetReader(path, file, prefix)
      return await fromRandomAccessReaderPromise(reader, size - prefix, OPTIONS)
    }
  } catch (cause) {
    await file.close()
    throw cause
  }
  await file.close()
  return openPromise(path, OPTIONS)
}

const OPTIONS = { autoClose: false, lazyEntries: true }

/** How far the central directory lies behind the offset that the archive records for it. */
async function prefixLengthOf(file: FileHandle, size: number): Promise<number> {
  const tail = Buffer.alloc(Math.min(size, END_BYTES + COMMENT_BYTES_MAX))
  await file.read(tail, 0, tail.length, size - tail.length)
  const at = tail.lastIndexOf(END_SIGNATURE, -END_BYTES)
  if (at < 0 || tail.length < END_BYTES) return 0
  const start = size - tail.length + at - tail.readUInt32LE(at + 12)
  const prefix = start - tail.readUInt32LE(at + 16)
  if (prefix <= 0) return 0
  // In zip64 further records lie between the directory and its end.
  const { buffer } = await file.read(Buffer.alloc(4), 0, 4, start)
  return buffer.equals(DIRECTORY_SIGNATURE) ? prefix : 0
}

/** The "end of central directory" record of the zip format, and a record of that directory. */
const END_SIGNATURE = Buffer.from([0x50, 0x4b, 5, 6])
const DIRECTORY_SIGNATURE = Buffer.from([0x50, 0x4b, 1, 2])
const END_BYTES = 22
const COMMENT_BYTES_MAX = 0xffff

/** Reads a file as if it began at `offset`. */
class OffsetReader extends RandomAccessReader {
  readonly #path: string
  readonly #file: FileHandle
  readonly #offset: number

  constructor(path: string, file: FileHandle, offset: number) {
    super()
    this.#path = path
    this.#file = file
    this.#offset = offset
  }

  override _readStreamForRange(start: number, end: number): Readable {
    const range = { start: start + this.#offset, end: end + this.#offset - 1 }
    return createReadStream(this.#path, range)
  }

  override read(
    buffer: Buffer,
    at: number,
    length: number,
    position: number,
    done: (error: Error | null, bytesRead?: number) => void,
  ): void {
    const reading = this.#file.read(buffer, at, length, position + this.#offset)
    reading.then(({ bytesRead }) => done(null, bytesRead), done)
  }

  override close(done: (error: Error | null) => void): void {
    this.#file.close().then(() => done(null), done)
  }
}
