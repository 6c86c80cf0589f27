import { groupIdOfArtifact } from './selector.ts'
import { matchesWildcard } from './wildcard.ts'

/**
 * Reports whether a pattern matches the artifact in `artifactDirectory`. `com.acme` matches a group
 * and its subgroups, `com.acme:app` one artifact, and `com.acme:shop-*` an artifactId prefix.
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

/** Matches a version against a pattern such as `*-lts` or `com.acme:shop-*:1.*`. */
export function matchesVersion(pattern: string, artifactDirectory: string, version: string) {
  const colon = pattern.lastIndexOf(':')
  if (colon >= 0 && !matchesArtifact(pattern.slice(0, colon), artifactDirectory)) return false
  return matchesWildcard(pattern.slice(colon + 1), version)
}
