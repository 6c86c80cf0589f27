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
})
export type ListedDirectory = Infer<typeof ListedDirectory>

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
  summary: 'Delete a data directory that is no longer attached to a slice, including its files',
  right: 'administer',
  audit: { action: 'delete', subject: 'data directory {id}' },
  response: ListedDirectory,
})
