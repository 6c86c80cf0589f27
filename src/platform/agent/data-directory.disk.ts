import { chmodSync, chownSync, mkdirSync, statSync } from 'node:fs'
import { lchown, lstat, opendir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isSliceUser, type User } from './users.disk.ts'

/** Creates an instance's data directory if it is missing, accessible only to the slice's user. */
export async function makeDataDirectory(path: string, user: User | undefined): Promise<void> {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  if (user === undefined) return
  if (statSync(path).uid !== user.uid) {
    // A directory from a replaced disk may be owned by a user id that belongs to another slice on
    // this node. Lock that slice out while the files change owner.
    chownSync(path, 0, 0)
    await chownSliceFiles(path, user)
  }
  chownSync(path, user.uid, user.gid)
  // The user may only pass through the parent, in which the node keeps the instance's log.
  chmodSync(dirname(path), 0o711)
}

/**
 * Recursively changes the owner of files that belong to any slice user to `user`. Does not follow
 * symbolic links.
 */
async function chownSliceFiles(directory: string, user: User): Promise<void> {
  for await (const { name } of await opendir(directory)) {
    const path = join(directory, name)
    const stats = await lstat(path)
    if (stats.isDirectory()) await chownSliceFiles(path, user)
    if (isSliceUser(stats.uid)) await lchown(path, user.uid, user.gid)
  }
}
