/** Checks whether the node's user can access its files, and explains how to fix the permissions. */
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { AetherError } from '../base/fault.ts'
import { shellWord } from '../base/shell-word.ts'
import { containsData } from './config/data-directory.ts'
import { describeCurrentUser } from './config/file-owner.ts'

const { R_OK, W_OK } = constants

/** Directories that the node opens at startup. Others, such as `lost+found`, may have any owner. */
const STORE_DIRECTORIES = ['engine', 'values', 'chunks', 'consensus']

/** Returns an error if this user cannot use or create the data directory. */
export function dataAccessError(data: string): AetherError | undefined {
  const stores = STORE_DIRECTORIES.map((name) => join(data, name))
  const accessError = existsSync(data)
    ? firstAccessError([data, ...stores, ...stores.flatMap(listEntries)], R_OK | W_OK)
    : creationAccessError(data)
  if (accessError === undefined) return undefined
  const message = `${describeCurrentUser()} cannot use the data directory ${data}: ${accessError.message}`
  return new AetherError('disk-failed', message, adviceOnDirectory(data, accessError), accessError)
}

/** Returns a message with advice if this user cannot write to the directory or create it. */
export function writeProblem(directory: string): string | undefined {
  const accessError = existsSync(directory)
    ? firstAccessError([directory], W_OK)
    : creationAccessError(directory)
  if (accessError === undefined) return undefined
  const remedy =
    accessError.code === 'EROFS' ? READ_ONLY_HINT : `As root, run: ${chownCommand(directory)}`
  return `${describeCurrentUser()} cannot write to ${directory}. ${remedy}`
}

/** Reports whether reading `path` is denied, by the file itself or by a parent directory. */
export function isUnreadable(path: string): boolean {
  return firstAccessError([path], R_OK) !== undefined
}

const READ_ONLY_HINT = 'The file system is read-only for the node: choose another directory.'

function adviceOnDirectory(data: string, { code }: NodeJS.ErrnoException): string {
  if (code === 'EROFS') return READ_ONLY_HINT
  // Use `-R` only on a node's data. Another directory may hold unrelated files, whose owners must
  // not change.
  const command = chownCommand(data, { isRecursive: containsData(data) })
  return (
    `Choose another directory with --data or the data setting, or run as root: ${command}\n` +
    'In a container, change the owner of the mounted folder on the host.'
  )
}

function chownCommand(directory: string, { isRecursive = false } = {}): string {
  const owner = `${process.getuid?.()}:${process.getgid?.()}`
  const quotedChown = `chown${isRecursive ? ' -R' : ''} ${shellWord(owner)} ${shellWord(directory)}`
  return existsSync(directory) ? quotedChown : `mkdir -p ${shellWord(directory)} && ${quotedChown}`
}

function creationAccessError(path: string): NodeJS.ErrnoException | undefined {
  let existing = dirname(path)
  while (!existsSync(existing)) existing = dirname(existing)
  return firstAccessError([existing], W_OK)
}

function firstAccessError(
  paths: readonly string[],
  mode: number,
): NodeJS.ErrnoException | undefined {
  for (const path of paths) {
    try {
      accessSync(path, mode)
    } catch (cause) {
      if (isAccessDenied(cause)) return cause as NodeJS.ErrnoException
    }
  }
  return undefined
}

export function isAccessDenied(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | undefined)?.code
  return code === 'EACCES' || code === 'EPERM' || code === 'EROFS'
}

function listEntries(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}
