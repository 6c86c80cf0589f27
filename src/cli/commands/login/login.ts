import { setPassword } from '../../../api-types/local-users.ts'
import { revokeOwnToken } from '../../../api-types/tokens.ts'
import {
  type SignedIn,
  signInMethod,
  signInWithPassword,
  signOut,
  whoAmI,
} from '../../../api-types/users.ts'
import { readLocalAccess } from '../../../base/local-access.disk.ts'
import { type PasswordLink, parsePasswordLink } from '../../../base/password-link.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import { clearTextWarning } from '../../../safeguards/credentials.ts'
import { describeGroups } from '../../../safeguards/user-text.ts'
import { promptLine, promptYesNo } from '../../input/prompt.ts'
import { savedLogin, saveLogin, userConfigPath } from '../../session/kept-tokens.ts'
import type { CliEnvironment, CommandOutcome, Session } from '../../session/session.ts'
import { askNewPassword } from '../access/local-users.ts'
import { showDay } from '../access/output.ts'
import { type BuildFlags, buildFilesOf, checkId, setUpBuildTools } from '../setup/write-settings.ts'
import { signInWithBrowser } from './browser.ts'

export type LoginFlags = BuildFlags & {
  readonly user?: string
  readonly link?: string
  readonly browser: boolean
  /** Whether to write the build settings. If undefined, a user on a terminal is prompted. */
  readonly writeSettings?: boolean
}

/** Implements `aether login`. Saves the sign-in token for later commands, and never prints it. */
export async function login(flags: LoginFlags, { server, environment }: Session): CommandOutcome {
  const { env, stderr } = environment
  const idError = checkId(flags.id)
  if (idError !== undefined) return err(idError)
  const link = flags.link === undefined ? undefined : parsePasswordLink(flags.link)
  if (flags.link !== undefined && link === undefined) {
    return err(badUsage('--link must be the complete link printed by aether user add'))
  }
  const url = link?.serverUrl ?? server.url
  if (flags.writeSettings === false && hasSettingsFlags(flags)) {
    return err(
      badUsage(
        '--mirror-of, --replace-mirror and --replace-password cannot be used with --no-write-settings',
      ),
    )
  }
  const folder = userConfigPath('', env)
  if (folder === undefined)
    return err(
      refused('cannot store your token: no configuration directory was found', 'Set HOME.'),
    )
  const anonymous = connect(url, undefined, environment)
  const signedIn = await (link === undefined
    ? signIn(anonymous, flags, environment)
    : signInByLink(anonymous, link, environment))
  if (!signedIn.ok) return signedIn
  const { user, groups, warning, expiresMs, token } = signedIn.value
  try {
    saveLogin(url, token, env)
  } catch (cause) {
    return err(fileFailure(folder, cause))
  }
  const memberOf = describeGroups(groups)
  stderr.write(`${plain(`Signed in as ${user}, ${memberOf}, until ${showDay(expiresMs, '')}.`)}\n`)
  if (warning !== undefined) stderr.write(`warning: ${plain(warning)}\n`)
  const preferred = env['AETHER_SERVER'] || readLocalAccess()?.url
  if (!preferred) stderr.write(`Later commands use ${url}, until you run aether logout.\n`)
  else if (preferred.replace(/\/+$/, '') !== url)
    stderr.write(`For later commands: export AETHER_SERVER=${shellWord(url)}\n`)
  if (env['AETHER_TOKEN'])
    stderr.write('AETHER_TOKEN is set, and commands use that token instead of your sign-in.\n')
  const data = { user, groups, warning, expiresMs }
  if (!(await wantsSettings(flags, environment))) {
    return ok({ data: { ...data, files: [] }, text: SETUP_HINT })
  }
  const setUp = await setUpBuildTools(connect(url, token, environment), flags, environment)
  if (!setUp.ok) return err({ ...setUp.error, data: { ...data, ...setUp.error.data } })
  const { files, ...report } = setUp.value
  return ok({ ...report, data: { ...data, files } })
}

const SETUP_HINT =
  'To set up your builds: aether setup maven --write (or replace maven with gradle or sbt)'

