import { getSbom } from '../../../api-types/contents.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { badUsage } from '../../../client/failure.ts'
import { formatGa } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type SbomFlags = { readonly allowUnchecked?: true }

const UNREAD =
  'a dependency or file could not be read, so libraries may be missing. ' +
  "To store missing dependencies, build with an empty local cache against the repository 'public'. " +
  'To accept this SBOM, add --allow-unchecked'

/** Implements `aether sbom`. It prints the SBOM even if it fails, and reports gaps on stderr. */
export async function sbom(
  coordinates: string,
  flags: SbomFlags,
  session: Session,
): CommandOutcome {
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
  const worstGap = properties.find(({ name }) => name === 'aether:worst-gap')?.value
  const fails = (worstGap === 'unread' || worstGap === 'aborted') && !flags.allowUnchecked
  if (fails) warn(session, UNREAD)
  const text = JSON.stringify(found.value, undefined, 2)
  return ok({ data: found.value, text, exitCode: fails ? 1 : 0 })
}
