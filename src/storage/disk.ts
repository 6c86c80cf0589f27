import fs from 'node:fs'
import { mkdir, readdir, rename, unlink } from 'node:fs/promises'
import {
  type Disk,
  type DiskFile,
  errorCode,
  PAGE_BYTES,
  type TimeSync,
  UNTIMED,
} from './file-system.ts'

/**
 * The local file system. It uses file descriptors, which cost half as much per read as FileHandle
 * objects.
 */
export const localDisk: Disk = {
  open: (path, mode) => openFile(path, mode, UNTIMED),
  async exists(path) {
    // Synchronous: reading the cached directory is faster than a round trip to the thread pool.
    return fs.statSync(path, { throwIfNoEntry: false }) !== undefined
  },
  rename,
  unlink,
  // macOS's Finder writes this file into every folder that it shows.
  list: async (directory) => (await readdir(directory)).filter((name) => name !== '.DS_Store'),
  async makeDirectory(path) {
    try {
      await mkdir(path)
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error
    }
  },
  async syncDirectory(directory) {
    // Open and close are synchronous, which is faster than a round trip to the thread pool. Only
    // the sync takes time.
    const descriptor = fs.openSync(directory, 'r')
    try {
      await fromCallback((done) => fs.fsync(descriptor, done))
    } finally {
      fs.closeSync(descriptor)
    }
  },
  async freeSpace(path) {
    // Synchronous: the kernel keeps these figures in memory. Blocks are counted in `frsize`, which
    // Node 26.0 does not report. The fallback `bsize` is the optimal transfer size, which is 256
    // times as large for folders that a host shares with its containers.
    const { bavail, blocks, bsize, frsize = bsize } = fs.statfsSync(path)
    return {
      freeBytes: clampToSafeInteger(bavail * frsize),
      totalBytes: clampToSafeInteger(blocks * frsize),
    }
  },
}

/** Returns `localDisk` with every sync passed through `time`. */
export function timedDisk(time: TimeSync): Disk {
  return {
    ...localDisk,
    open: (path, mode) => openFile(path, mode, time),
    syncDirectory: (directory) => time(localDisk.syncDirectory(directory)),
  }
}

async function openFile(
  path: string,
  mode: Parameters<Disk['open']>[1],
  time: TimeSync,
): Promise<DiskFile> {
  const flags = mode === 'read' ? 'r' : 'wx+'
  const descriptor = await openDescriptor(path, flags)
  const directDescriptor = mode === 'create-uncached' ? openDirect(path) : undefined
  return new LocalFile(descriptor, time, directDescriptor)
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

class LocalFile implements DiskFile {
  readonly #descriptor: number
  readonly #time: TimeSync
  /**
   * Descriptor of the same file for direct writes, which bypass the page cache. Undefined if they
   * were not requested, or the file system has rejected them.
   */
  #directDescriptor: number | undefined

  constructor(descriptor: number, time: TimeSync, directDescriptor?: number) {
    this.#time = time
    this.#descriptor = descriptor
    this.#directDescriptor = directDescriptor
  }

  async read(into: Uint8Array, position: number): Promise<number> {
    let filled = 0
    while (filled < into.length) {
      const count = await this.#readOnce(into, filled, position + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  readSync(into: Uint8Array, position: number): number {
    let filled = 0
    while (filled < into.length) {
      const length = into.length - filled
      const count = fs.readSync(this.#descriptor, into, filled, length, position + filled)
      if (count === 0) break
      filled += count
    }
    return filled
  }

  async size(): Promise<number> {
    // Synchronous: the kernel keeps the size of an open file in memory.
    return fs.fstatSync(this.#descriptor).size
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    const isDirect = this.#directDescriptor !== undefined && position % PAGE_BYTES === 0
    let written = isDirect ? await this.#writePages(bytes, position) : 0
    const restBytes = bytes.length - written
    if (restBytes > 0 && restBytes <= SYNCHRONOUS_WRITE_BYTES_MAX) {
      // Synchronous: a small copy into the page cache is faster than a round trip to the thread
      // pool.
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
function openDirect(path: string): number | undefined {
  const { O_DIRECT, O_WRONLY } = fs.constants
  if (O_DIRECT === undefined) return undefined
  try {
    return fs.openSync(path, O_WRONLY | O_DIRECT)
  } catch {
    return undefined
  }
}

function openDescriptor(path: string, flags: string): Promise<number> {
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
