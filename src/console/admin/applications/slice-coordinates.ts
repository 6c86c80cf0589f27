type Coordinates = {
  readonly groupId: string
  readonly artifactId: string
  readonly version: string
}

/**
 * Parses a slice's artifact as it is written in the blueprint: in Gradle's notation,
 * `group:artifact:version[:classifier][@extension]`, or in Maven's,
 * `group:artifact:extension[:classifier]:version`. The node has already validated it with
 * `parseSliceArtifact`, which distinguishes the notations in the same way.
 */
export function parseSliceCoordinates(artifact: string): Coordinates {
  const [notation = ''] = artifact.split('@')
  const parts = notation.split(':')
  const [groupId = '', artifactId = '', versionOrExtension = ''] = parts
  const isMavenNotation = parts.length === 5 || /^[jw]ar$/i.test(versionOrExtension)
  const version = isMavenNotation ? parts.at(-1) : versionOrExtension
  return { groupId, artifactId, version: version ?? '' }
}
