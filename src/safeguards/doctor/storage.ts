import type { StorageStatus } from '../../api-types/storage.ts'

/** Lists a node's object store failures. */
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
