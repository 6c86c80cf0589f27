import {
  createOwnToken,
  createToken,
  describeRole,
  keepPassword,
  listOwnTokens,
  listTokens,
  OverlapRequest,
  PasswordRequest,
  PERSONAL_TOKEN,
  revokeOwnToken,
  revokeToken,
  rotateOwnToken,
  rotateOwnTokenWithOverlap,
  rotateToken,
  rotateTokenWithOverlap,
  type Token,
  TokenRequest,
} from '../../../api-types/tokens.ts'
import { listUsers, revokeUserToken, whoAmI } from '../../../api-types/users.ts'
import { roughDuration } from '../../../base/duration.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { parseDuration } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { CLUSTER_TOKEN_NOTE, limitedReadingNote } from '../../../safeguards/credentials.ts'
import { promptLine } from '../../input/prompt.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkUsage } from './check-usage.ts'
import { confirmAccessChange } from './lockout.ts'
import { showDay, warnUnlessJson } from './output.ts'
import { type RoleFlags, scopedRoleOf } from './role.ts'
import { userNameOf } from './users.ts'

export type TokenFlags = RoleFlags & {
  readonly expires?: string
  readonly overlap?: string
  readonly personal?: boolean
  readonly user?: string
  readonly keepPassword?: string
}

/** Runs `aether token create`. Only the token goes to stdout, so that scripts can capture it. */
export async function tokenCreate(
  name: string,
  flags: TokenFlags,
  session: Session,
): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidTokenName(name))
  const lifetimeMs = flags.expires === undefined ? undefined : parseDuration(flags.expires)
  if (flags.expires !== undefined && lifetimeMs === undefined) {
    return err(
      badUsage(`--expires ${flags.expires} is not a valid duration`, 'Examples: 30m, 12h, 90d.'),
    )
  }
  if (flags.keepPassword !== undefined) return importPassword(name, lifetimeMs, flags, session)
  const body = checkUsage(TokenRequest, { name, ...scopedRoleOf(flags, session), lifetimeMs })
  if (!body.ok) return body
  const isPersonal = await usesPersonalTokens(flags, session)
  const query = { 'all-groups': flags.allGroups }
  const created = isPersonal
    ? await callApi(session.server, createOwnToken, { body: body.value })
    : await callApi(session.server, createToken, { query, body: body.value })
  if (!created.ok) return isPersonal ? err(withSignInAdvice(created.error)) : created
  const { expiresMs, token, warning } = created.value
  warnUnlessJson(session, warning)
  const until = expiresMs === undefined ? '' : `, until ${showDay(expiresMs, '')}`
  const heading = `The token ${name} (${describeRole(body.value)}${until}), shown only once:`
  const notes = isPersonal
    ? []
    : [
        `${CLUSTER_TOKEN_NOTE} For a personal token, add --personal.`,
        limitedReadingNote(body.value),
      ]
  const lines = [...notes, plain(heading)].filter((line) => line !== undefined)
  if (!session.json) session.environment.stderr.write(`${lines.join('\n')}\n`)
  return ok({ data: created.value, text: token })
}

/** Runs `aether token create --keep-password`, which reads the password from stdin. */
async function importPassword(
  name: string,
  lifetimeMs: number | undefined,
  flags: TokenFlags,
  session: Session,
): CommandOutcome {
  if (flags.personal) return err(badUsage('--keep-password cannot be used for a personal token'))
  if (lifetimeMs === undefined) {
    const next =
      'Add --expires 90d, or another period that is long enough to switch the CI jobs from the password to a token.'
    return err(badUsage('--keep-password requires an expiry', next))
  }
  const { keepPassword: userName = '' } = flags
  const question = `Password for ${plain(userName)}: `
  const password = await promptLine(question, session.environment, { isSecret: true })
  // Validate the password separately, because `checkUsage` would print the invalid value.
  if (!PasswordRequest.shape.password.safeParse(password).success) {
    const next =
      'Type the existing password of the account, or pipe it to stdin. If the account already uses an Aether token, you do not need --keep-password.'
    return err(badUsage('the password must not be empty, too long, or an Aether token', next))
  }
  const fields = { name, ...scopedRoleOf(flags, session), lifetimeMs, userName, password }
  const body = checkUsage(PasswordRequest, fields)
  if (!body.ok) return body
  const imported = await callApi(session.server, keepPassword, { body: body.value })
  if (!imported.ok) return imported
  const until = showDay(imported.value.expiresMs, '')
  const text = `${userName} can keep using this password until ${until}. The password appears in the token list as ${name} (${describeRole(body.value)}).`
  return ok({ data: imported.value, text: plain(text) })
}

/** Runs `aether token list`, which never shows token secrets. */
export async function tokenList(flags: TokenFlags, session: Session): CommandOutcome {
  if (flags.user !== undefined) return listUserTokens(userNameOf(flags.user), session)
  const isPersonal = await usesPersonalTokens(flags, session)
  const listed = await callApi(session.server, isPersonal ? listOwnTokens : listTokens)
  if (!listed.ok) return isPersonal ? err(withSignInAdvice(listed.error)) : listed
  const { tokens } = listed.value
  const withCreator = (token: Token) => [...rowOf(token), token.createdBy ?? 'unknown']
  const text = isPersonal
    ? plainTable(HEADINGS, tokens.map(rowOf))
    : plainTable([...HEADINGS, 'created by'], tokens.map(withCreator))
  return ok({ data: listed.value, text })
}

const HEADINGS = ['name', 'role', 'created', 'expires', 'last used']

