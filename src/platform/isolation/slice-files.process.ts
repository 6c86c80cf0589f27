/** Hands over and removes the directories that belong to the users of slices. */
import { statSync } from 'node:fs'
import { lstat, rm, stat } from 'node:fs/promises'
import { extname } from 'node:path'
import { fileURLToPath, URL } from 'node:url'
import { shellWord } from '../../base/shell-word.ts'
import { hasAccount } from './accounts.process.ts'
import { hasNamespace, NAMESPACE_OWNER, runAs } from './user-namespace.process.ts'
import { isSliceUser, type User } from './users.ts'

/** Returns the slice's user that owns a directory, or undefined if no such user owns it. */
export async function ownerOf(path: string): Promise<User | undefined> {
  const { uid } = await stat(path)
  if (!isSliceUser(uid) || uid === process.getuid?.()) return undefined
  return { uid, gid: uid, isInNamespace: process.getuid?.() !== 0 }
}

/** Rejects if a program that runs as the node's user would be locked out of its directory. */
export async function checkOwner(path: string): Promise<void> {
  const owner = await ownerOf(path)
  if (!owner?.isInNamespace) return
  throw new Error(
    `${path} belongs to the user ${owner.uid}, but this node no longer isolates applications. ` +
      `Start aether-isolation.socket and restart the node. Or, as root, run: ${chownCommand(path)}`,
  )
}

/** Gives directories to a user in the namespace. No program of their previous owner may use them. */
export async function transferDirectories(paths: readonly string[], user: User): Promise<void> {
  const pending = [...new Set(paths)].filter(
    (path) => (statSync(path, { throwIfNoEntry: false })?.uid ?? user.uid) !== user.uid,
  )
  if (pending.length === 0) return
  for (const path of pending) {
    const { uid } = await stat(path)
    // The namespace leaves out the ids of accounts, so only root can take files from them.
    if (uid === process.getuid?.() || (isSliceUser(uid) && !(await hasAccount(uid)))) continue
    throw new Error(`${path} belongs to the user ${uid}. As root, run: ${chownCommand(...pending)}`)
  }
  const args = [TRANSFER_PROGRAM, `${user.uid}`, `${user.gid}`, ...pending]
  await runAs(NAMESPACE_OWNER, { command: process.execPath, args })
}

/** Removes a file or a directory tree, whose files may belong to slices. It need not exist. */
export async function removeSliceFiles(path: string): Promise<void> {
  const mayBeOfSlice = await lstat(path).then(
    (stats) => stats.isDirectory(),
    ({ code }) => code === 'EACCES',
  )
  if (mayBeOfSlice && (await hasNamespace())) {
    await runAs(NAMESPACE_OWNER, { command: '/bin/rm', args: ['-rf', '--', path] })
  } else {
    await rm(path, { recursive: true, force: true })
  }
}

function chownCommand(...paths: readonly string[]): string {
  const owner = `${process.getuid?.()}:${process.getgid?.()}`
  return ['chown', '-R', owner, ...paths].map(shellWord).join(' ')
}

/** The path works both in the source tree and in the build. */
const TRANSFER_PROGRAM = fileURLToPath(
  new URL(`../isolation/transfer.process${extname(import.meta.url)}`, import.meta.url),
)
