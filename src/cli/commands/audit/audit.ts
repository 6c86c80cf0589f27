import { ok } from '../../../base/result.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { plainTable } from '../../output/table.ts'

type Entry = {
  readonly timeMs: number
  readonly by: string
  readonly from: string
  readonly action: string
  readonly subject: string
  readonly detail?: string
}

/** `aether audit`: who has changed what, newest first. */
export async function audit(count: number, { server }: Session): Outcome {
  const answer = await server.askFor('GET', `/api/v1/audit?count=${count}`, isAudit)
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

function isAudit(value: unknown): value is { readonly entries: readonly Entry[] } {
  return typeof value === 'object' && value !== null && 'entries' in value
}
