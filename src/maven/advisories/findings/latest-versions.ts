/** Limits findings to latest releases. Older releases cannot change, so theirs can never be fixed. */
import { latestOf } from '../../read/stored-versions.ts'
import type { UsingVersionGroup } from '../contents/library-uses.ts'

/** The latest version of an artifact in one repository. It is empty if there is no version. */
type LatestInRepository = { readonly artifactDirectory: string; readonly latest: string }

/**
 * Returns a function that reduces groups to each artifact's latest version in any repository: its
 * highest release, or its highest SNAPSHOT if it has no release. An artifact that is missing from
 * `artifacts`, such as one that was just deployed, keeps all its versions.
 */
export function latestVersionFilter(artifacts: readonly LatestInRepository[]) {
  const latestByArtifact = new Map<string, string | undefined>()
  for (const { artifactDirectory, latest } of artifacts) {
    if (latest === '') continue
    const other = latestByArtifact.get(artifactDirectory)
    latestByArtifact.set(
      artifactDirectory,
      other === undefined ? latest : latestOf([other, latest]),
    )
  }
  return (groups: readonly UsingVersionGroup[]): UsingVersionGroup[] =>
    groups.flatMap((group) => {
      const latest = latestByArtifact.get(group.use.artifact.artifactDirectory)
      if (latest === undefined) return group
      const versions = group.versions.filter(({ version }) => version === latest)
      return versions.length === 0 ? [] : { ...group, versions }
    })
}
