import type { LayoutPath } from '../model/layout.ts'

/**
 * `<repository>/<directory>`. All records of an artifact share one, so one write can change
 * several.
 */
export type PartitionKey = string & { readonly __brand: 'PartitionKey' }

/** The files that one repository stores with `artifactDirectory`. */
export type ArtifactKey = { readonly repository: string; readonly artifactDirectory: string }

/** Where the record of a file is. */
export type RecordKey = { readonly partitionKey: PartitionKey; readonly path: string }

/** `''` is the repository's root. */
export function partitionKeyOf(repository: string, directory: string): PartitionKey {
  return `${repository}/${directory}` as PartitionKey
}

/** No repository has a slash in its name. */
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
