import { lstat, readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory } from '../../base/durable-file.disk.ts'
import { removeSliceFiles } from '../isolation/slice-files.process.ts'
import { parseInstanceId } from './directories.ts'

/** The data directories of applications on this node. */
export type DirectoryDisk = {
  /** Returns the ids of the instances that have a directory. */
  list(): Promise<readonly string[]>
  /** Syncs the parents of a new directory, so that it survives a power loss. */
  sync(id: string): Promise<void>
  remove(id: string): Promise<void>
}

/** Returns the path of an instance's data directory. `root` is the node's data directory. */
export function dataPath(root: string, id: string): string {
  return join(root, 'instances', id, 'data')
}

export function directoryDisk(root: string): DirectoryDisk {
  return {
    async list() {
      const names = (await readdir(join(root, 'instances')).catch(ignoreMissing)) ?? []
      const ids: string[] = []
      for (const id of names.filter(parseInstanceId)) {
        if (await lstat(dataPath(root, id)).catch(ignoreMissing)) ids.push(id)
      }
      return ids
    },
    async sync(id) {
      for (const path of [dirname(dataPath(root, id)), join(root, 'instances'), root]) {
        await syncDirectory(path)
      }
    },
    remove: (id) => removeSliceFiles(dataPath(root, id)),
  }
}

/**
 * Swallows "not found" errors and rethrows all other errors, so that an unreadable directory is not
 * mistaken for a missing directory.
 */
export function ignoreMissing(cause: NodeJS.ErrnoException): undefined {
  if (cause.code === 'ENOENT' || cause.code === 'ENOTDIR') return undefined
  throw cause
}
