import { JUSTIFICATIONS } from '../../../api-types/advisories-text.ts'
import {
  dismissFinding,
  getVex,
  listDismissals,
  undismissFinding,
} from '../../../api-types/advisory-methods.ts'
import { err, ok } from '../../../base/result.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { callRepository } from '../../../client/api.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type DismissFlags = {
  readonly for: string
  readonly reason: string
  readonly until: string
  readonly justification?: string
}

/**
 * Runs `aether advisories dismiss`, which suppresses an advisory for an artifact until a given
 * time.
 */
export async function dismiss(
  advisory: string,
  flags: DismissFlags,
  session: Session,
): CommandOutcome {
  const justification = JUSTIFICATIONS.find(
    (it) => it === flags.justification?.replaceAll('-', '_'),
  )
  if (flags.justification !== undefined && justification === undefined) {
    const next = `Valid OpenVEX justifications: ${JUSTIFICATIONS.join(', ')}.`
    return err(badUsage(`"${flags.justification}" is not a valid justification`, next))
  }
  const { for: artifact, reason, until } = flags
  const input = { advisory, artifact, reason, until, justification }
  const response = await callRepository(session.server, dismissFinding, input)
  if (!response.ok) return response
  const { dismissal, isLibrary, warnings } = response.value
  for (const warning of warnings) warn(session, warning)
  const lines = [
    `Dismissed ${dismissal.advisory} for ${artifact} until ${formatUtcMinute(dismissal.untilMs)} UTC.`,
    isLibrary
      ? `${artifact} is the affected library itself, so the dismissal also applies to everything that uses it: the advisory is neither reported nor enforced.`
      : 'The advisory is still reported for other artifacts. The dismissal does not unblock downloads of the affected library.',
  ]
  return ok({ data: response.value, text: lines.map(plain).join('\n') })
}

/** Runs `aether advisories undismiss`. */
export async function undismiss(
  advisory: string,
  artifact: string,
  session: Session,
): CommandOutcome {
  const response = await callRepository(session.server, undismissFinding, { advisory, artifact })
  if (!response.ok) return response
  return ok({
    data: response.value,
    text: plain(`Revoked the dismissal of ${advisory} for ${artifact}.`),
  })
}

/** Runs `aether advisories dismissals`. */
export async function list(session: Session): CommandOutcome {
  const listed = await callRepository(session.server, listDismissals, {})
  if (!listed.ok) return listed
  const rows = listed.value.dismissals.map(
    ({ advisory, artifact, untilMs, hasEnded, by, reason }) => {
      return [
        advisory,
        artifact,
        formatUtcMinute(untilMs) + (hasEnded ? ' (ended)' : ''),
        by,
        reason,
      ]
    },
  )
  const table = plainTable(['advisory', 'for', 'until (UTC)', 'by', 'reason'], rows)
  return ok({ data: listed.value, text: rows.length === 0 ? 'Nothing is dismissed.' : table })
}

/** Runs `aether advisories vex`, which prints the active dismissals as an OpenVEX document. */
export async function vex(author: string | undefined, session: Session): CommandOutcome {
  const document = await callRepository(session.server, getVex, { author })
  if (!document.ok) return document
  return ok({ data: document.value, text: JSON.stringify(document.value, null, 2) })
}
