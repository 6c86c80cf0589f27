import { groupIdOfArtifact } from './selector.ts'

/**
 * Whether a pattern names the artifact in `artifactDirectory`. `com.acme` is a group with all
 * below it, `com.acme:app` one artifact, and `com.acme:shop-*` those that begin so.
 */
export function matchesArtifact(pattern: string, artifactDirectory: string): boolean {
  const [group = '', artifact] = pattern.split(':')
  const groupId = groupIdOfArtifact(artifactDirectory)
  if (artifact === undefined) return groupId === group || groupId.startsWith(`${group}.`)
  if (groupId !== group) return false
  const artifactId = artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
  return artifact.endsWith('*')
    ? artifactId.startsWith(artifact.slice(0, -1))
    : artifactId === artifact
}
