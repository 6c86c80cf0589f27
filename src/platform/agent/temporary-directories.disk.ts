/**
 * The temporary directories of instances. They are not in the working directory, whose path is too
 * long for a Unix socket, and which may be the instance's persistent data directory.
 */
import { chmod, mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { User } from '../isolation/index.ts'
import { removeSliceFiles } from '../isolation/slice-files.process.ts'
import { makePrivateDirectory } from '../launch/working-directory.disk.ts'

const FOLDER = 'instance-tmp'

/** Creates an instance's temporary directory in the node's data directory `root`. */
export async function makeTemporaryDirectory(
  root: string,
  id: string,
  user: User | undefined,
): Promise<string> {
  const parent = join(root, FOLDER)
  await mkdir(parent, { recursive: true })
  await chmod(parent, 0o711)
  return makePrivateDirectory(join(parent, id), user)
}

/** Removes the temporary directories of all instances for which `isInUse` returns false. */
export async function removeTemporaryDirectories(
  root: string,
  isInUse: (id: string) => boolean,
): Promise<void> {
  const parent = join(root, FOLDER)
  for (const id of await readdir(parent).catch(() => [])) {
    // If this fails, the next call tries again.
    if (!isInUse(id)) await removeSliceFiles(join(parent, id)).catch(() => {})
  }
}
