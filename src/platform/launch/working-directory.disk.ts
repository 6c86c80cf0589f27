import { chmod, chown, mkdir, readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { isSliceUser, type User } from '../isolation/index.ts'
import { checkOwner, removeSliceFiles } from '../isolation/slice-files.process.ts'
import { transferDirectory } from '../isolation/transfer.disk.ts'

/** The instance that a program is prepared for. */
export type InstanceIdentity = {
  readonly id: string
  /** Reports whether the instance with this id may still be running. */
  readonly isAssigned: (id: string) => boolean
}

/**
 * Creates a directory that only `user` can access, and with `isReadByNode` the node too. A user in
 * the namespace gets the directory from the runner, when the instance starts.
 */
export async function makePrivateDirectory(
  path: string,
  user: User | undefined,
  { isReadByNode = false } = {},
): Promise<string> {
  await mkdir(path, { recursive: true })
  if (user?.isInNamespace) {
    const isTransferred = (await stat(path)).uid !== process.getuid?.()
    if (!isTransferred) await chmod(path, isReadByNode ? 0o770 : 0o700)
    return path
  }
  if (user === undefined) await checkOwner(path)
  // The slice's previous id owns the files if an account has taken that id.
  else if (isSliceUser((await stat(path)).uid)) await transferDirectory(path, user)
  await chmod(path, 0o700)
  if (user !== undefined) await chown(path, user.uid, user.gid)
  return path
}

/**
 * Creates an instance's working directory in `home`, and removes the directories of stopped
 * instances. Each instance needs its own, since programs put lock files, PID files and embedded
 * databases there.
 */
export async function makeWorkingDirectory(
  home: string,
  { id, isAssigned }: InstanceIdentity,
  user: User | undefined,
): Promise<string> {
  for (const name of await readdir(home)) {
    const instance = instanceOfWorkingDirectory(name)
    if (instance === undefined || isAssigned(instance)) continue
    // If this fails, the directory is removed later together with the jar.
    await removeSliceFiles(join(home, name)).catch(() => undefined)
  }
  return makePrivateDirectory(join(home, PREFIX + id), user)
}

/** Returns the instance id in a working directory's name, or undefined for any other name. */
export function instanceOfWorkingDirectory(name: string): string | undefined {
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length) : undefined
}

const PREFIX = 'instance-'
