import { describeView } from '../../../api-types/any-grant.ts'
import { ownExpiryWarnings } from '../../../api-types/token-expiry.ts'
import { listOwnTokens } from '../../../api-types/tokens.ts'
import {
  disableUser,
  enableUser,
  listUsers,
  removeUser,
  type User,
  unlockUser,
  whoAmI,
} from '../../../api-types/users.ts'
import { ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { plain } from '../../../client/plain.ts'
import { remainingTokensWarning } from '../../../safeguards/credentials.ts'
import { describePermission, type Permission } from '../../../slice/index.ts'
import { plainTable } from '../../output/table.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { confirmAccessChange } from './lockout.ts'
import { type OffboardingFlags, offerToRevoke, reportRevoked } from './offboarding.ts'
import { showDay, warnUnlessJson } from './output.ts'

export async function userList(session: Session): CommandOutcome {
  const listed = await callApi(session.server, listUsers)
  if (!listed.ok) return listed
  const { users, warning } = listed.value
  const rows = users.map(userRow)
  const table = plainTable(['user', 'signed in', 'tokens', 'groups'], rows)
  const notes = users.flatMap(statusNotes).map(plain)
  warnUnlessJson(session, warning)
  const text = rows.length === 0 ? NO_USERS : [table, ...notes].join('\n')
  return ok({ data: listed.value, text })
}

const NO_USERS = 'There are no users. To add a local user: aether user add <name>'

function userRow({ name, isLocal, signedInMs, leftMs, tokens, groups }: User): string[] {
  const suspension = leftMs === undefined ? '' : `, suspended ${showDay(leftMs, '')}`
  return [
    isLocal ? `${name} (local)` : name,
    signedInMs === 0 ? 'never' : showDay(signedInMs, ''),
    `${tokens.length}${suspension}`,
    groups.join(', '),
  ]
}

function statusNotes(user: User): string[] {
  const { name, suspendedBecause, warning, linkExpiresMs } = user
  if (user.disabledMs !== undefined) {
    return [`${name} is disabled. To enable the account: aether user enable ${shellWord(name)}`]
  }
  if (user.lockedUntilMs !== undefined) {
    return [
      `${name} is locked after too many wrong passwords. To unlock the account: aether user unlock ${shellWord(name)}`,
    ]
  }
  if (linkExpiresMs !== undefined) {
    const link =
      linkExpiresMs > Date.now()
        ? `is valid until ${showDay(linkExpiresMs, '')}.`
        : `has expired. To create a new link: aether user reset ${shellWord(name)}`
    return [`${name} has no password yet, and their link ${link}`]
  }
  if (suspendedBecause !== undefined) return [`${name} is suspended: ${suspendedBecause}.`]
  return warning === undefined ? [] : [`Could not determine the groups of ${name}: ${warning}.`]
}

/** Strips the optional `user:` prefix, so that a name can be written as in a grant. */
export function userNameOf(nameArgument: string): string {
  return nameArgument.replace(/^user:/, '')
}

export async function userRemove(
  nameArgument: string,
  flags: OffboardingFlags,
  session: Session,
): CommandOutcome {
  const name = userNameOf(nameArgument)
  const tokens = flags.revokeTokens ? 'revoke' : flags.keepTokens && 'keep'
  const confirmed = await confirmAccessChange({ kind: 'remove-user', name, tokens }, session)
  if (!confirmed.ok) return confirmed
  const removed = await callApi(session.server, removeUser, { params: { name }, query: { tokens } })
  if (!removed.ok) return removed
  const summary = `Removed ${name}, including their personal tokens and grants.`
  const signInNote =
    'The user can still sign in again, unless you also remove their access in the identity provider.'
  const text = removed.value.isLocal ? summary : `${summary}\n${signInNote}`
  const { revokedTokens: revoked = [], clusterTokens } = removed.value
  for (const token of revoked) reportRevoked(token, session)
  const remaining = clusterTokens?.filter((token) => !revoked.includes(token.name))
  const offered = await offerToRevoke(
    { ...removed.value, clusterTokens: remaining },
    flags,
    session,
  )
  const revokedTokens = [...revoked, ...offered.revokedTokens]
  return ok({ data: { ...removed.value, revokedTokens }, text, exitCode: offered.exitCode })
}

const STATE_CHANGES = {
  disable: {
    endpoint: disableUser,
    result: 'is disabled, and can neither sign in nor use a personal token',
  },
  enable: { endpoint: enableUser, result: 'is enabled' },
  unlock: { endpoint: unlockUser, result: 'is unlocked' },
}

/** Runs `aether user disable`, `aether user enable` or `aether user unlock`. */
export async function userChangeState(
  change: keyof typeof STATE_CHANGES,
  nameArgument: string,
  session: Session,
): CommandOutcome {
  const { endpoint, result } = STATE_CHANGES[change]
  const user = await callApi(session.server, endpoint, {
    params: { name: userNameOf(nameArgument) },
  })
  if (!user.ok) return user
  if (change === 'disable') warnUnlessJson(session, remainingTokensWarning(user.value))
  return ok({ data: user.value, text: plain(`${user.value.name} ${result}.`) })
}

export async function whoami({ server }: Session): CommandOutcome {
  const me = await callApi(server, whoAmI)
  if (!me.ok) return me
  const permissions = describePermissions(me.value)
  const what = permissions.length === 0 ? 'do nothing.' : 'do the following:'
  const heading = `You are ${me.value.name}, and may ${what}`
  const own = me.value.loginToken === undefined ? undefined : await callApi(server, listOwnTokens)
  const warnings = ownExpiryWarnings(me.value, own?.ok ? own.value.tokens : [], Date.now())
  if (own?.ok === false) warnings.push(`your tokens could not be read: ${own.error.message}`)
  const lines = [
    heading,
    ...permissions.map((permission) => `  ${permission}`),
    ...warnings.map((warning) => `warning: ${warning}`),
  ]
  return ok({
    data: { ...me.value, ...(warnings.length > 0 && { warnings }) },
    text: lines.map(plain).join('\n'),
  })
}

export function describePermissions(me: {
  readonly permissions: readonly Permission[]
  readonly artifactPermissions?: readonly Permission[] | undefined
  readonly views?: readonly string[] | undefined
  readonly releases?: string | undefined
}): string[] {
  const all = [...me.permissions, ...(me.artifactPermissions ?? [])]
  return [
    ...new Set(all.map(describePermission)),
    ...(me.releases === undefined ? [] : [`release the blueprint ${me.releases}`]),
    ...(me.views ?? []).map(describeView),
  ]
}
