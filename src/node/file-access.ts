/** Checks whether the node's user can access its files, and says how to permit that. */
import { accessSync, constants, existsSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { AetherError } from '../base/fault.ts'
import { shellWord } from '../base/shell-word.ts'
import { containsData } from './config/data-directory.ts'
import { ownUser } from './config/file-owner.ts'

const { R_OK, W_OK } = constants

/** The directories whose files a start opens. Others, such as `lost+found`, may belong to anyone. */
const STORE_DIRECTORIES = ['engine', 'values', 'chunks', 'consensus']

/** Returns why this user cannot use or create the data directory, if that is so. */
export function dataAccessError(data: string): AetherError | undefined {
  const stores = STORE_DIRECTORIES.map((name) => join(data, name))
  const denial = existsSync(data)
    ? firstDenial([data, ...stores, ...stores.flatMap(entriesOf)], R_OK | W_OK)
    : creationDenial(data)
  if (denial === undefined) return undefined
  const message = `${ownUser()} cannot use the data directory ${data}: ${denial.message}`
  return new AetherError('disk-failed', message, adviceOnDirectory(data, denial), denial)
}

/** Returns why this user cannot write to a directory or create it, with the remedy. */
export function writeProblem(directory: string): string | undefined {
  const denial = existsSync(directory) ? firstDenial([directory], W_OK) : creationDenial(directory)
  if (denial === undefined) return undefined
  const remedy =
    denial.code === 'EROFS' ? READ_ONLY : `As root, run: ${chownCommand(directory, '')}`
  return `${ownUser()} cannot write to ${directory}. ${remedy}`
}

/** Checks whether a file exists, or may exist in a directory that is closed to this user. */
export function isUnreadable(path: string): boolean {
  return firstDenial([path], R_OK) !== undefined
}

const READ_ONLY = 'The file system is read-only for the node: choose another directory.'

function adviceOnDirectory(data: string, { code }: NodeJS.ErrnoException): string {
  if (code === 'EROFS') return READ_ONLY
  // Any other directory may hold unrelated files, whose owners must not change.
  const command = chownCommand(data, containsData(data) ? ' -R' : '')
  return (
    `Choose another directory with --data or the data setting, or run as root: ${command}\n` +
    'In a container, change the owner of the mounted folder on the host.'
  )
}

function chownCommand(directory: string, quotedOption: '' | ' -R'): string {
  const owner = `${process.getuid?.()}:${process.getgid?.()}`
  const quotedChown = `chown${quotedOption} ${shellWord(owner)} ${shellWord(directory)}`
  return existsSync(directory) ? quotedChown : `mkdir -p ${shellWord(directory)} && ${quotedChown}`
}

function creationDenial(path: string): NodeJS.ErrnoException | undefined {
  let existing = dirname(path)
  while (!existsSync(existing)) existing = dirname(existing)
  return firstDenial([existing], W_OK)
}

function firstDenial(paths: readonly string[], mode: number): NodeJS.ErrnoException | undefined {
  for (const path of paths) {
    try {
      accessSync(path, mode)
    } catch (cause) {
      if (isDenial(cause)) return cause as NodeJS.ErrnoException
    }
  }
  return undefined
}

export function isDenial(error: unknown): boolean {
  return ['EACCES', 'EPERM', 'EROFS'].includes((error as NodeJS.ErrnoException)?.code ?? '')
}

function entriesOf(directory: string): string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name))
  } catch {
    return []
  }
}
