/** Reads and writes build tool settings files, preserving their encoding. */
import { existsSync } from 'node:fs'
import { lchown, lstat, mkdir, readFile, realpath, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { BuildAccess } from '../../../base/build-settings/snippet.ts'
import { writeDurably } from '../../../base/durable-file.disk.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, fileFailure } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'
import type { CliEnvironment } from '../../session/session.ts'

/** Placeholder for a new personal token, which is created only if a file will store it. */
export const NEW_TOKEN = Symbol('new token')

/** The same for a cluster token that reads and deploys. One from an earlier run is kept. */
export const NEW_CLUSTER_TOKEN = Symbol('new cluster token')

export type StoredPassword = {
  readonly path: string
  readonly password: string | undefined
  /** The server that the password belongs to, according to the user's settings. */
  readonly server: 'this' | 'other' | 'unknown'
}

export type WriteRequest = {
  /** `givenId` is the user's `--id`, from which the tool's `id` is derived. */
  readonly access: BuildAccess & { readonly givenId?: string }
  readonly replaceMirror?: true | undefined
  readonly replacePassword?: true | undefined
  readonly token: string | typeof NEW_TOKEN | typeof NEW_CLUSTER_TOKEN | undefined
  /** The command to quote in advice, without the options that `withSettingsOptions` adds. */
  readonly command: string
  readonly environment: CliEnvironment
  readonly server: Server
}

/**
 * Planned changes to one tool's files. If `files` is called without a token, an existing token is
 * kept.
 */
export type Changes = {
  readonly files: (token: string | undefined) => readonly UserFile[]
  readonly storesToken: boolean
  readonly stored: StoredPassword
  readonly notes: readonly string[]
  /** The user's settings that stay, and are known to make builds fail or bypass this server. */
  readonly problems?: readonly Failure[]
  /** Lets the installed tool prove the written settings. */
  readonly check?: () => Promise<Result<string, Failure>>
}

/**
 * A settings file. Latin-1 is used for all ASCII-compatible encodings, because it preserves their
 * bytes.
 */
export type UserFile = {
  readonly path: string
  readonly text: string
  readonly encoding: 'latin1' | 'utf16le' | 'utf16be'
}

/** Reads a file and detects UTF-16 by its byte order mark. A missing file is read as empty. */
export async function readUserFile(path: string): Promise<Result<UserFile, Failure>> {
  try {
    const bytes = await readFile(path)
    const byteOrderMark = bytes.length % 2 === 0 ? bytes.toString('hex', 0, 2) : ''
    switch (byteOrderMark) {
      case 'fffe':
        return ok({ path, text: bytes.toString('utf16le'), encoding: 'utf16le' })
      case 'feff':
        return ok({ path, text: bytes.swap16().toString('utf16le'), encoding: 'utf16be' })
      default:
        return ok({ path, text: bytes.toString('latin1'), encoding: 'latin1' })
    }
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ENOENT'
    return isMissing ? ok({ path, text: '', encoding: 'latin1' }) : err(fileFailure(path, cause))
  }
}

type Owner = { readonly uid: number; readonly gid: number }

/**
 * Replaces the file, preserving its owner and any symbolic link. Returns the backup path if an
 * existing file was changed. The backup is stored next to the link, because the link often points
 * into a Git repository.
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
      const directoryOwner = await createDirectory(dirname(path))
      await writePrivately(path, bytes, directoryOwner)
      return ok(undefined)
    }
    const before = await readFile(path)
    if (before.equals(bytes)) return ok(undefined)
    const owner = await stat(path)
    // The first backup is never overwritten.
    const first = firstBackupOf(path)
    const backup = existsSync(first) ? `${first}-latest` : first
    await writePrivately(backup, before, owner)
    await writePrivately(await realpath(path), bytes, owner)
    return ok(backup)
  } catch (cause) {
    return err(fileFailure(path, cause))
  }
}

/**
 * Writes a file as `writeUserFile` does, and then deletes it if it is empty and not a symbolic
 * link.
 */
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

/** Writes a file atomically, readable only by its owner. */
async function writePrivately(
  path: string,
  bytes: Uint8Array,
  owner: Owner | undefined,
): Promise<void> {
  await writeDurably(path, bytes, {
    mode: 0o600,
    owner: isRoot() ? owner : undefined,
  })
}

/**
 * Creates a directory and its parents. When running as root, returns the owner to use for new
 * files: the owner of the nearest existing directory.
 */
async function createDirectory(directory: string): Promise<Owner | undefined> {
  if (existsSync(directory)) return isRoot() ? stat(directory) : undefined
  const owner = await createDirectory(dirname(directory))
  await mkdir(directory, { recursive: true })
  await chownIfRoot(owner, directory)
  return owner
}

/** Changes the owner if the process runs as root, since only root may do that. */
async function chownIfRoot(owner: Owner | undefined, path: string): Promise<void> {
  if (owner !== undefined && isRoot()) await lchown(path, owner.uid, owner.gid)
}

function isRoot(): boolean {
  return process.getuid?.() === 0
}
