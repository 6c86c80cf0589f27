/** Lets root write files that belong to the user who runs the node. */
import { existsSync, lchownSync, mkdirSync, statSync } from 'node:fs'
import { userInfo } from 'node:os'
import { dirname } from 'node:path'

export type Owner = { readonly uid: number; readonly gid: number }

/** Returns the owner of the first path that exists and does not belong to root. */
export function findNonRootOwner(...paths: readonly string[]): Owner | undefined {
  return paths
    .flatMap((path) => statSync(path, { throwIfNoEntry: false }) ?? [])
    .find(({ uid }) => uid !== 0)
}

/** Changes the owner of a file that this process has created, if it runs as root. */
function chownIfRoot(path: string, owner: Owner | undefined): void {
  if (shouldSwitchTo(owner)) lchownSync(path, owner.uid, owner.gid)
}

/**
 * Creates a directory for `owner`. If the directory exists and belongs to root, as a new mount
 * does, its owner is changed.
 */
export function makeOwnedDirectory(path: string, owner: Owner | undefined): void {
  mkdirSync(dirname(path), { recursive: true })
  if (!existsSync(path)) mkdirSync(path, { mode: 0o700 })
  if (findNonRootOwner(path) === undefined) chownIfRoot(path, owner)
}

/**
 * Runs `work` with a umask that makes new files private, and as `owner` if this process is root.
 */
export async function asOwner<T>(owner: Owner | undefined, work: () => Promise<T>): Promise<T> {
  const previousUmask = process.umask(0o077)
  const previousGid = process.getegid?.() ?? 0
  const isSwitched = shouldSwitchTo(owner)
  if (isSwitched) {
    process.setegid?.(owner.gid)
    process.seteuid?.(owner.uid)
  }
  try {
    return await work()
  } finally {
    process.umask(previousUmask)
    if (isSwitched) {
      process.seteuid?.(0)
      process.setegid?.(previousGid)
    }
  }
}

/** Describes this process's user for error messages. In a container, the user may have no name. */
export function describeCurrentUser(): string {
  const uid = process.getuid?.()
  try {
    return `the user ${userInfo().username} (uid ${uid})`
  } catch {
    return `the user with uid ${uid}`
  }
}

function shouldSwitchTo(owner: Owner | undefined): owner is Owner {
  return owner !== undefined && owner.uid !== 0 && process.geteuid?.() === 0
}
