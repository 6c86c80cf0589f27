import { AUDIT_COUNT_MAX, type AuditEntry, listAudit } from '../../../api-types/audit.ts'
import { ok } from '../../../base/result.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { plainTable } from '../../output/table.ts'

export type AuditFlags = {
  readonly count: number
  readonly by?: string
  readonly action?: string
  readonly subject?: string
  readonly since?: number
  readonly until?: number
}

/** `aether audit`: who has changed what, newest first. */
export async function audit({ count, ...filter }: AuditFlags, { server }: Session): Outcome {
  const { since: sinceMs, until: untilMs, ...fields } = filter
  const entries: AuditEntry[] = []
  let after: string | undefined
  do {
    const left = Math.min(count - entries.length, AUDIT_COUNT_MAX)
    const query = { ...fields, sinceMs, untilMs, after, count: left }
    const page = await callApi(server, listAudit, { query })
    if (!page.ok) return page
    entries.push(...page.value.entries)
    after = page.value.next
  } while (after !== undefined && entries.length < count)
  const none =
    Object.keys(filter).length === 0 ? 'Nothing has been changed yet.' : 'Nothing matches.'
  return ok({ data: { entries }, text: entries.length === 0 ? none : tableOf(entries) })
}

function tableOf(entries: readonly AuditEntry[]): string {
  const rows = entries.map((entry) => [
    new Date(entry.timeMs).toISOString().slice(0, 19).replace('T', ' '),
    entry.by,
    entry.from,
    `${entry.action} ${entry.subject}`,
    entry.detail ?? '',
  ])
  return plainTable(['time (UTC)', 'who', 'from', 'what', 'detail'], rows)
}
