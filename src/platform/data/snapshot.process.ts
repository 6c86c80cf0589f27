/**
 * Entry point of the program that reads a data directory in a state that a power cut could have left.
 * It copies the files while they change, and then freezes the instance to read what has changed. It
 * runs as the directory's owner, so that a link cannot lead it to the files of others.
 */
import { spawn } from 'node:child_process'
import { hash } from 'node:crypto'
import fs from 'node:fs'
import type { Digest } from '../../base/ids.ts'
import { errorMessage } from '../../base/text.ts'
import { familyOf } from '../runner/index.ts'
import { listProcesses, statFields } from '../runner/system/process-table.process.ts'
import { type CopiedFile, LENGTH_BYTES, type SnapshotRequest } from './snapshot.ts'

/** Small enough that a database's scattered writes leave most pieces unchanged. */
const PIECE_BYTES = 1_024 ** 2

/** Listing more files twice would use up the freeze. */
const FILES_MAX = 100_000

/** The longest freeze, which requests and health checks outlast, and the part of it for reading. */
const FREEZE_SECONDS = 2
const FREEZE_WORK_MS = 1_800

/** Limit for the changed pieces that wait in memory until the freeze has ended. */
const HELD_PIECES_MAX = 256

/** A file that changes again within the file system's coarsest tick may keep its change time. */
const SETTLED_BEFORE_MS = Date.now() - 2_000

const request = JSON.parse(fs.readFileSync(0, 'utf8')) as SnapshotRequest
const stored = new Set(request.stored)
let deadlineMs = Number.POSITIVE_INFINITY

try {
  // The first pass can take long, so the second leaves fewer changes for the freeze.
  let files = read(read(request.previous, send), send)
  if (!files.every(({ isSettled }) => isSettled) || !isCurrent(files))
    files = await readFrozen(files)
  send(Buffer.from(JSON.stringify(files)))
} catch (cause) {
  process.stderr.write(errorMessage(cause))
  process.exitCode = 1
}

function send(piece: Buffer): void {
  const length = Buffer.alloc(LENGTH_BYTES)
  length.writeUInt32BE(piece.length)
  fs.writeFileSync(1, Buffer.concat([length, piece]))
}

async function readFrozen(earlier: readonly CopiedFile[]): Promise<CopiedFile[]> {
  const roots = request.instance ? [request.instance] : []
  const pids = familyOf(roots, await listProcesses()).map(({ pid }) => pid)
  const held: Buffer[] = []
  const thaw = freeze(pids)
  let files: CopiedFile[]
  try {
    while (pids.some(isRunning)) checkDeadline()
    files = read(earlier, (piece) => {
      if (held.push(piece) > HELD_PIECES_MAX) throw new Error('its files change too fast')
    })
    if (!isCurrent(files)) throw new Error('another program changes its files')
    checkDeadline()
  } finally {
    thaw()
  }
  for (const piece of held) send(piece)
  return files
}

/** Stops the processes and their group, and returns the function that lets them continue. */
function freeze(pids: readonly number[]): () => void {
  if (request.instance === undefined || pids.length === 0) return () => {}
  const targets = [-request.instance.pid, ...pids]
  deadlineMs = performance.now() + FREEZE_WORK_MS
  // The watchdog ends the freeze even if this process is killed, or waits for its disk.
  const args = ['-c', '/bin/sleep "$0"; kill -s CONT -- "$@"', FREEZE_SECONDS, ...targets]
  const { pid } = spawn('/bin/sh', args.map(String), { detached: true, stdio: 'ignore' })
  if (pid === undefined) throw new Error('no further process can be started')
  signal(targets, 'SIGSTOP')
  return () => {
    signal(targets, 'SIGCONT')
    signal([-pid], 'SIGKILL')
  }
}

function signal(pids: readonly number[], name: NodeJS.Signals): void {
  for (const pid of pids) unlessGone(() => process.kill(pid, name))
}

