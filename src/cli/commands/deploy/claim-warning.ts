import { listClaims } from '../../../api-types/claims.ts'
import { unansweredWarning } from '../../../api-types/claims-text.ts'
import { callRepository } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { formatGa, type Gav } from '../../../maven/index.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'

/**
 * Says what the claims on deployed artifacts may hide, once for each groupId. The files are already
 * stored, so a failure to find out is no error.
 */
export async function warnOfClaims(deployed: readonly Gav[], session: Session): Promise<void> {
  const byGroup = new Map(deployed.map((gav) => [gav.groupId, formatGa(gav)]))
  const lists = await Promise.all(
    byGroup.values().map((target) => callRepository(session.server, listClaims, { target })),
  )
  for (const listed of lists) {
    const warning = listed.ok ? unansweredWarning(listed.value.claims) : undefined
    if (warning === undefined) continue
    warn(session, warning.message)
    for (const line of warning.next) session.environment.stderr.write(`  ${plain(line)}\n`)
  }
}
