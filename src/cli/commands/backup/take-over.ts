import * as api from '../../../api-types/backup.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export const TAKEN_OVER =
  'This restored server has taken over: it runs applications, sends webhooks and orders certificates.'

/** Runs `aether backup take-over`. */
export async function takeOver(session: Session): CommandOutcome {
  const taken = await callApi(session.server, api.takeOver)
  if (!taken.ok) return taken
  const text = taken.value.wasHeld
    ? `${TAKEN_OVER}\nTo resume its scheduled backups, run on it: aether backup setup <directory>`
    : 'No restore holds back the applications of this server.'
  return ok({ data: taken.value, text })
}