/** Reports whether a thread has yet to stop. It first finishes the write that it has begun. */
function isRunning(pid: number): boolean {
  return (unlessGone(() => fs.readdirSync(`/proc/${pid}/task`)) ?? []).some((thread) => {
    const stat = unlessGone(() => fs.readFileSync(`/proc/${pid}/task/${thread}/stat`, 'latin1'))
    return stat !== undefined && !'TtZX'.includes(statFields(stat)[0] ?? '')
  })
}

function checkDeadline(): void {
  if (performance.now() < deadlineMs) return
  throw new Error(`its changed files cannot be read within ${FREEZE_SECONDS} seconds`)
}

/** Lists the files with their pieces. Reads only those that may differ from `earlier`. */
function read(earlier: readonly CopiedFile[], onNew: (piece: Buffer) => void): CopiedFile[] {
  const byPath = new Map(earlier.map((file) => [file.path, file]))
  return list().flatMap((file) => {
    if (file.kind !== 'file') return file
    const old = byPath.get(file.path)
    const isSame = old?.stamp === file.stamp && old.isSettled && file.isSettled
    if (isSame && old.pieces.every((digest) => stored.has(digest))) return old
    return unlessGone(() => ({ ...file, pieces: readPieces(file.path, onNew) })) ?? []
  })
}

function readPieces(path: string, onNew: (piece: Buffer) => void): Digest[] {
  const file = fs.openSync(resolve(path), fs.constants.O_NOFOLLOW | fs.constants.O_NONBLOCK)
  try {
    const { size } = fs.fstatSync(file)
    const buffer = Buffer.allocUnsafe(Math.min(size, PIECE_BYTES))
    return Array.from({ length: Math.ceil(size / PIECE_BYTES) }, () => {
      checkDeadline()
      const piece = buffer.subarray(0, fs.readSync(file, buffer))
      const digest = hash('sha256', piece) as Digest
      if (!stored.has(digest)) onNew(Buffer.from(piece))
      stored.add(digest)
      return digest
    })
  } finally {
    fs.closeSync(file)
  }
}

function isCurrent(files: readonly CopiedFile[]): boolean {
  const stampsOf = (all: readonly CopiedFile[]) => all.map((it) => `${it.path}\0${it.stamp}`).join()
  return stampsOf(list()) === stampsOf(files)
}

/** Lists each directory before its files. Sockets and pipes have no content, and are left out. */
function list(parent = '', files: CopiedFile[] = []): CopiedFile[] {
  const readNames = () => fs.readdirSync(resolve(parent), 'latin1')
  for (const name of (parent === '' ? readNames() : (unlessGone(readNames) ?? [])).sort()) {
    checkDeadline()
    const path = parent + name
    const file = path === 'lost+found' ? undefined : unlessGone(() => describe(path))
    if (file === undefined) continue
    if (files.push(file) > FILES_MAX) throw new Error(`it has more than ${FILES_MAX} files`)
    if (file.kind === 'directory') list(`${path}/`, files)
  }
  return files
}

function describe(path: string): CopiedFile | undefined {
  const stats = fs.lstatSync(resolve(path), { bigint: true })
  const target = stats.isSymbolicLink() ? fs.readlinkSync(resolve(path), 'latin1') : undefined
  if (target === undefined && !stats.isFile() && !stats.isDirectory()) return undefined
  const otherKind = target === undefined ? 'directory' : 'link'
  return {
    path,
    kind: stats.isFile() ? 'file' : otherKind,
    mode: Number(stats.mode),
    mtimeMs: Number(stats.mtimeMs),
    stamp: `${stats.ino} ${stats.size} ${stats.ctimeNs}`,
    isSettled: stats.ctimeMs < SETTLED_BEFORE_MS && !request.mappedInodes.includes(`${stats.ino}`),
    pieces: [],
    target,
  }
}

function resolve(path: string): Buffer {
  return Buffer.concat([Buffer.from(`${request.directory}/`), Buffer.from(path, 'latin1')])
}

/** Returns undefined if the file or process has disappeared. */
function unlessGone<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (cause) {
    if (['ENOENT', 'ESRCH'].includes((cause as NodeJS.ErrnoException).code ?? '')) return undefined
    throw cause
  }
}