async function listUserTokens(user: string, { server }: Session): CommandOutcome {
  const listed = await callApi(server, listUsers)
  if (!listed.ok) return listed
  const tokens = listed.value.users.find(({ name }) => name === user.toLowerCase())?.tokens
  if (tokens === undefined) return err(refused(`there is no user ${user}`, 'See aether user list'))
  return ok({ data: { tokens }, text: plainTable(HEADINGS, tokens.map(rowOf)) })
}

/** Runs `aether token rotate`. Only the new secret goes to stdout, so that scripts can capture it. */
export async function tokenRotate(
  name: string,
  flags: TokenFlags,
  session: Session,
): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidTokenName(name))
  const overlapMs = flags.overlap === undefined ? undefined : parseDuration(flags.overlap)
  if (flags.overlap !== undefined && !OverlapRequest.safeParse({ overlapMs }).success) {
    const message = `--overlap ${flags.overlap} is not a duration of up to 30 days`
    return err(badUsage(message, 'Examples: 30m, 12h, 7d.'))
  }
  const isPersonal = await usesPersonalTokens(flags, session)
  const [atOnce, withOverlap] = isPersonal
    ? [rotateOwnToken, rotateOwnTokenWithOverlap]
    : [rotateToken, rotateTokenWithOverlap]
  const rotated = await (overlapMs === undefined
    ? callApi(session.server, atOnce, { params: { name } })
    : callApi(session.server, withOverlap, { params: { name }, body: { overlapMs } }))
  if (!rotated.ok) return isPersonal ? err(withSignInAdvice(rotated.error)) : rotated
  const { expiresMs, token } = rotated.value
  const until = expiresMs === undefined ? '' : `, until ${showDay(expiresMs, '')}`
  const heading = `${describeOldSecret(rotated.value, overlapMs)} The new secret of ${name} (${describeRole(rotated.value)}${until}), shown only once:`
  if (!session.json) session.environment.stderr.write(`${plain(heading)}\n`)
  return ok({ data: rotated.value, text: token })
}

function describeOldSecret({ createdMs = 0, oldSecretExpiresMs }: Token, overlapMs = 0): string {
  if (oldSecretExpiresMs === undefined) return 'The old secret no longer works.'
  const keptMs = oldSecretExpiresMs - createdMs
  const reason = keptMs < overlapMs ? ', when it would have expired' : ''
  return `The old secret stops working in ${roughDuration(keptMs)}${reason}.`
}

/** Runs `aether token revoke`. Revocation is permanent, but the name can be reused. */
export async function tokenRevoke(
  name: string,
  flags: TokenFlags,
  session: Session,
): CommandOutcome {
  if (!RESOURCE_NAME.test(name)) return err(invalidTokenName(name))
  const revoked = await sendRevocation(name, flags, session)
  if (!revoked.ok) return revoked
  return ok({ data: revoked.value, text: `Revoked the token ${name}.` })
}

async function sendRevocation(name: string, flags: TokenFlags, session: Session) {
  const { server } = session
  if (flags.user !== undefined) {
    return callApi(server, revokeUserToken, {
      params: { name: userNameOf(flags.user), token: name },
    })
  }
  if (await usesPersonalTokens(flags, session)) {
    const revoked = await callApi(server, revokeOwnToken, { params: { name } })
    return revoked.ok ? revoked : err(withSignInAdvice(revoked.error))
  }
  const confirmed = await confirmAccessChange({ kind: 'revoke-token', name }, session)
  return confirmed.ok ? callApi(server, revokeToken, { params: { name } }) : confirmed
}

/**
 * Reports whether the command applies to personal tokens. That is the default for signed-in users
 * who are not administrators.
 */
async function usesPersonalTokens({ personal }: TokenFlags, { server }: Session): Promise<boolean> {
  if (personal === true) return true
  if (!isPersonalToken(server.headers['authorization'])) return false
  const me = await callApi(server, whoAmI)
  return me.ok && !me.value.permissions.some(({ action }) => action === 'administer')
}

/** Tells the user to sign in if a request for personal tokens was denied. */
function withSignInAdvice(failure: Failure): Failure {
  const isDenied = failure.statusCode === 401 || failure.statusCode === 403
  return isDenied ? { ...failure, next: NEEDS_SIGN_IN } : failure
}

const NEEDS_SIGN_IN = 'To manage personal tokens, run aether login and unset AETHER_TOKEN.'

function isPersonalToken(authorization = ''): boolean {
  return PERSONAL_TOKEN.test(authorization.replace(/^Bearer /, ''))
}

function rowOf(token: Token): string[] {
  const { name, isLogin, createdMs, expiresMs, lastUsedMs } = token
  const isExpired = expiresMs !== undefined && expiresMs <= Date.now()
  const overlapMs = (token.oldSecretExpiresMs ?? 0) - Date.now()
  const overlapNote = overlapMs > 0 ? ` (old secret in ${roughDuration(overlapMs)})` : ''
  const passwordNote = token.userName ? ` (password of ${token.userName})` : ''
  return [
    name,
    isLogin ? 'sign-in' : describeRole(token) + passwordNote,
    showDay(createdMs, '?'),
    isExpired ? 'expired' : showDay(expiresMs, 'never') + overlapNote,
    showDay(lastUsedMs, '-'),
  ]
}

function invalidTokenName(name: string): Failure {
  return badUsage(
    `"${name}" is not a valid token name`,
    'Use at most 63 lowercase letters, digits, - and _.',
  )
}
