import { createReadStream } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import type { Readable } from 'node:stream'
import { fromRandomAccessReaderPromise, openPromise, RandomAccessReader, type ZipFile } from 'yauzl'
import { locateDirectory, TAIL_BYTES } from '../base/zip-directory.ts'

/**
 * Opens a zip file. Like Java, it accepts a prepended shell script, as in Spring Boot's "fully
 * executable" jars. The caller must close the file.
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

/**
 * Returns the length of the data before the archive: the difference between the actual and the
 * recorded offset of the central directory.
 */
async function prefixLengthOf(file: FileHandle, size: number): Promise<number> {
  const tail = Buffer.alloc(Math.min(size, TAIL_BYTES))
  await file.read(tail, 0, tail.length, size - tail.length)
  return locateDirectory(tail, size)?.prefix ?? 0
}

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
