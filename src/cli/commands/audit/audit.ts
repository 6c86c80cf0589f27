import { listAudit } from '../../../api-types/audit.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { plainTable } from '../../output/table.ts'

/** `aether audit`: who has changed what, newest first. */
export async function audit(count: number, { server }: Session): Outcome {
  const answer = await callApi(server, listAudit, { query: { count } })
  if (!answer.ok) return answer
  const rows = answer.value.entries.map((entry) => [
    new Date(entry.timeMs).toISOString().slice(0, 19).replace('T', ' '),
    entry.by,
    entry.from,
    `${entry.action} ${entry.subject}`,
    entry.detail ?? '',
  ])
  const text = plainTable(['time (UTC)', 'who', 'from', 'what', 'detail'], rows)
  return ok({
    data: answer.value,
    text: rows.length === 0 ? 'Nothing has been changed yet.' : text,
  })
}
