import fs from 'node:fs'
import { mkdir, readdir, rename, stat, unlink } from 'node:fs/promises'
import {
  type Disk,
  type DiskFile,
  errorCode,
  PAGE_BYTES,
  type TimeSync,
  UNTIMED,
} from './file-system.ts'
import { DiskReads } from './reads.disk.ts'
import { SEGMENT_BYTES } from './segment-pool.ts'

/** The local file system, for callers that measure nothing. */
export const localDisk: Disk = timedDisk(UNTIMED, new DiskReads())

/**
 * Returns the local file system, with every sync passed through `time` and every read through
 * `reads`. It uses file descriptors, which cost half as much per read as FileHandle objects.
 *
 * While `reads.mayBlock`, short calls are synchronous, which is faster than a round trip to the
 * thread pool.
 */
export function timedDisk(time: TimeSync, reads: DiskReads): Disk {
  return {
    async open(path, mode) {
      if (mode === 'read') return new LocalFile(await openExisting(path, 'r', reads), time, reads)
      const descriptor = await openDescriptor(path, 'wx+')
      const direct = mode === 'create-uncached' ? await openDirect(path, reads) : undefined
      return new LocalFile(descriptor, time, reads, direct)
    },
    async exists(path) {
      const found = reads.mayBlock
        ? reads.blocking(() => fs.statSync(path, { throwIfNoEntry: false }))
        : await reads.pooled(() => stat(path).catch(undefinedIfMissing))
      return found !== undefined
    },
    rename,
    unlink,
    async list(directory) {
      const names = await reads.pooled(() => readdir(directory))
      // macOS's Finder writes this file into every folder that it shows.
      return names.filter((name) => name !== '.DS_Store')
    },
    async makeDirectory(path) {
      try {
        await mkdir(path)
      } catch (error) {
        if (errorCode(error) !== 'EEXIST') throw error
      }
    },
    async syncDirectory(directory) {
      // A sync must not wait behind the reads of downloads.
      const descriptor = reads.mayBlock
        ? fs.openSync(directory, 'r')
        : await openDescriptor(directory, 'r')
      try {
        await time(fromCallback((done) => fs.fsync(descriptor, done)))
      } finally {
        fs.closeSync(descriptor)
      }
    },
    async freeSpace(path) {
      // Synchronous: the kernel keeps these figures in memory. Blocks are counted in `frsize`.
      // `bsize` is 256 times as large for folders that a host shares with its containers.
      const { bavail, blocks, frsize } = fs.statfsSync(path)
      return {
        freeBytes: clampToSafeInteger(bavail * frsize),
        totalBytes: clampToSafeInteger(blocks * frsize),
      }
    },
  }
}

/** Handles the errors for which `statSync` returns undefined. */
function undefinedIfMissing(error: unknown): undefined {
  const code = errorCode(error)
  if (code === 'ENOENT' || code === 'ENOTDIR') return undefined
  throw error
}

/**
 * Clamps a size to a safe integer. File systems without a size limit report 8 EiB, which is beyond
 * that range.
 */
function clampToSafeInteger(bytes: number): number {
  return Math.min(bytes, Number.MAX_SAFE_INTEGER)
}

/**
 * Size limit of a synchronous write, which takes about 20 µs. A round trip to the thread pool takes
 * as long on an idle machine, and far longer on a busy machine.
 */
const SYNCHRONOUS_WRITE_BYTES_MAX = 64 * 1_024

/**
 * Size from which a read is never synchronous. Loops over a large file read at least this much at a
 * time, so they let other requests run in between.
 */
const POOLED_READ_BYTES_MIN = SEGMENT_BYTES

class LocalFile implements DiskFile {
  readonly #descriptor: number
  readonly #time: TimeSync
  readonly #reads: DiskReads
  /**
   * Descriptor of the same file for direct writes, which bypass the page cache. Undefined if they
   * were not requested, or the file system has rejected them.
   */
  #directDescriptor: number | undefined

  constructor(descriptor: number, time: TimeSync, reads: DiskReads, directDescriptor?: number) {
    this.#time = time
    this.#reads = reads
    this.#descriptor = descriptor
    this.#directDescriptor = directDescriptor
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    const mayBlock = this.#reads.mayBlock && into.length < POOLED_READ_BYTES_MIN
    if (mayBlock) return this.readSync(into, position)
    return await this.#reads.pooled(() => this.#fill(into, position), into.length)
  }

