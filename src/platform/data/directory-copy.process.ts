/** Copies a data directory into pieces, and creates it again from them. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs/promises'
import { dirname, extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { renameDurably, UNFINISHED_SUFFIX } from '../../base/durable-file.disk.ts'
import type { Digest } from '../../base/ids.ts'
import type { PieceStore } from '../../base/piece-store.ts'
import { ownerOf } from '../isolation/slice-files.process.ts'
import { commandAs } from '../isolation/user-namespace.process.ts'
import { familyOf } from '../runner/index.ts'
import { listProcesses } from '../runner/system/process-table.process.ts'
import { type CopiedFile, piecesOf, type SnapshotRequest } from './snapshot.ts'

/** A copy's files, and the digest of the piece that lists them. */
export type DirectoryCopy = { readonly digest: Digest; readonly files: readonly CopiedFile[] }

type CopyOptions = {
  readonly id: string
  readonly directory: string
  /** The main process of the instance, if it runs. */
  readonly pid: number | undefined
  readonly previous: DirectoryCopy | undefined
  readonly signal: AbortSignal
}

/** The path works both in the source tree and in the build. */
const SNAPSHOT_PROGRAM = fileURLToPath(
  new URL(`../data/snapshot.process${extname(import.meta.url)}`, import.meta.url),
)

const REASON_LENGTH_MAX = 300

export async function copyDirectory(
  store: PieceStore,
  options: CopyOptions,
): Promise<DirectoryCopy> {
  const { id, directory, pid, previous, signal } = options
  const stored = await store.digestsOf(id)
  const request: SnapshotRequest = {
    directory,
    ...(await describeInstance(pid)),
    previous: previous?.files ?? [],
    stored: [...stored],
  }
  const { bavail, bsize } = await fs.statfs(dirname(directory))
  // Artifacts share the disk, and must never be refused because of a copy.
  let roomBytes = (bavail * bsize) / 2
  const program = { command: process.execPath, args: [SNAPSHOT_PROGRAM] }
  const { command, args, options: user } = await commandAs(await ownerOf(directory), program)
  const child = spawn(command, args, { ...user, signal, killSignal: 'SIGKILL' })
  const closed = once(child, 'close').catch((cause: Error) => [cause.message])
  let reason = ''
  child.stderr.on('data', (text) => {
    reason = (reason + text).slice(0, REASON_LENGTH_MAX)
  })
  child.stdin.on('error', () => {}).end(JSON.stringify(request))
  let last: { readonly digest: Digest; readonly piece: Buffer } | undefined
  try {
    for await (const piece of piecesOf(child.stdout)) {
      roomBytes -= piece.length
      if (roomBytes < 0) throw new Error('its copy would take over half of the free disk space')
      last = { digest: await store.add(id, piece, stored), piece }
    }
    const [code] = await closed
    if (code !== 0 || last === undefined) throw new Error(reason || `the copy has ended: ${code}`)
  } finally {
    child.kill('SIGKILL')
  }
  const copy = { digest: last.digest, files: JSON.parse(last.piece.toString()) }
  if (digestsIn(copy).every((digest) => stored.has(digest))) return copy
  throw new Error('its copy names pieces that it has not stored')
}

export function digestsIn(copy: DirectoryCopy | undefined): readonly Digest[] {
  return copy === undefined ? [] : [copy.digest, ...copy.files.flatMap(({ pieces }) => pieces)]
}

/** Only the node may read the memory maps of a process in another user namespace. */
async function describeInstance(pid: number | undefined) {
  const table = await listProcesses()
  const instance = table.find((it) => it.pid === pid)
  const mappedInodes: string[] = []
  for (const member of familyOf(instance ? [instance] : [], table)) {
    const maps = await fs.readFile(`/proc/${member.pid}/maps`, 'latin1').catch(() => '')
    for (const [, inode = ''] of maps.matchAll(/^\S+ .w.s \S+ \S+ (\d+)/gm))
      mappedInodes.push(inode)
  }
  return { instance, mappedInodes }
}

export async function readCopy(store: PieceStore, digest: Digest): Promise<DirectoryCopy> {
  const parts: Buffer[] = []
  for await (const part of store.read([digest])) parts.push(Buffer.from(part))
  return { digest, files: JSON.parse(Buffer.concat(parts).toString()) }
}

/** Creates a directory atomically. The slice's user has written the list, so it is not trusted. */
export async function restoreDirectory(store: PieceStore, digest: Digest, directory: string) {
  const root = directory + UNFINISHED_SUFFIX
  const resolve = (path: string) =>
    Buffer.concat([Buffer.from(`${root}/`), Buffer.from(path, 'latin1')])
  await fs.rm(root, { recursive: true, force: true })
  await fs.mkdir(dirname(root), { recursive: true })
  await fs.mkdir(root, { mode: 0o700 })
  const directories = new Set(['.'])
  for (const { path, kind, mode, mtimeMs, pieces, target = '' } of (await readCopy(store, digest))
    .files) {
    if (!directories.has(dirname(path)))
      throw new Error('its copy has a file outside the directory')
    if (kind === 'link') {
      await fs.symlink(Buffer.from(target, 'latin1'), resolve(path))
    } else if (kind === 'directory') {
      await fs.mkdir(resolve(path), { mode: (mode & 0o777) | 0o700 })
      directories.add(path)
    } else {
      await using file = await fs.open(resolve(path), 'wx')
      await fs.writeFile(file, store.read(pieces))
      await file.chmod(mode & 0o777)
      await file.utimes(new Date(mtimeMs), new Date(mtimeMs))
      await file.sync()
    }
  }
  for (const path of directories) {
    await using folder = await fs.open(resolve(path))
    await folder.sync()
  }
  await renameDurably(root, directory)
}
