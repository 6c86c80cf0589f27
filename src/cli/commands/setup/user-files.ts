/** Reads and writes the settings of build tools, in whatever encoding they are. */
import { existsSync } from 'node:fs'
import { lchown, lstat, mkdir, readFile, realpath, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { writeDurably } from '../../../base/durable-file.disk.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, fileFailure } from '../../../client/failure.ts'
import type { CliEnvironment } from '../../session/session.ts'

/** A personal token that is created once it is certain that a file takes it. */
export const NEW_TOKEN = Symbol('new token')

export type WriteRequest = {
  readonly access: BuildAccess
  readonly replaceMirror?: true | undefined
  readonly replacePassword?: true | undefined
  readonly token: string | typeof NEW_TOKEN | undefined
  /** The command that the user runs, for advice. */
  readonly command: string
  readonly environment: CliEnvironment
}

/** The files of one tool as they will be. Without a token, one that they have stays. */
export type Changes = {
  readonly files: (token: string | undefined) => readonly UserFile[]
  readonly takesToken: boolean
  readonly notes: readonly string[]
}

/** Latin-1 keeps the bytes of every encoding that extends ASCII. */
export type UserFile = {
  readonly path: string
  readonly text: string
  readonly encoding: 'latin1' | 'utf16le' | 'utf16be'
}

/** A missing file is empty. */
export async function readUserFile(path: string): Promise<Result<UserFile, Failure>> {
  try {
    const bytes = await readFile(path)
    const mark = bytes.length % 2 === 0 ? bytes.toString('hex', 0, 2) : ''
    if (mark === 'fffe') return ok({ path, text: bytes.toString('utf16le'), encoding: 'utf16le' })
    if (mark !== 'feff') return ok({ path, text: bytes.toString('latin1'), encoding: 'latin1' })
    return ok({ path, text: bytes.swap16().toString('utf16le'), encoding: 'utf16be' })
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT'
    return isMissing ? ok({ path, text: '', encoding: 'latin1' }) : err(fileFailure(path, cause))
  }
}

type Owner = { readonly uid: number; readonly gid: number }

/**
 * Replaces the file, and returns the path of its backup copy if it has changed. The owner and a
 * symbolic link stay. The copy is beside the link, which often points into a Git repository.
 */
export async function writeUserFile({
  path,
  text,
  encoding,
}: UserFile): Promise<Result<string | undefined, Failure>> {
  const bytes = Buffer.from(text, encoding === 'latin1' ? 'latin1' : 'utf16le')
  if (encoding === 'utf16be') bytes.swap16()
  try {
    if (!existsSync(path)) {
      await writePrivately(path, bytes, await createDirectory(dirname(path)))
      return ok(undefined)
    }
    const before = await readFile(path)
    if (before.equals(bytes)) return ok(undefined)
    const owner = await stat(path)
    // The first copy is never overwritten.
    const first = firstBackupOf(path)
    const backup = existsSync(first) ? `${first}-latest` : first
    await writePrivately(backup, before, owner)
    await writePrivately(await realpath(path), bytes, owner)
    return ok(backup)
  } catch (cause) {
    return err(fileFailure(path, cause))
  }
}

/** Like `writeUserFile`, but deletes a file that would be empty, unless it is a symbolic link. */
export async function writeOrDelete(file: UserFile): Promise<Result<string | undefined, Failure>> {
  const backup = await writeUserFile(file)
  if (!backup.ok || file.text !== '') return backup
  try {
    if ((await lstat(file.path)).isFile()) await rm(file.path)
    return backup
  } catch (cause) {
    return err(fileFailure(file.path, cause))
  }
}

export function firstBackupOf(path: string): string {
  return `${path}.aether-backup`
}

/** Writes atomically, readable by the owner only. */
async function writePrivately(
  path: string,
  bytes: Uint8Array,
  owner: Owner | undefined,
): Promise<void> {
  await writeDurably(path, bytes, {
    mode: 0o600,
    owner: process.getuid?.() === 0 ? owner : undefined,
  })
}

/** Returns the owner of new files there: for root, the owner of the nearest existing directory. */
async function createDirectory(directory: string): Promise<Owner | undefined> {
  if (existsSync(directory)) return process.getuid?.() === 0 ? stat(directory) : undefined
  const owner = await createDirectory(dirname(directory))
  await mkdir(directory, { recursive: true })
  await giveTo(owner, directory)
  return owner
}

/** Changes the owner if the process is root. Nobody else may give a file away. */
async function giveTo(owner: Owner | undefined, path: string): Promise<void> {
  if (owner !== undefined && process.getuid?.() === 0) await lchown(path, owner.uid, owner.gid)
}
