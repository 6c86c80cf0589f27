import type { LayoutPath } from '../model/layout.ts'

/**
 * `<repository>/<directory>`. All records of an artifact share a partition key, so one write can
 * change several records.
 */
export type PartitionKey = string & { readonly __brand: 'PartitionKey' }

/** Identifies an artifact in one repository. */
export type ArtifactKey = { readonly repository: string; readonly artifactDirectory: string }

/** Location of a file's record in the map. */
export type RecordKey = { readonly partitionKey: PartitionKey; readonly path: string }

/** Returns the partition key of a directory. `''` is the repository's root. */
export function partitionKeyOf(repository: string, directory: string): PartitionKey {
  return `${repository}/${directory}` as PartitionKey
}

/** Splits a partition key at its first slash. Repository names contain no slash. */
export function parsePartitionKey(key: PartitionKey): ArtifactKey {
  const slash = key.indexOf('/')
  return { repository: key.slice(0, slash), artifactDirectory: key.slice(slash + 1) }
}

export function recordKeyOf(
  repository: string,
  { artifactDirectory, path }: Pick<LayoutPath, 'artifactDirectory' | 'path'>,
): RecordKey {
  return { partitionKey: partitionKeyOf(repository, artifactDirectory), path }
}
