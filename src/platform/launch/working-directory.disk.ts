import { chmod, chown, mkdir, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'

/** The instance that a program is prepared for. */
export type InstanceIdentity = {
  readonly id: string
  /** Whether another instance may still run. */
  readonly isAssigned: (id: string) => boolean
}

type User = { readonly uid: number; readonly gid: number }

/** Makes a directory for one user alone. */
export async function makePrivateDirectory(path: string, user: User | undefined): Promise<string> {
  await mkdir(path, { recursive: true })
  await chmod(path, 0o700)
  if (user !== undefined) await chown(path, user.uid, user.gid)
  return path
}

/**
 * Makes the working directory of an instance in `home`, and removes those of ended ones. Programs
 * put lock files, PID files and embedded databases there, which two processes cannot share.
 */
export async function makeWorkingDirectory(
  home: string,
  { id, isAssigned }: InstanceIdentity,
  user: User | undefined,
): Promise<string> {
  for (const name of await readdir(home)) {
    const instance = instanceOfWorkingDirectory(name)
    if (instance === undefined || isAssigned(instance)) continue
    // What cannot be removed now goes with the jar.
    await rm(join(home, name), { recursive: true, force: true }).catch(() => undefined)
  }
  return makePrivateDirectory(join(home, PREFIX + id), user)
}

/** Returns the id of the instance whose working directory has this name, if it is one. */
export function instanceOfWorkingDirectory(name: string): string | undefined {
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length) : undefined
}

const PREFIX = 'instance-'
