/** Converts between an artifact's ids and its directory. */
import { groupIdOfArtifact } from './selector.ts'

export type Ids = { readonly groupId: string; readonly artifactId: string }

export function artifactDirectoryOf({ groupId, artifactId }: Ids): string {
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

export function idsOf(artifactDirectory: string): Ids {
  return {
    groupId: groupIdOfArtifact(artifactDirectory),
    artifactId: artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1),
  }
}