/** Implements `aether logout`. Revokes the saved token, and then deletes it. */
export async function logout({ server: { url }, environment }: Session): CommandOutcome {
  const token = savedLogin(url, environment.env)
  if (token === undefined) return ok({ data: {}, text: `You are not signed in to ${url}.` })
  const server = connect(url, token, environment)
  const revoked = await revokeLoginToken(server)
  if (!revoked.ok) {
    if (revoked.error.statusCode !== 401) return revoked
    // A 401 may mean that the token is only suspended, so revoke it through the sign-out route.
    // Client errors are ignored, because a server without that route never suspends tokens.
    const anonymous = connect(url, undefined, environment)
    const signedOut = await callApi(anonymous, signOut, { body: { token } })
    if (!signedOut.ok && isServerOrNetworkError(signedOut.error)) return signedOut
  }
  saveLogin(url, undefined, environment.env)
  return ok({ data: {}, text: `Signed out of ${url}.` })
}

/** Revokes the token with which `server` authenticates. */
async function revokeLoginToken(server: Server): Promise<Result<unknown, Failure>> {
  const identity = await callApi(server, whoAmI)
  if (!identity.ok) return identity
  const params = { name: `${identity.value.loginToken}` }
  return callApi(server, revokeOwnToken, { params })
}

function isServerOrNetworkError({ statusCode }: Failure): boolean {
  return statusCode === undefined || statusCode >= 500
}

function connect(url: string, token: string | undefined, { stderr }: CliEnvironment): Server {
  return new Server(url, token, (text) => void stderr.write(`aether: ${text}\n`))
}

async function signIn(
  server: Server,
  { user, browser }: LoginFlags,
  environment: CliEnvironment,
): Promise<Result<SignedIn, Failure>> {
  const response = await callApi(server, signInMethod)
  if (!response.ok) return response
  const { method, hasLocalUsers } = response.value
  const isLocalUser = hasLocalUsers && (method === 'none' || user !== undefined)
  if (method === 'ldap' || isLocalUser) return promptAndSignIn(server, user, environment)
  if (method === 'oidc') return signInWithBrowser(server, browser, environment)
  return err(refused(`${server.url} has no identity provider, and no local users`, NO_ACCOUNT_HINT))
}

const NO_ACCOUNT_HINT = 'Use a token, or have an administrator add you: aether user add <name>'

async function signInByLink(
  server: Server,
  { username, code }: PasswordLink,
  environment: CliEnvironment,
): Promise<Result<SignedIn, Failure>> {
  warnWithoutTls(server, environment)
  const entered = await askNewPassword(environment)
  if (!entered.ok) return entered
  const [password = ''] = entered.value
  return callApi(server, setPassword, { body: { username, code, password } })
}

function warnWithoutTls({ url }: Server, { stderr }: CliEnvironment): void {
  const warning = clearTextWarning(url)
  if (warning !== undefined) stderr.write(`aether: ${warning}\n`)
}

async function promptAndSignIn(
  server: Server,
  user: string | undefined,
  environment: CliEnvironment,
): Promise<Result<SignedIn, Failure>> {
  if (user === undefined && environment.stdin.isTTY !== true) {
    return err(badUsage('the user name is missing', 'aether login --user <name> < password-file'))
  }
  warnWithoutTls(server, environment)
  const username = user ?? (await promptLine('Name: ', environment))
  const password = await promptLine(`Password for ${username}: `, environment, { isSecret: true })
  if (password === '') return err(badUsage('no password was entered'))
  return callApi(server, signInWithPassword, { body: { username, password } })
}

function hasSettingsFlags({ mirrorOf, replaceMirror, replacePassword }: LoginFlags): boolean {
  return Boolean(mirrorOf || replaceMirror || replacePassword)
}

async function wantsSettings(flags: LoginFlags, environment: CliEnvironment): Promise<boolean> {
  if (flags.writeSettings !== undefined) return flags.writeSettings
  if (hasSettingsFlags(flags)) return true
  const files = buildFilesOf(environment.env).join(' and ')
  const question = `Save a build token in ${files} under the repository ID "${flags.id}"?`
  return promptYesNo(question, environment)
}
