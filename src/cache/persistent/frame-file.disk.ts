import fs from 'node:fs'
import { dirname } from 'node:path'
import { promisify } from 'node:util'
import { Mutex } from '../../base/mutex.ts'
import { FRAME_BYTES_MAX, frameBytes, HEAD_BYTES, isIntact } from './frame.ts'

const read = promisify(fs.read)
const write = promisify(fs.write)

/** An append-only file of frames. Its methods throw on I/O errors. */
export class FrameFile {
  #path: string
  readonly #descriptor: number
  /** Second descriptor, opened with `O_DSYNC`, so that each write is durable when it completes. */
  readonly #syncDescriptor: number
  /** File size, which is also the offset of the next frame. */
  sizeBytes = 0
  #syncedBytes = 0
  #isSyncing = false
  readonly #syncs = new Mutex()
  #isClosed = false

  private constructor(path: string, flags: 'r+' | 'wx+') {
    this.#path = path
    this.#descriptor = fs.openSync(path, flags, 0o600)
    this.#syncDescriptor = fs.openSync(path, fs.constants.O_WRONLY | fs.constants.O_DSYNC)
  }

  /** Creates an empty file, replacing any existing file. */
  static create(path: string): FrameFile {
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o700 })
    fs.rmSync(path, { force: true })
    return new FrameFile(path, 'wx+')
  }

  /**
   * Opens a file and passes each frame to `onFrame`. Truncates the file at the first damaged or
   * incomplete frame.
   */
  static open(path: string, onFrame: (frame: Uint8Array) => void): FrameFile {
    const file = new FrameFile(path, 'r+')
    for (const frame of readFrames(file.#descriptor)) {
      onFrame(frame)
      file.sizeBytes += frame.length
    }
    fs.ftruncateSync(file.#descriptor, file.sizeBytes)
    file.#syncedBytes = Math.max(0, file.sizeBytes - RESYNC_BYTES)
    return file
  }

  /** Returns a file's first frame, or undefined if that frame is missing or damaged. */
  static readFirstFrame(path: string): Uint8Array | undefined {
    const descriptor = fs.openSync(path, 'r')
    try {
      return readFrames(descriptor).next().value
    } finally {
      fs.closeSync(descriptor)
    }
  }

  /** Whether the file was deleted while open. Further writes would be lost. */
  get isDeleted(): boolean {
    return fs.fstatSync(this.#descriptor).nlink === 0
  }

  /** Whether there is unsynced data and no sync is in progress. */
  get needsSync(): boolean {
    return this.#syncedBytes < this.sizeBytes && !this.#isSyncing
  }

  append(frame: Uint8Array): void {
    for (let written = 0; written < frame.length;) {
      const at = this.sizeBytes + written
      written += fs.writeSync(this.#descriptor, frame, written, frame.length - written, at)
    }
    this.sizeBytes += frame.length
  }

  /**
   * Resolves when everything written so far is durable, or the file is closed. Node's permission
   * model forbids `fdatasync`, so the unsynced bytes are rewritten with `O_DSYNC` instead.
   */
  sync(): Promise<void> {
    return this.#syncs.run(() => this.#rewriteUnsynced())
  }

  async #rewriteUnsynced(): Promise<void> {
    if (this.#isClosed) return
    const end = this.sizeBytes
    const bytes = Buffer.allocUnsafe(Math.min(SYNC_BYTES, end - this.#syncedBytes))
    this.#isSyncing = true
    try {
      while (this.#syncedBytes < end && !this.#isClosed) {
        const at = this.#syncedBytes
        const size = Math.min(bytes.length, end - at)
        await read(this.#descriptor, bytes, 0, size, at)
        const { bytesWritten } = await write(this.#syncDescriptor, bytes, 0, size, at)
        this.#syncedBytes += bytesWritten
      }
    } finally {
      this.#isSyncing = false
      if (this.#isClosed) this.#closeDescriptors()
    }
  }

  /** Moves the file to `path`, replacing any file there. */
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
    // A running sync closes the descriptors when it finishes. Closing them now would let another
    // file reuse their numbers while the sync still writes.
    if (!this.#isSyncing) this.#closeDescriptors()
  }

  #closeDescriptors(): void {
    fs.closeSync(this.#descriptor)
    fs.closeSync(this.#syncDescriptor)
  }
}

/**
 * Yields frames up to the first damaged or incomplete frame. Each frame is a view that stays valid
 * only until the next iteration.
 */
function* readFrames(descriptor: number): Generator<Uint8Array, undefined> {
  const fileBytes = fs.fstatSync(descriptor).size
  let bytes = Buffer.allocUnsafe(READ_BYTES)
  // `bytes` has unread data from `start` to `end`. `fileOffset` is the file position of `start`.
  let start = 0
  let end = 0
  let fileOffset = 0
  for (;;) {
    const size = end - start < HEAD_BYTES ? HEAD_BYTES : frameBytes(bytes, start)
    if (size > FRAME_BYTES_MAX || fileOffset + size > fileBytes) return undefined
    if (end - start < size) {
      // Move the unread data to the start of a buffer that can hold the frame, and read more.
      const target = size > bytes.length ? Buffer.allocUnsafe(size) : bytes
      bytes.copy(target, 0, start, end)
      bytes = target
      end -= start
      start = 0
      const count = fs.readSync(descriptor, bytes, end, bytes.length - end, fileOffset + end)
      if (count === 0) return undefined
      end += count
      continue
    }
    const frame = bytes.subarray(start, start + size)
    if (!isIntact(frame)) return undefined
    yield frame
    start += size
    fileOffset += size
  }
}

const READ_BYTES = 1_024 ** 2
const SYNC_BYTES = 1_024 ** 2
/**
 * Number of bytes at the end of an opened file that are synced again, since the previous process
 * may have left them unsynced.
 */
const RESYNC_BYTES = 64 * 1_024 ** 2
