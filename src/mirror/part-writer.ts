import { createHash } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { renameDurably } from '../base/durable-file.disk.ts'
import { centralDirectory, localHeader, type ZipEntry } from '../bundle-format/index.ts'

/**
 * Write buffer size. Removable media handle a few large writes much faster than many small writes.
 */
const BLOCK_BYTES = 1_024 * 1_024

/**
 * Streams a bundle part to disk. The file gets its final name only once it is complete and synced.
 */
export class PartWriter {
  readonly #path: string
  readonly #file: FileHandle
  readonly #entries: ZipEntry[] = []
  readonly #block = Buffer.allocUnsafe(BLOCK_BYTES)
  #bufferedBytes = 0
  /** File offset of the next byte to write. */
  #offset = 0

  private constructor(path: string, file: FileHandle) {
    this.#path = path
    this.#file = file
  }

  static async create(path: string): Promise<PartWriter> {
    return new PartWriter(path, await open(partialPath(path), 'w'))
  }

  async add(name: string, bytes: Uint8Array): Promise<void> {
    const entry = { name, sizeBytes: bytes.length, crc32: crc32(bytes), offset: this.#offset }
    this.#entries.push(entry)
    await this.#write(localHeader(entry))
    await this.#write(bytes)
  }

  /** Adds a file from a stream, and returns its SHA-256 in hex. */
  async addFrom(name: string, sizeBytes: number, pieces: AsyncIterable<Uint8Array>) {
    const offset = this.#offset
    const sum = createHash('sha256')
    let crc = 0
    await this.#write(localHeader({ name, sizeBytes, crc32: 0 }))
    for await (const piece of pieces) {
      sum.update(piece)
      crc = crc32(piece, crc)
      await this.#write(piece)
    }
    const entry = { name, sizeBytes, crc32: crc, offset }
    this.#entries.push(entry)
    await this.#rewrite(localHeader(entry), offset)
    return sum.digest('hex')
  }

  async finish(): Promise<void> {
    await this.#write(centralDirectory(this.#entries, this.#offset))
    await this.#flush()
    await this.#file.sync()
    await this.#file.close()
    await renameDurably(partialPath(this.#path), this.#path)
  }

  /** Deletes the partial file. */
  async discard(): Promise<void> {
    await this.#file.close().catch(() => {})
    await rm(partialPath(this.#path), { force: true }).catch(() => {})
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.#bufferedBytes + bytes.length > BLOCK_BYTES) await this.#flush()
    if (bytes.length > BLOCK_BYTES) {
      await writeAt(this.#file, bytes, this.#offset)
    } else {
      this.#block.set(bytes, this.#bufferedBytes)
      this.#bufferedBytes += bytes.length
    }
    this.#offset += bytes.length
  }

  /** Overwrites earlier bytes, either in the buffer or in the file. */
  async #rewrite(bytes: Uint8Array, offset: number): Promise<void> {
    const flushedBytes = this.#offset - this.#bufferedBytes
    if (offset >= flushedBytes) {
      this.#block.set(bytes, offset - flushedBytes)
      return
    }
    await this.#flush()
    await writeAt(this.#file, bytes, offset)
  }

  async #flush(): Promise<void> {
    const block = this.#block.subarray(0, this.#bufferedBytes)
    await writeAt(this.#file, block, this.#offset - this.#bufferedBytes)
    this.#bufferedBytes = 0
  }
}

/** Writes all bytes at `offset`. It loops because a write to a nearly full disk may be partial. */
export async function writeAt(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  for (let done = 0; done < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, offset + done)
    done += bytesWritten
  }
}

function partialPath(path: string): string {
  return `${path}.partial`
}
