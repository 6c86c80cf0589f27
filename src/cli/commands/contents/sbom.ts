import { getSbom } from '../../../api-types/contents.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { badUsage } from '../../../client/failure.ts'
import { formatGa } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Implements `aether sbom`. Gaps in the SBOM are also reported on stderr. */
export async function sbom(coordinates: string, session: Session): CommandOutcome {
  const [groupId, artifactId, version, ...rest] = coordinates.split(':')
  if (!groupId || !artifactId || !version || rest.length > 0) {
    const example = 'aether sbom com.acme:shop:1.4'
    return err(badUsage(`"${coordinates}" is not group:artifact:version`, example))
  }
  const input = {
    artifact: formatGa({ groupId, artifactId }),
    version,
    repository: session.repository,
  }
  const found = await callAdmin(session, ARTIFACT_REPO, getSbom, input)
  if (!found.ok) return found
  const { properties } = found.value.metadata
  const [firstGap, ...otherGaps] = properties.filter(({ name }) => name === 'aether:incomplete')
  if (firstGap !== undefined) {
    const more = otherGaps.length > 0 ? `, and ${showCount(otherGaps.length, 'more gap')}` : ''
    warn(session, `the list is incomplete: ${firstGap.value}${more}`)
  }
  for (const { name, value } of properties) {
    if (name === 'aether:warning') warn(session, value)
  }
  return ok({ data: found.value, text: JSON.stringify(found.value, undefined, 2) })
}
