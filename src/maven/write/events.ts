/** Builds the events that report a change to the audit log and the webhooks. */

import type { ArtifactChange, AuditEvent } from '../../slice/index.ts'
import { idsOf } from '../model/artifact-ids.ts'
import { parseLayout } from '../model/layout.ts'
import { type Amount, describeAmount } from '../store/entry-move.ts'
import type { Actor } from './entry-points.ts'

/**
 * Changed files of one version, or files outside Maven's layout. `path` is their directory, or the
 * path of a single file.
 */
export type ChangedFiles = Amount & {
  readonly repository: string
  readonly artifactDirectory: string
  readonly version?: string | undefined
  readonly path: string
}

export function fileEvent(
  actor: Actor,
  action: string,
  file: ArtifactChange,
  detail?: string,
): AuditEvent {
  const layout = parseLayout(file.path)
  const coordinates = layout.kind === 'artifact' ? layout.coordinates : {}
  return {
    by: actor.name,
    from: actor.address,
    action,
    subject: `${file.repository}/${file.path}`,
    detail,
    artifact: { ...coordinates, ...file },
  }
}

/**
 * Returns the event for a change to a whole version. `note` adds detail, such as the files' source.
 */
export function versionEvent(
  actor: Actor,
  action: string,
  changed: ChangedFiles & Pick<ArtifactChange, 'change'>,
  note: string,
): AuditEvent {
  const { change, repository, artifactDirectory, version, path } = changed
  const isVersion = path === `${artifactDirectory}/${version}`
  const coordinates = isVersion ? { ...idsOf(artifactDirectory), version } : {}
  const detail = `${describeAmount(changed)}, ${note}`
  return fileEvent(actor, action, { change, repository, path, ...coordinates }, detail)
}
