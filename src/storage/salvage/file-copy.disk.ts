/**
 * Copies files from a disk that may have bad sectors. Copies are synced, and originals are never
 * modified.
 */
import { createHash } from 'node:crypto'
import { mkdir, open, readdir, readlink, stat, symlink, writeFile } from 'node:fs/promises'
import { concurrently } from '../../base/concurrently.ts'
import { isDigest } from '../../base/ids.ts'
import { localDisk } from '../disk.ts'
import { type DiskFile, errorCode, PAGE_BYTES } from '../file-system.ts'

const PIECE_BYTES = 1_024 * 1_024

/**
 * Number of chunks copied concurrently. Syncs take most of the time, and concurrent syncs share a
 * file system commit.
 */
const COPY_CONCURRENCY = 4

/** Reads a whole file of up to a few megabytes into memory, with zeros for unreadable sectors. */
export async function readDespiteErrors(path: string): Promise<Uint8Array> {
  const file = await localDisk.open(path, 'read')
  try {
    const bytes = new Uint8Array(await file.size())
    await fill(file, bytes, 0)
    return bytes
  } finally {
    await file.close()
  }
}

/** Returns the names in a directory, or an empty list if the directory is missing. */
export function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error) => {
    if (errorCode(error) === 'ENOENT') return []
    throw error
  })
}

/**
 * Copies the chunks that match their digests from one `chunks` directory to another, and returns
 * their number.
 */
export async function copyChunks(from: string, to: string): Promise<number> {
  let count = 0
  const shards = (await namesIn(from)).filter((name) => /^[0-9a-f]{2}$/.test(name))
  for (const shard of shards) {
    await mkdir(`${to}/${shard}`, { recursive: true })
    const digests = (await namesIn(`${from}/${shard}`)).filter(isDigest)
    await concurrently(digests, COPY_CONCURRENCY, async (digest) => {
      const bytes = await readDespiteErrors(`${from}/${shard}/${digest}`)
      if (createHash('sha256').update(bytes).digest('hex') !== digest) return
      await writeFile(`${to}/${shard}/${digest}`, bytes, { flush: true })
      count++
    })
    await localDisk.syncDirectory(`${to}/${shard}`)
  }
  if (count > 0) await localDisk.syncDirectory(to)
  return count
}

/**
 * Copies a directory with its files and links, except for the top-level names in `except`. Returns
 * the source files whose unreadable sectors were replaced with zeros.
 */
export async function copyTree(
  from: string,
  to: string,
  except: ReadonlySet<string> = new Set(),
): Promise<string[]> {
  const damaged: string[] = []
  await mkdir(to, { recursive: true })
  for (const entry of await readdir(from, { withFileTypes: true })) {
    if (except.has(entry.name)) continue
    const source = `${from}/${entry.name}`
    const target = `${to}/${entry.name}`
    if (entry.isDirectory()) {
      damaged.push(...(await copyTree(source, target)))
    } else if (entry.isSymbolicLink()) {
      await symlink(await readlink(source), target)
    } else if (entry.isFile()) {
      const isIntact = await copyFile(source, target)
      if (!isIntact) damaged.push(source)
    }
  }
  await localDisk.syncDirectory(to)
  return damaged
}

/** Copies a file, and reports whether all of it was readable. */
async function copyFile(from: string, to: string): Promise<boolean> {
  const { size, mode } = await stat(from)
  await using target = await open(to, 'wx', mode)
  const source = await localDisk.open(from, 'read')
  try {
    let isIntact = true
    for (let position = 0; position < size; position += PIECE_BYTES) {
      const piece = new Uint8Array(Math.min(PIECE_BYTES, size - position))
      const isPieceIntact = await fill(source, piece, position)
      if (!isPieceIntact) isIntact = false
      await target.appendFile(piece)
    }
    await target.datasync()
    return isIntact
  } finally {
    await source.close()
  }
}

/**
 * Fills `into` from the file, and leaves the bytes of unreadable pages unchanged. Returns false if
 * there were such pages.
 */
async function fill(file: DiskFile, into: Uint8Array, position: number): Promise<boolean> {
  try {
    await file.read(into, position)
    return true
  } catch (error) {
    if (errorCode(error) !== 'EIO') throw error
  }
  if (into.length <= PAGE_BYTES) return false
  let isIntact = true
  for (let offset = 0; offset < into.length; offset += PAGE_BYTES) {
    const page = into.subarray(offset, offset + PAGE_BYTES)
    const isPageIntact = await fill(file, page, position + offset)
    if (!isPageIntact) isIntact = false
  }
  return isIntact
}
