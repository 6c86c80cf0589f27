/** Lets root write files that belong to the user who runs the node. */
import { existsSync, lchownSync, mkdirSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname } from 'node:path'

export type Owner = { readonly uid: number; readonly gid: number }

/** Returns the owner of the first path that exists and does not belong to root. */
export function ownerOf(...paths: readonly string[]): Owner | undefined {
  return paths
    .flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? [])
    .find(({ uid }) => uid !== 0)
}

/** Changes the owner of a file that this process has created, if it runs as root. */
function handOver(path: string, owner: Owner | undefined): void {
  if (isRootFor(owner)) lchownSync(path, owner.uid, owner.gid)
}

/** Creates a directory for `owner`. Takes over an existing one of root, such as a fresh mount. */
export function makeOwnedDirectory(path: string, owner: Owner | undefined): void {
  mkdirSync(dirname(path), { recursive: true })
  if (!existsSync(path)) mkdirSync(path, { mode: 0o700 })
  if (ownerOf(path) === undefined) handOver(path, owner)
}

/** Runs `work` as `owner` if this process is root, and keeps the new files from other users. */
export async function asOwner<T>(owner: Owner | undefined, work: () => Promise<T>): Promise<T> {
  const umask = process.umask(0o077)
  const gid = process.getegid?.() ?? 0
  const isSwitched = isRootFor(owner)
  if (isSwitched) {
    process.setegid?.(owner.gid)
    process.seteuid?.(owner.uid)
  }
  try {
    return await work()
  } finally {
    process.umask(umask)
    if (isSwitched) {
      process.seteuid?.(0)
      process.setegid?.(gid)
    }
  }
}

/** Names this process's user. In a container it may have no name. */
export function ownUser(): string {
  const uid = process.getuid?.()
  try {
    return `the user ${userInfo().username} (uid ${uid})`
  } catch {
    return `the user with uid ${uid}`
  }
}

function isRootFor(owner: Owner | undefined): owner is Owner {
  return owner !== undefined && owner.uid !== 0 && process.geteuid?.() === 0
}