  readSync(into: Uint8Array, position: number): number {
    return this.#reads.blocking(() => this.#fillSync(into, position), into.length)
  }

  async size(): Promise<number> {
    // Synchronous: the kernel keeps the size of an open file in memory.
    return fs.fstatSync(this.#descriptor).size
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    const isDirect = this.#directDescriptor !== undefined && position % PAGE_BYTES === 0
    let written = isDirect ? await this.#writePages(bytes, position) : 0
    const restBytes = bytes.length - written
    // A write to a part of a page may have to read that page first.
    if (restBytes > 0 && restBytes <= SYNCHRONOUS_WRITE_BYTES_MAX && this.#reads.mayBlock) {
      written += fs.writeSync(this.#descriptor, bytes, written, restBytes, position + written)
    }
    while (written < bytes.length) {
      const rest = bytes.subarray(written)
      written += await writeOnce(this.#descriptor, rest, position + written)
    }
  }

  datasync(): Promise<void> {
    return this.#time(fromCallback((done) => fs.fdatasync(this.#descriptor, done)))
  }

  async close(): Promise<void> {
    // Synchronous: all data that must be durable has already been synced.
    fs.closeSync(this.#descriptor)
    this.#closeDirect()
  }

  /**
   * Writes the whole pages of `bytes` with direct I/O. Returns the number of bytes written, which
   * is 0 if direct I/O is not possible.
   */
  async #writePages(bytes: Uint8Array, position: number): Promise<number> {
    const pages = bytes.subarray(0, bytes.length - (bytes.length % PAGE_BYTES))
    if (this.#directDescriptor === undefined || pages.length === 0) return 0
    try {
      return await writeOnce(this.#directDescriptor, pages, position)
    } catch (error) {
      if (errorCode(error) !== 'EINVAL') throw error
      this.#closeDirect()
      return 0
    }
  }

  #closeDirect(): void {
    if (this.#directDescriptor !== undefined) fs.closeSync(this.#directDescriptor)
    this.#directDescriptor = undefined
  }

  async #fill(into: Uint8Array, position: number): Promise<number> {
    let filled = 0
    while (filled < into.length) {
      const count = await this.#readOnce(into, filled, position + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  #fillSync(into: Uint8Array, position: number): number {
    let filled = 0
    while (filled < into.length) {
      const length = into.length - filled
      const count = fs.readSync(this.#descriptor, into, filled, length, position + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  #readOnce(into: Uint8Array, offset: number, position: number): Promise<number> {
    return new Promise((resolve, reject) => {
      const length = into.length - offset
      fs.read(this.#descriptor, into, offset, length, position, (error, count) => {
        if (error === null) resolve(count)
        else reject(error)
      })
    })
  }
}

function writeOnce(descriptor: number, bytes: Uint8Array, position: number): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.write(descriptor, bytes, 0, bytes.length, position, (error, count) => {
      if (error === null) resolve(count)
      else reject(error)
    })
  })
}

/**
 * Opens a file for direct writes, or returns undefined if that is not possible. Direct writes are
 * only an optimisation, so errors are ignored.
 */
async function openDirect(path: string, reads: DiskReads): Promise<number | undefined> {
  const { O_DIRECT, O_WRONLY } = fs.constants
  if (O_DIRECT === undefined) return undefined
  return openExisting(path, O_WRONLY | O_DIRECT, reads).catch(() => undefined)
}

async function openExisting(path: string, flags: fs.OpenMode, reads: DiskReads): Promise<number> {
  return reads.mayBlock
    ? reads.blocking(() => fs.openSync(path, flags))
    : await reads.pooled(() => openDescriptor(path, flags))
}

function openDescriptor(path: string, flags: fs.OpenMode): Promise<number> {
  return new Promise((resolve, reject) => {
    fs.open(path, flags, 0o640, (error, descriptor) => {
      if (error === null) resolve(descriptor)
      else reject(error)
    })
  })
}

function fromCallback(
  start: (done: (error: Error | null | undefined) => void) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error) reject(error)
      else resolve()
    })
  })
}
