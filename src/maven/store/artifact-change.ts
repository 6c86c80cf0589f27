import type { ArtifactChange, AuditEvent } from '../../slice/index.ts'
import { parseLayout } from '../model/layout.ts'

/** The part of an audit event that names a file or directory; a file with its coordinates. */
export function artifactChange(change: ArtifactChange): Pick<AuditEvent, 'subject' | 'artifact'> {
  const layout = parseLayout(change.path)
  const coordinates = layout.kind === 'artifact' ? layout.coordinates : {}
  return { subject: `${change.repository}/${change.path}`, artifact: { ...coordinates, ...change } }
}
