import { AUDIT_COUNT_MAX, type AuditEntry, listAudit } from '../../../api-types/audit.ts'
import { ok } from '../../../base/result.ts'
import { formatUtcSecond } from '../../../base/timestamp.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'
import { plainTable } from '../../output/table.ts'
import { alternatives } from '../../output/unmatched-name.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

export type AuditFlags = {
  readonly count: number
  readonly by?: string
  readonly action?: string
  readonly subject?: string
  readonly since?: number
  readonly until?: number
}

/** Runs `aether audit`, which prints the matching audit log entries, newest first. */
export async function audit(
  { count, ...filter }: AuditFlags,
  { server, repository }: Session,
): CommandOutcome {
  const { since: sinceMs, until: untilMs, ...fields } = filter
  const entries: AuditEntry[] = []
  let after: string | undefined
  do {
    const pageSize = Math.min(count - entries.length, AUDIT_COUNT_MAX)
    const query = { ...fields, repository, sinceMs, untilMs, after, count: pageSize }
    const page = await callApi(server, listAudit, { query })
    if (!page.ok) return page
    entries.push(...page.value.entries)
    after = page.value.next
  } while (after !== undefined && entries.length < count)
  if (entries.length > 0) return ok({ data: { entries }, text: formatEntries(entries) })
  const isFiltered = Object.keys(filter).length > 0 || repository !== undefined
  if (!isFiltered) return ok({ data: { entries }, text: 'The audit log is empty.' })
  const hints = await filterHints(server, { by: filter.by, action: filter.action, repository })
  return ok({ data: { entries }, text: ['Nothing matches.', ...hints].map(plain).join('\n') })
}

type NameFilters = Readonly<Record<'by' | 'action' | 'repository', string | undefined>>

/**
 * Returns a hint for each filter value that matches no recent entry, with the values that do occur.
 */
async function filterHints(server: Server, filters: NameFilters): Promise<readonly string[]> {
  const latest = await callApi(server, listAudit, { query: { count: AUDIT_COUNT_MAX } })
  const entries = latest.ok ? latest.value.entries : []
  const recentValues = {
    by: entries.map(({ by }) => by),
    action: entries.map(({ action }) => action),
    repository: entries.flatMap(({ artifact }) => artifact?.repository ?? []),
  }
  return (['by', 'action', 'repository'] as const).flatMap((flag) => {
    const value = filters[flag]
    const names = [...new Set(recentValues[flag])]
    if (value === undefined || names.length === 0 || names.includes(value)) return []
    const aliases = [`user:${value.toLowerCase()}`, value.replace(/^token:/, '')]
    if (flag === 'by' && aliases.some((alias) => names.includes(alias))) return []
    return `No recent entry matches --${flag} ${value}. ${alternatives(value, names)}`
  })
}

function formatEntries(entries: readonly AuditEntry[]): string {
  const rows = entries.map((entry) => [
    formatUtcSecond(entry.timeMs),
    entry.by,
    entry.from,
    `${entry.action} ${entry.subject}`,
    entry.detail ?? '',
  ])
  return plainTable(['time (UTC)', 'who', 'from', 'what', 'detail'], rows)
}
