import type { StorageStatus } from '../../api-types/storage.ts'

/** Lists what fails between a node and its object store. */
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
