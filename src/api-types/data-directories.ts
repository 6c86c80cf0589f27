import * as z from 'zod/mini'
import { endpoint, type Infer } from './endpoint.ts'

/** The `DATA_DIR` of a slice's ordinal. On its node it is `instances/<id>/data`. */
export const ListedDirectory = z.object({
  /** Also the id of each instance that uses it. */
  id: z.string(),
  blueprint: z.string(),
  slice: z.string(),
  /** From 0. A directory that was found on a disk has none until it is attached. */
  ordinal: z.optional(z.number()),
  node: z.string(),
  /** `deleting`: its node has yet to remove the files. */
  state: z.enum(['attached', 'detached', 'deleting']),
  /** The directory existed, but its node no longer has it. No instance starts without it. */
  isMissing: z.optional(z.boolean()),
})
export type ListedDirectory = Infer<typeof ListedDirectory>

/** Warns that a node which leaves the cluster takes data with it. Undefined if it has none. */
export function warningOnLeaving(
  node: string,
  directories: readonly Pick<ListedDirectory, 'id' | 'node'>[],
): string | undefined {
  const ids = directories.filter((it) => it.node === node).map(({ id }) => id)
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
