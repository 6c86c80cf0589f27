import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/**
 * The `DATA_DIR` of one numbered instance of a slice, stored on its node as `instances/<id>/data`.
 */
export const ListedDirectory = z.object({
  /** The directory's id, which is also the id of each instance that uses it. */
  id: z.string(),
  blueprint: z.string(),
  slice: z.string(),
  /**
   * The instance number within the slice, starting at 0. A directory that was discovered on a disk
   * has no number until it is attached.
   */
  ordinal: z.optional(z.number()),
  node: z.string(),
  /** The directory's state. `deleting` means that its node has not removed the files yet. */
  state: z.enum(['attached', 'detached', 'deleting']),
  /** Whether the directory has disappeared from its node. Its instance cannot start without it. */
  isMissing: z.optional(z.boolean()),
})
export type ListedDirectory = Infer<typeof ListedDirectory>

/** Returns a warning if a node that leaves the cluster holds application data directories. */
export function nodeRemovalWarning(
  node: string,
  directories: readonly Pick<ListedDirectory, 'id' | 'node'>[],
): string | undefined {
  const ids = directories.filter((directory) => directory.node === node).map(({ id }) => id)
  if (ids.length === 0) return undefined
  return `the old disk of ${node} has the only copy of these application data directories: ${ids.join(', ')}. Keep its folder "instances". Their instances do not start until you move the directories back or give them up; see aether blueprint status`
}

export const listDataDirectories = endpoint({
  method: 'GET',
  path: '/data-directories',
  summary: 'List the data directories of all blueprints, including deleted blueprints',
  right: 'administer',
  response: z.object({ directories: z.array(ListedDirectory) }),
})

export const deleteDataDirectory = endpoint({
  method: 'DELETE',
  path: '/data-directories/{id}',
  summary: 'Delete a data directory that is detached or missing, including its files',
  right: 'administer',
  audit: { action: 'delete', subject: 'data directory {id}' },
  response: ListedDirectory,
})
