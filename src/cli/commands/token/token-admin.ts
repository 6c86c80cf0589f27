import { err, ok } from '../../../base/result.ts'
import type { Role, Token } from '../../../node/index.ts'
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
  const created = await session.server.askFor('POST', TOKENS, isNewToken, body)
  if (!created.ok) return created
  const { json, surroundings } = session
  if (!json) surroundings.stderr.write(`The token ${name} (${role}), shown this once:\n`)
  return ok({ data: created.value, text: created.value.token })
}

/** `aether token list`: names and roles, never the tokens themselves. */
export async function tokenList(session: Session): Outcome {
  const listed = await session.server.askFor('GET', TOKENS, isTokenList)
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
  const revoked = await session.server.askFor('DELETE', `${TOKENS}/${name}`, isToken)
  if (!revoked.ok) return revoked
  return ok({ data: revoked.value, text: `${name} is revoked and no longer valid.` })
}

const TOKENS = '/api/v1/tokens'

/** Accepts only printable text, so that no server can control the terminal. */
function isToken(value: unknown): value is Token {
  if (typeof value !== 'object' || value === null) return false
  const { name, role, createdMs } = value as Record<string, unknown>
  return isPlain(name) && isPlain(role) && ['number', 'undefined'].includes(typeof createdMs)
}

function isNewToken(value: unknown): value is Token & { readonly token: string } {
  return isToken(value) && 'token' in value && isPlain(value.token)
}

function isTokenList(value: unknown): value is { readonly tokens: readonly Token[] } {
  if (typeof value !== 'object' || value === null || !('tokens' in value)) return false
  return Array.isArray(value.tokens) && value.tokens.every(isToken)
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
