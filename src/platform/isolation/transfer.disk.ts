import { chmod, chown, lchown, lstat, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { User } from './users.ts'

/**
 * Gives a directory and all its files to `user`, unless it is already the owner. The caller has id
 * 0, as root or in the namespace. The directory changes last, so an interrupted transfer is
 * repeated. It keeps the group 0, through which the node can be given access.
 */
export async function transferDirectory(path: string, user: User): Promise<void> {
  const { uid, gid, mode } = await stat(path)
  if (uid === user.uid) return
  // A directory from a replaced disk may be owned by a user id that belongs to another slice on
  // this node. Lock that slice out while the files change owner.
  if (uid !== 0 || gid !== 0) await chown(path, 0, 0)
  await chmod(path, mode & 0o770)
  await transferEntries(path, user, new Map())
  await chown(path, user.uid, 0)
}

/**
 * Follows no symbolic links. A file with several hard links changes its owner only when all of them
 * have been seen, since one elsewhere could be a file of the node.
 */
async function transferEntries(directory: string, user: User, linksSeen: Map<string, bigint>) {
  for (const name of (await readdir(directory).catch(ignoreForeign)) ?? []) {
    const path = join(directory, name)
    const stats = await lstat(path, { bigint: true }).catch(ignoreForeign)
    if (stats === undefined) continue
    if (stats.isDirectory()) {
      await transferEntries(path, user, linksSeen)
    } else if (stats.nlink > 1) {
      const inode = `${stats.dev} ${stats.ino}`
      const seen = (linksSeen.get(inode) ?? 0n) + 1n
      linksSeen.set(inode, seen)
      if (seen < stats.nlink) continue
    }
    const giveAway = () => lchown(path, user.uid, user.gid)
    // In the namespace, a file whose group does not exist there must first get the node's group.
    await giveAway().catch(() => lchown(path, -1, 0).then(giveAway).catch(ignoreForeign))
  }
}

/** Skips what the node could not write either, such as `lost+found` or a read-only mount. */
function ignoreForeign(cause: NodeJS.ErrnoException): undefined {
  if (['EPERM', 'EACCES', 'EROFS', 'ENOENT'].includes(cause.code ?? '')) return undefined
  throw cause
}
