import { createToken, listTokens, type Role, revokeToken } from '../../../api-types/tokens.ts'
import { err, ok } from '../../../base/result.ts'
import { callApi } from '../../client/api.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { badUsage, type Failure } from '../../output/failure.ts'
import { table } from '../../output/table.ts'

/** `aether token create ci`: the token alone goes to stdout, so that a script can take it from there. */
export async function tokenCreate(
  name: string,
  { role, blueprint }: { readonly role: Role; readonly blueprint?: string },
  session: Session,
): Outcome {
  if (!isTokenName(name)) return err(notAName(name))
  const body = { name, role, blueprint }
  const created = await callApi(session.server, createToken, { body })
  if (!created.ok) return created
  const { json, surroundings } = session
  if (!json) surroundings.stderr.write(`The token ${name} (${role}), shown this once:\n`)
  return ok({ data: created.value, text: created.value.token })
}

/** `aether token list`: names and roles, never the tokens themselves. */
export async function tokenList(session: Session): Outcome {
  const listed = await callApi(session.server, listTokens)
  if (!listed.ok) return listed
  const rows = listed.value.tokens.map(({ name, role, blueprint, createdMs }) => [
    name,
    isPlain(blueprint) ? `${role} ${blueprint}` : role,
    createdMs === undefined ? '?' : new Date(createdMs).toISOString().slice(0, 10),
  ])
  const lines = table([['name', 'role', 'created'], ...rows])
  return ok({ data: listed.value, text: lines.map((line) => line.trimEnd()).join('\n') })
}

/** `aether token revoke ci`: for good; a new token may get its name. */
export async function tokenRevoke(name: string, session: Session): Outcome {
  if (!isTokenName(name)) return err(notAName(name))
  const revoked = await callApi(session.server, revokeToken, { params: { name } })
  if (!revoked.ok) return revoked
  return ok({ data: revoked.value, text: `${name} is revoked and no longer valid.` })
}

function isPlain(value: unknown): boolean {
  return typeof value === 'string' && /^[\x21-\x7e]+$/.test(value)
}

function isTokenName(name: string): boolean {
  return /^[a-z0-9][a-z0-9_-]{0,62}$/.test(name)
}

function notAName(name: string): Failure {
  return badUsage(
    `"${name}" is not a valid name of a token`,
    'Names have lowercase letters, digits, - and _, at most 63.',
  )
}
