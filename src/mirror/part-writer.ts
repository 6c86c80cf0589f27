import { createHash } from 'node:crypto'
import { type FileHandle, open, rm } from 'node:fs/promises'
import { crc32 } from 'node:zlib'
import { renameDurably } from '../base/durable-file.disk.ts'
import { centralDirectory, localHeader, type ZipEntry } from '../bundle-format/index.ts'

/** Small writes are joined: a medium takes few large ones much faster. */
const BLOCK_BYTES = 1_024 * 1_024

/** Writes a part as it arrives. It has its name only once it is whole and on the medium. */
export class PartWriter {
  readonly #path: string
  readonly #file: FileHandle
  readonly #entries: ZipEntry[] = []
  readonly #block = Buffer.allocUnsafe(BLOCK_BYTES)
  #filled = 0
  /** The offset of the next byte. */
  #offset = 0

  private constructor(path: string, file: FileHandle) {
    this.#path = path
    this.#file = file
  }

  static async create(path: string): Promise<PartWriter> {
    return new PartWriter(path, await open(partial(path), 'w'))
  }

  async add(name: string, bytes: Uint8Array): Promise<void> {
    const entry = { name, sizeBytes: bytes.length, crc32: crc32(bytes), offset: this.#offset }
    this.#entries.push(entry)
    await this.#write(localHeader(entry))
    await this.#write(bytes)
  }

  /** Adds a file of this size and gives its SHA-256 in hex. */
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
    await renameDurably(partial(this.#path), this.#path)
  }

  /** Removes what was written. */
  async discard(): Promise<void> {
    await this.#file.close().catch(() => {})
    await rm(partial(this.#path), { force: true }).catch(() => {})
  }

  async #write(bytes: Uint8Array): Promise<void> {
    if (this.#filled + bytes.length > BLOCK_BYTES) await this.#flush()
    if (bytes.length > BLOCK_BYTES) {
      await writeAt(this.#file, bytes, this.#offset)
    } else {
      this.#block.set(bytes, this.#filled)
      this.#filled += bytes.length
    }
    this.#offset += bytes.length
  }

  /** Replaces bytes, which may still be in memory. */
  async #rewrite(bytes: Uint8Array, offset: number): Promise<void> {
    const written = this.#offset - this.#filled
    if (offset >= written) {
      this.#block.set(bytes, offset - written)
      return
    }
    await this.#flush()
    await writeAt(this.#file, bytes, offset)
  }

  async #flush(): Promise<void> {
    const block = this.#block.subarray(0, this.#filled)
    await writeAt(this.#file, block, this.#offset - this.#filled)
    this.#filled = 0
  }
}

/** Writes all bytes; a full medium may take only the first of them at once. */
export async function writeAt(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  for (let done = 0; done < bytes.length; ) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, offset + done)
    done += bytesWritten
  }
}

function partial(path: string): string {
  return `${path}.partial`
}
