import { listUsers, type User } from '../../../api-types/users.ts'
import type { ControlRecord } from '../../../backup/index.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { TOKEN_PREFIX } from '../../../base/stored-names.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import type { Server } from '../../../client/server.ts'

/**
 * Lists the users and tokens that a restore brought back, since some may have been revoked after
 * the backup.
 */
export async function restoredAccess(control: readonly ControlRecord[], server: Server) {
  const tokens = control
    .filter(({ key }) => key.startsWith(TOKEN_PREFIX))
    .map(({ key }) => key.slice(TOKEN_PREFIX.length))
  const listed = await callApi(server, listUsers)
  const users = listed.ok ? listed.value.users : []
  const entries = [...tokens.map((name) => `  cluster token ${name}`), ...users.map(describeUser)]
  const lines = entries.length === 0 ? [] : [HEADING, ...entries]
  if (!listed.ok) lines.push('The restored users could not be listed. Check them: aether user list')
  return {
    data: { tokens, users: listed.ok ? users.map(({ name }) => name) : undefined },
    lines: lines.map(plain),
  }
}

const HEADING =
  'These accounts and tokens were restored to their state in the backup. If you removed, revoked or reset any of them after the backup, do so again:'

function describeUser({ name, tokens, linkExpiresMs, disabledMs }: User): string {
  const user = `  user ${name}${disabledMs === undefined ? '' : ' (disabled)'}`
  if (linkExpiresMs !== undefined) {
    return `${user}, who needs a new link to set a password: aether user reset ${shellWord(name)}`
  }
  const tokenNames = tokens.map((token) => token.name).join(', ')
  return `${user}, personal tokens: ${tokenNames || 'none'}`
}
