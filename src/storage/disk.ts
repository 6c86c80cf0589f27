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
 * The machine's own file systems. File descriptors, not FileHandle objects: half the cost per read.
 */
export const localDisk: Disk = {
  open: (path, mode) => openFile(path, mode, UNTIMED),
  async exists(path) {
    // Synchronous: reading the cached directory is faster than a hop to a thread and back.
    return fs.statSync(path, { throwIfNoEntry: false }) !== undefined
  },
  rename,
  unlink,
  list: (directory) => readdir(directory),
  async makeDirectory(path) {
    try {
      await mkdir(path)
    } catch (error) {
      if (errorCode(error) !== 'EEXIST') throw error
    }
  },
  async syncDirectory(directory) {
    // Opened and closed synchronously, which is faster than a hop to a thread; only the sync takes
    // time.
    const descriptor = fs.openSync(directory, 'r')
    try {
      await settle((done) => fs.fsync(descriptor, done))
    } finally {
      fs.closeSync(descriptor)
    }
  },
  async freeSpace(path) {
    // Synchronous: the kernel keeps these figures in memory. Blocks are counted in `frsize`, which
    // Node 26.0 does not report; `bsize` is the best size of a transfer, and 256 times as much for
    // folders that a host shares with its containers.
    const { bavail, blocks, bsize, frsize = bsize } = fs.statfsSync(path)
    return { freeBytes: exact(bavail * frsize), totalBytes: exact(blocks * frsize) }
  },
}

/** `localDisk`, whose syncs are timed. */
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
  const descriptor = await openDescriptor(path, mode === 'read' ? 'r' : 'wx+')
  return new LocalFile(descriptor, time, mode === 'create-uncached' ? openDirect(path) : undefined)
}

/**
 * File systems without a limit of their own say that they have 8 EiB, of which a double has no
 * exact number.
 */
function exact(bytes: number): number {
  return Math.min(bytes, Number.MAX_SAFE_INTEGER)
}

/** Copied in about 20 µs; a hop takes as long on an idle machine, and far longer on a busy one. */
const WRITTEN_AT_ONCE_BYTES_MAX = 64 * 1_024

class LocalFile implements DiskFile {
  readonly #descriptor: number
  readonly #time: TimeSync
  /** The same file with direct writes; undefined once its file system has refused them. */
  #direct: number | undefined

  constructor(descriptor: number, time: TimeSync, direct?: number) {
    this.#time = time
    this.#descriptor = descriptor
    this.#direct = direct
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

  readNow(into: Uint8Array, position: number): number {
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
    // Synchronous: the kernel has this of an open file in memory.
    return fs.fstatSync(this.#descriptor).size
  }

  async write(bytes: Uint8Array, position: number): Promise<void> {
    const isDirect = this.#direct !== undefined && position % PAGE_BYTES === 0
    let written = isDirect ? await this.#writePages(bytes, position) : 0
    // Synchronous: copying a little into the page cache is faster than a hop to a thread and back.
    const restBytes = bytes.length - written
    if (restBytes <= WRITTEN_AT_ONCE_BYTES_MAX && restBytes > 0) {
      written += fs.writeSync(this.#descriptor, bytes, written, restBytes, position + written)
    }
    while (written < bytes.length) {
      const rest = bytes.subarray(written)
      written += await writeOnce(this.#descriptor, rest, position + written)
    }
  }

  datasync(): Promise<void> {
    return this.#time(settle((done) => fs.fdatasync(this.#descriptor, done)))
  }

  async close(): Promise<void> {
    // Synchronous: everything that had to reach the disk was synced.
    fs.closeSync(this.#descriptor)
    this.#closeDirect()
  }

  /**
   * Writes the whole pages of `bytes` directly and returns how many bytes that was; 0 where it is
   * impossible.
   */
  async #writePages(bytes: Uint8Array, position: number): Promise<number> {
    const pages = bytes.subarray(0, bytes.length - (bytes.length % PAGE_BYTES))
    if (this.#direct === undefined || pages.length === 0) return 0
    try {
      return await writeOnce(this.#direct, pages, position)
    } catch (error) {
      if (errorCode(error) !== 'EINVAL') throw error
      this.#closeDirect()
      return 0
    }
  }

  #closeDirect(): void {
    if (this.#direct !== undefined) fs.closeSync(this.#direct)
    this.#direct = undefined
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
 * Undefined where direct writes are impossible. They are only an optimisation, so no error is a
 * fault.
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

function settle(start: (done: (error: Error | null | undefined) => void) => void): Promise<void> {
  return new Promise((resolve, reject) => {
    start((error) => {
      if (error) reject(error)
      else resolve()
    })
  })
}
