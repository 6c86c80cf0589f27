/** Converts an upstream's SNAPSHOT metadata to `ArtifactFacts`, to merge it with local records. */

import { artifactPath, type FileKind } from '../model/coordinates.ts'
import type { ArtifactFacts, FileFact } from '../model/file-fact.ts'
import { parseLayout } from '../model/layout.ts'
import { type Metadata, parseTime } from '../model/metadata/metadata.ts'
import { type SnapshotDirectory, timestampedVersion } from '../model/metadata/snapshot-builds.ts'

/**
 * Returns the files of a `-SNAPSHOT` version that an upstream's metadata lists. All listed builds
 * count as complete.
 */
export function buildsIn(metadata: Metadata, version: SnapshotDirectory): ArtifactFacts {
  const files = listedFiles(metadata, version).flatMap((listed) => factOf(listed, version))
  return {
    files,
    marks: files.map(({ fileVersion, timeMs }) => ({ version: fileVersion, timeMs })),
  }
}

type ListedFile = FileKind & { readonly value: string; readonly updated: string }

/**
 * Returns the files that the metadata lists. Maven 2 metadata names only the newest build, which is
 * assumed to have a POM and a jar.
 */
function listedFiles(
  { snapshot, snapshotVersions }: Metadata,
  { baseVersion }: SnapshotDirectory,
): readonly ListedFile[] {
  if (snapshotVersions.length > 0 || snapshot === undefined) return snapshotVersions
  const value = timestampedVersion(baseVersion, snapshot)
  return ['pom', 'jar'].map((extension) => ({ extension, value, updated: '' }))
}

function factOf(
  { value, updated, classifier, extension }: ListedFile,
  { groupId, artifactId, baseVersion }: SnapshotDirectory,
): FileFact[] {
  const coordinates = {
    groupId,
    artifactId,
    version: value,
    extension,
    ...(classifier === undefined ? {} : { classifier }),
  }
  const layout = parseLayout(artifactPath(coordinates))
  if (layout.kind !== 'artifact' || layout.baseVersion !== baseVersion) return []
  const { path, snapshot } = layout
  const timestamp = snapshot?.kind === 'timestamped' ? snapshot.timestamp.replace('.', '') : ''
  const fact = { path, baseVersion, fileVersion: value, classifier, extension, snapshot }
  const timeMs = parseTime(updated) ?? parseTime(timestamp) ?? 0
  return [{ ...fact, timeMs, quarantined: false, kind: { classifier, extension } }]
}
