import { chmodSync, chownSync, mkdirSync, statSync } from 'node:fs'
import { lchown, lstat, opendir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isSliceUser, type User } from './users.disk.ts'

/** Creates an instance's data directory unless it exists, and gives it to the slice's user alone. */
export async function makeDataDirectory(path: string, user: User | undefined): Promise<void> {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  if (user === undefined) return
  if (statSync(path).uid !== user.uid) {
    // A directory from a replaced disk has a user id that may now belong to another slice, which
    // must not enter it while its files change owners.
    chownSync(path, 0, 0)
    await takeOverFiles(path, user)
  }
  chownSync(path, user.uid, user.gid)
  // The parent belongs to the node, which keeps the instance's log there.
  chmodSync(dirname(path), 0o711)
}

/** Gives `user` the files of slice users below a directory. Follows no symbolic links. */
async function takeOverFiles(directory: string, user: User): Promise<void> {
  for await (const { name } of await opendir(directory)) {
    const path = join(directory, name)
    const stats = await lstat(path)
    if (stats.isDirectory()) await takeOverFiles(path, user)
    if (isSliceUser(stats.uid)) await lchown(path, user.uid, user.gid)
  }
}
