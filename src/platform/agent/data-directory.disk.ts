import { chmodSync, chownSync, mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import type { User } from '../isolation/index.ts'
import { checkOwner } from '../isolation/slice-files.process.ts'
import { transferDirectory } from '../isolation/transfer.disk.ts'

/** Creates an instance's data directory if it is missing, accessible only to the slice's user. */
export async function makeDataDirectory(path: string, user: User | undefined): Promise<void> {
  mkdirSync(path, { recursive: true, mode: 0o700 })
  if (user === undefined) return checkOwner(path)
  // With the namespace, the runner transfers the directory, once the instance has stopped.
  if (!user.isInNamespace) {
    await transferDirectory(path, user)
    chownSync(path, user.uid, user.gid)
  }
  // The user may only pass through the parent, in which the node keeps the instance's log.
  chmodSync(dirname(path), 0o711)
}
