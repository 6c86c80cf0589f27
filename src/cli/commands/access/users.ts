import { listUsers, removeUser, type User, whoAmI } from '../../../api-types/users.ts'
import { ok } from '../../../base/result.ts'
import { describePermission } from '../../../slice/index.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { plain } from '../../output/plain.ts'
import { plainTable } from '../../output/table.ts'
import { showDay, warn } from './role.ts'

export async function userList(session: Session): Outcome {
  const listed = await callApi(session.server, listUsers)
  if (!listed.ok) return listed
  const { users, warning } = listed.value
  const rows = users.map(({ name, signedInMs, leftMs, tokens, groups }) => [
    name,
    showDay(signedInMs, ''),
    leftMs === undefined
      ? String(tokens.length)
      : `${tokens.length}, suspended ${showDay(leftMs, '')}`,
    groups.join(', '),
  ])
  const table = plainTable(['user', 'signed in', 'tokens', 'groups'], rows)
  const notes = users.flatMap(notesOn).map(plain)
  warn(session, warning)
  const text = rows.length === 0 ? 'Nobody has signed in yet.' : [table, ...notes].join('\n')
  return ok({ data: listed.value, text })
}

function notesOn({ name, suspendedBecause, warning }: User): string[] {
  if (suspendedBecause !== undefined) return [`${name} is suspended: ${suspendedBecause}.`]
  return warning === undefined ? [] : [`The groups of ${name} are not known: ${warning}.`]
}

export async function userRemove(given: string, { server }: Session): Outcome {
  const name = given.replace(/^user:/, '')
  const removed = await callApi(server, removeUser, { params: { name } })
  if (!removed.ok) return removed
  const text =
    `${name} is removed, with their tokens and grants.\n` +
    'They can sign in again for as long as the identity provider accepts them.'
  return ok({ data: removed.value, text })
}

export async function whoami({ server }: Session): Outcome {
  const me = await callApi(server, whoAmI)
  if (!me.ok) return me
  const { permissions, artifactPermissions = [] } = me.value
  const rights = [...new Set([...permissions, ...artifactPermissions].map(describePermission))]
  const what = rights.length === 0 ? 'do nothing.' : 'do this:'
  const heading = `You are ${me.value.name}, and may ${what}`
  const lines = [heading, ...rights.map((right) => `  ${right}`)]
  return ok({ data: me.value, text: lines.map(plain).join('\n') })
}
