import fs from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { Mutex } from '../../base/mutex.ts'
import { FRAME_BYTES_MAX, frameBytes, HEAD_BYTES, isWhole } from './frame.ts'

const read = promisify(fs.read)
const write = promisify(fs.write)

/** A file of frames, to which more are added. Throws when the disk refuses something. */
export class FrameFile {
  #path: string
  readonly #descriptor: number
  /** Each write to it is on the disk when it ends. */
  readonly #durable: number
  /** Where the next frame goes. */
  sizeBytes = 0
  #syncedBytes = 0
  #isSyncing = false
  readonly #syncs = new Mutex()
  #isClosed = false

  private constructor(path: string, flags: 'r+' | 'wx+') {
    this.#path = path
    this.#descriptor = fs.openSync(path, flags, 0o600)
    this.#durable = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_DSYNC)
  }

  /** An empty one, in place of any other. */
  static create(path: string): FrameFile {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    fs.rmSync(path, { force: true })
    return new FrameFile(path, 'wx+')
  }

  /** Shows all frames up to one that is damaged or cut off, and removes the rest. */
  static open(path: string, take: (frame: Uint8Array) => void): FrameFile {
    const file = new FrameFile(path, 'r+')
    for (const frame of framesOf(file.#descriptor)) {
      take(frame)
      file.sizeBytes += frame.length
    }
    fs.ftruncateSync(file.#descriptor, file.sizeBytes)
    file.#syncedBytes = Math.max(0, file.sizeBytes - LEFT_BYTES_MAX)
    return file
  }

  /** The frame with which a file begins; undefined without one. */
  static firstOf(path: string): Uint8Array | undefined {
    const descriptor = fs.openSync(path, 'r')
    try {
      return framesOf(descriptor).next().value
    } finally {
      fs.closeSync(descriptor)
    }
  }

  /** Whether somebody has deleted the file: what is written goes nowhere then. */
  get isDeleted(): boolean {
    return fs.fstatSync(this.#descriptor).nlink === 0
  }

  /** Whether a power cut could take something, and no sync is under way. */
  get needsSync(): boolean {
    return this.#syncedBytes < this.sizeBytes && !this.#isSyncing
  }

  append(frame: Uint8Array): void {
    for (let done = 0; done < frame.length; ) {
      const at = this.sizeBytes + done
      done += fs.writeSync(this.#descriptor, frame, done, frame.length - done, at)
    }
    this.sizeBytes += frame.length
  }

  /**
   * Resolves when what was written until now survives a power cut, or the file is closed. Writes it
   * once more: Node's permission model allows no `fdatasync`.
   */
  sync(): Promise<void> {
    return this.#syncs.run(() => this.#writeAgain())
  }

  async #writeAgain(): Promise<void> {
    if (this.#isClosed) return
    const end = this.sizeBytes
    const bytes = Buffer.allocUnsafe(Math.min(SYNC_BYTES, end - this.#syncedBytes))
    this.#isSyncing = true
    try {
      while (this.#syncedBytes < end && !this.#isClosed) {
        const at = this.#syncedBytes
        const size = Math.min(bytes.length, end - at)
        await read(this.#descriptor, bytes, 0, size, at)
        const { bytesWritten } = await write(this.#durable, bytes, 0, size, at)
        this.#syncedBytes += bytesWritten
      }
    } finally {
      this.#isSyncing = false
      if (this.#isClosed) this.#end()
    }
  }

  /** Takes the place of another file. */
  rename(path: string): void {
    fs.renameSync(this.#path, path)
    this.#path = path
  }

  delete(): void {
    this.close()
    fs.rmSync(this.#path, { force: true })
  }

  close(): void {
    this.#isClosed = true
    // The number of a closed file may soon be that of another one.
    if (!this.#isSyncing) this.#end()
  }

  #end(): void {
    fs.closeSync(this.#descriptor)
    fs.closeSync(this.#durable)
  }
}

/** The frames until one is damaged or cut off. Each is there until the next is asked for. */
function* framesOf(descriptor: number): Generator<Uint8Array, undefined> {
  const fileBytes = fs.fstatSync(descriptor).size
  let bytes = Buffer.allocUnsafe(READ_BYTES)
  let [start, end, place] = [0, 0, 0]
  for (;;) {
    const size = end - start < HEAD_BYTES ? HEAD_BYTES : frameBytes(bytes, start)
    if (size > FRAME_BYTES_MAX || place + size > fileBytes) return undefined
    if (end - start < size) {
      const larger = size > bytes.length ? Buffer.allocUnsafe(size) : bytes
      bytes.copy(larger, 0, start, end)
      bytes = larger
      ;[start, end] = [0, end - start]
      const count = fs.readSync(descriptor, bytes, end, bytes.length - end, place + end)
      if (count === 0) return undefined
      end += count
    } else if (size === HEAD_BYTES || !isWhole(bytes.subarray(start, start + size))) {
      return undefined
    } else {
      yield bytes.subarray(start, start + size)
      start += size
      place += size
    }
  }
}

const READ_BYTES = 1_024 ** 2
const SYNC_BYTES = 1_024 ** 2
/** More than the process before has written since its last sync. */
const LEFT_BYTES_MAX = 64 * 1_024 ** 2
