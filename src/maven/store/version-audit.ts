import { showBytes } from '../../base/quantity.ts'
import { showCount } from '../../base/text.ts'
import type { ArtifactChange, WriteAudit } from '../../slice/index.ts'
import { groupIdOfArtifact } from '../model/selector.ts'
import { artifactChange } from './artifact-change.ts'
import type { Amount } from './entry-move.ts'

/** Files of one version, or outside Maven's layout. `path` is their directory, or the one file. */
export type ChangedFiles = Amount & {
  readonly repository: string
  readonly artifactDirectory: string
  readonly version?: string | undefined
  readonly path: string
}

type Event = {
  readonly change: ArtifactChange['change']
  /** Such as where the files came from. */
  readonly note?: string | undefined
}

/** Records that files have appeared in a repository or have left it. Webhooks report it too. */
export function auditFiles(
  audit: WriteAudit,
  { repository, artifactDirectory, version, path, files, bytes }: ChangedFiles,
  { change, note }: Event,
): Promise<void> {
  const artifactId = artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1)
  const isVersion = path === `${artifactDirectory}/${version}`
  const coordinates = isVersion
    ? { groupId: groupIdOfArtifact(artifactDirectory), artifactId, version }
    : {}
  const { subject, artifact } = artifactChange({ change, repository, path, ...coordinates })
  const detail = [describeAmount({ files, bytes }), note].filter(Boolean).join(', ')
  return audit(subject, { detail, artifact })
}

export function describeAmount({ files, bytes }: Amount): string {
  return `${showCount(files, 'file')}, ${showBytes(bytes)}`
}
