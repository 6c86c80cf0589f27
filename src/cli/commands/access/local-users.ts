import {
  addUser,
  changePassword,
  changeUser,
  type Invitation,
  resetUser,
} from '../../../api-types/local-users.ts'
import { installClientCommand } from '../../../base/client-package.ts'
import { passwordLink } from '../../../base/password-link.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { splitList } from '../../../base/text.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { describeGroups, loopbackWarnings } from '../../../safeguards/user-text.ts'
import { promptSecrets } from '../../input/prompt.ts'
import type { CliEnvironment, CommandOutcome, Session } from '../../session/session.ts'
import { checkUsage } from './check-usage.ts'
import { confirmAccessChange } from './lockout.ts'
import { type OffboardingFlags, offerToRevoke } from './offboarding.ts'
import { showDay, warnUnlessJson } from './output.ts'
import { userNameOf } from './users.ts'

export type UserFlags = { readonly memberOf?: readonly string[] }

export async function userAdd(
  nameArgument: string,
  flags: UserFlags,
  session: Session,
): CommandOutcome {
  const body = checkUsage(addUser.body, {
    name: userNameOf(nameArgument),
    groups: parseGroups(flags),
  })
  if (!body.ok) return body
  const added = await callApi(session.server, addUser, { body: body.value })
  if (!added.ok) return added
  const { name, groups } = added.value.user
  return showLink(`Added ${name}, ${describeGroups(groups)}.`, added.value, session)
}

export async function userSet(
  nameArgument: string,
  flags: UserFlags,
  session: Session,
): CommandOutcome {
  const name = userNameOf(nameArgument)
  const groups = parseGroups(flags)
  const confirmed = await confirmAccessChange({ kind: 'set-groups', name, groups }, session)
  if (!confirmed.ok) return confirmed
  const request = { params: { name }, body: { groups } }
  const changed = await callApi(session.server, changeUser, request)
  if (!changed.ok) return changed
  const { user, warning } = changed.value
  warnUnlessJson(session, warning)
  return ok({ data: changed.value, text: plain(`${user.name} is ${describeGroups(user.groups)}.`) })
}

export async function userReset(
  nameArgument: string,
  flags: OffboardingFlags,
  session: Session,
): CommandOutcome {
  const name = userNameOf(nameArgument)
  const confirmed = await confirmAccessChange({ kind: 'reset-user', name }, session)
  if (!confirmed.ok) return confirmed
  const reset = await callApi(session.server, resetUser, { params: { name } })
  if (!reset.ok) return reset
  const { revokedTokens, exitCode } = await offerToRevoke(reset.value.user, flags, session)
  const summary = `The password and all personal tokens of ${reset.value.user.name} were revoked.`
  const { data, text } = showLink(summary, reset.value, session).value
  return ok({ data: { ...data, revokedTokens }, text, exitCode })
}

export async function userPassword({ server, environment }: Session): CommandOutcome {
  const entered = await askNewPassword(environment, ['Old password: '])
  if (!entered.ok) return entered
  const [oldPassword = '', password = ''] = entered.value
  const changed = await callApi(server, changePassword, { body: { oldPassword, password } })
  if (!changed.ok) return changed
  const text = 'Changed your password and signed out your other sessions. Your builds keep working.'
  return ok({ data: changed.value, text })
}

/**
 * Shows the `earlierPrompts`, then prompts for a new password, and returns all answers in that
 * order. On a terminal, the password must be entered twice.
 */
export async function askNewPassword(
  environment: CliEnvironment,
  earlierPrompts: readonly string[] = [],
): Promise<Result<readonly string[], Failure>> {
  const confirmPrompts = environment.stdin.isTTY === true ? ['Confirm password: '] : []
  const answers = await promptSecrets(
    [...earlierPrompts, 'New password: ', ...confirmPrompts],
    environment,
  )
  const [password = '', repeated = password] = answers.slice(earlierPrompts.length)
  if (password === '') return err(badUsage('no new password was entered'))
  return password === repeated ? ok(answers) : err(badUsage('the new passwords do not match'))
}

/** Shows a password link. Only the link goes to stdout, so that scripts can capture it. */
function showLink(summary: string, { code, ...invitation }: Invitation, session: Session) {
  const { user, expiresMs, warning } = invitation
  const serverUrl = invitation.publicUrl ?? session.server.url
  const link = passwordLink({ serverUrl, username: user.name, code })
  warnUnlessJson(session, warning)
  const instructions = `Give the user this link to set their password. It can be used once, until ${showDay(expiresMs, '')}:`
  const lines = [
    plain(summary),
    ...loopbackWarnings(serverUrl),
    'To get the aether command and sign in, the user needs Node 26, and runs:',
    `  ${plain(installClientCommand(serverUrl))}`,
    '  aether login --link "<link>"',
    instructions,
  ]
  if (!session.json) session.environment.stderr.write(`${lines.join('\n')}\n`)
  return ok({ data: { ...invitation, link }, text: link })
}

function parseGroups({ memberOf = [] }: UserFlags): string[] {
  return memberOf.flatMap(splitList).map((group) => group.replace(/^group:/, ''))
}
