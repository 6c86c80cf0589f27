import { lstat, readdir, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { syncDirectory } from '../../base/durable-file.disk.ts'
import { parseInstanceId } from './directories.ts'

/** The data directories of applications on this node. */
export type DirectoryDisk = {
  /** Returns the ids of the instances that have a directory. */
  list(): Promise<readonly string[]>
  /** Makes sure that a new directory still exists after a power loss. */
  sync(id: string): Promise<void>
  remove(id: string): Promise<void>
}

/** `root` is the node's own data directory. */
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
    remove: (id) => rm(dataPath(root, id), { recursive: true, force: true }),
  }
}

/** A directory that cannot be read must not count as missing. */
export function ignoreMissing(cause: NodeJS.ErrnoException): undefined {
  if (cause.code === 'ENOENT' || cause.code === 'ENOTDIR') return undefined
  throw cause
}
