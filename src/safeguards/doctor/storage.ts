import type { StorageStatus } from '../../api-types/storage.ts'

/** Returns one message if a node has an object store failure, and otherwise an empty list. */
export function failuresOf({
  node,
  storage,
  missingStore,
}: StorageStatus['nodes'][number]): string[] {
  const { failure = missingStore, deletionFailure } = storage ?? {}
  if (failure !== undefined) return [`${node}: ${failure}`]
  return deletionFailure === undefined
    ? []
    : [`${node} cannot delete unused objects: ${deletionFailure}`]
}
