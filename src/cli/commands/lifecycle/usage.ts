import { getUsage } from '../../../api-types/lifecycle.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { ok } from '../../../base/result.ts'
import { formatUtcMinute } from '../../../base/timestamp.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

type User = { readonly name: string; readonly lastUsedMs: number }

/** Maximum number of users in one row of the version table. */
const USERS_MAX = 3

/** Implements `aether usage`. */
export async function usage(artifact: string | undefined, session: Session): CommandOutcome {
  const found = await callAdmin(session, ARTIFACT_REPO, getUsage, {
    artifact,
    repository: session.repository,
  })
  if (!found.ok) return found
  const { entries, sinceMs } = found.value
  const since = sinceMs === undefined ? '' : ` since ${formatUtcMinute(sinceMs)} UTC`
  if (entries.length === 0) {
    const subject = artifact ? ` of ${artifact}` : ''
    return ok({ data: found.value, text: plain(`No downloads${subject}${since}.`) })
  }
  const isOneVersion = artifact?.split(':').length === 3
  // Per-repository totals have no version or users. The users of a single version get a separate
  // table below.
  const showsVersion = Boolean(artifact)
  const showsUsers = showsVersion && !isOneVersion
  const headings = [
    ...(showsVersion ? ['version'] : []),
    'repository',
    'downloads',
    'POM',
    'last use (UTC)',
    ...(showsUsers ? ['users'] : []),
  ]
  const rows = entries.map((entry) => [
    ...(showsVersion ? [entry.version ?? ''] : []),
    entry.repository,
    String(entry.downloads),
    String(entry.pomDownloads),
    formatUtcMinute(entry.lastUsedMs),
    ...(showsUsers ? [namesOf(entry.users ?? [])] : []),
  ])
  const tables = [plainTable(headings, rows)]
  const users = entries.flatMap(({ repository, users = [] }) =>
    users.map(({ name, lastUsedMs }) => [name, repository, formatUtcMinute(lastUsedMs)]),
  )
  if (isOneVersion && users.length > 0) {
    tables.push(plainTable(['user', 'repository', 'last use (UTC)'], users))
  }
  return ok({ data: found.value, text: `${tables.join('\n\n')}\n\nCounted${since}.` })
}

function namesOf(users: readonly User[]): string {
  const names = users.slice(0, USERS_MAX).map(({ name }) => name)
  const more = users.length > USERS_MAX ? ` and ${users.length - USERS_MAX} more` : ''
  return names.join(', ') + more
}
