/** Copies files from a disk that may have bad sectors. Copies are durable, originals only read. */
import { createHash } from 'node:crypto'
import { mkdir, open, readdir, readlink, stat, symlink, writeFile } from 'node:fs/promises'
import { concurrently } from '../../base/concurrently.ts'
import { isDigest } from '../../base/ids.ts'
import { localDisk } from '../disk.ts'
import { type DiskFile, errorCode, PAGE_BYTES } from '../file-system.ts'

const PIECE_BYTES = 1_024 * 1_024

/** Syncs take most of the time, and several share a commit of the file system. */
const CHUNKS_AT_ONCE = 4

/** The whole file, with zeros for what the disk cannot read. For files of some megabytes. */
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

/** The names in a directory; none if it is missing. */
export function namesIn(directory: string): Promise<string[]> {
  return readdir(directory).catch((error) => {
    if (errorCode(error) === 'ENOENT') return []
    throw error
  })
}

/** Copies the chunks that match their digests, and counts them. Both paths are `chunks`. */
export async function copyChunks(from: string, to: string): Promise<number> {
  let count = 0
  for (const shard of (await namesIn(from)).filter((name) => /^[0-9a-f]{2}$/.test(name))) {
    await mkdir(`${to}/${shard}`, { recursive: true })
    const digests = (await namesIn(`${from}/${shard}`)).filter(isDigest)
    await concurrently(digests, CHUNKS_AT_ONCE, async (digest) => {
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
 * Copies a directory with its files and links, but for the top-level names in `except`. Resolves
 * with the files in which zeros stand for unreadable sectors.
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
    const [source, target] = [`${from}/${entry.name}`, `${to}/${entry.name}`]
    if (entry.isDirectory()) damaged.push(...(await copyTree(source, target)))
    else if (entry.isSymbolicLink()) await symlink(await readlink(source), target)
    else if (entry.isFile() && !(await copyFile(source, target))) damaged.push(source)
  }
  await localDisk.syncDirectory(to)
  return damaged
}

/** Whether all of it was readable. */
async function copyFile(from: string, to: string): Promise<boolean> {
  const { size, mode } = await stat(from)
  await using target = await open(to, 'wx', mode)
  const source = await localDisk.open(from, 'read')
  try {
    let isWhole = true
    for (let position = 0; position < size; position += PIECE_BYTES) {
      const piece = new Uint8Array(Math.min(PIECE_BYTES, size - position))
      if (!(await fill(source, piece, position))) isWhole = false
      await target.appendFile(piece)
    }
    await target.datasync()
    return isWhole
  } finally {
    await source.close()
  }
}

/** False when some pages could not be read; their place stays as it was. */
async function fill(file: DiskFile, into: Uint8Array, position: number): Promise<boolean> {
  try {
    await file.read(into, position)
    return true
  } catch (error) {
    if (errorCode(error) !== 'EIO') throw error
  }
  if (into.length <= PAGE_BYTES) return false
  let isWhole = true
  for (let at = 0; at < into.length; at += PAGE_BYTES) {
    if (!(await fill(file, into.subarray(at, at + PAGE_BYTES), position + at))) isWhole = false
  }
  return isWhole
}
