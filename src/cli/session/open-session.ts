import { DEFAULT_SERVER } from '../../base/default-server.ts'
import { readLocalAccess } from '../../base/local-access.disk.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { badUsage, type Failure } from '../../client/failure.ts'
import { rememberedServer, savedLogin, savedToken } from './kept-tokens.ts'
import { adviceOnLocalService } from './local-service.ts'
import type { CliEnvironment, Session } from './session.ts'

export type GlobalFlags = { server?: string; token?: string; repository?: string[]; json?: boolean }

const VISIBLE_ASCII = /^[\x21-\x7e]+$/
const REPOSITORY_NAME = /^[a-z0-9][a-z0-9_-]*$/

/** Creates a command's session from the global options, the environment and the saved tokens. */
export async function openSession(
  flags: GlobalFlags,
  environment: CliEnvironment,
  { usesLastLogin = true } = {},
): Promise<Result<Session, Failure>> {
  const { env, stderr } = environment
  // For root, the default is the systemd unit's node.
  const knownUrl =
    flags.server ??
    (env['AETHER_SERVER'] || readLocalAccess()?.url) ??
    (usesLastLogin ? rememberedServer(env) : undefined)
  const url = parseServer(knownUrl ?? DEFAULT_SERVER)
  if (!url.ok) return url
  // A secret written with an editor or `echo` ends with a line break.
  const explicitToken = flags.token ?? (env['AETHER_TOKEN']?.trim() || undefined)
  const token = explicitToken ?? savedToken(url.value, env)
  if (token !== undefined && !VISIBLE_ASCII.test(token)) {
    return err(badUsage('the token contains invalid characters'))
  }
  const repositories = flags.repository ?? []
  const invalid = repositories.find((name) => !REPOSITORY_NAME.test(name))
  if (invalid !== undefined) {
    return err(badUsage(`"${invalid}" is not a valid repository name`))
  }
  const { Server } = await import('../../client/server.ts')
  const notice = (text: string) => void stderr.write(`aether: ${text}\n`)
  const advice = knownUrl === undefined ? adviceOnLocalService() : undefined
  if (advice !== undefined) notice(advice)
  let server = new Server(url.value, token, notice)
  if (explicitToken === undefined && token !== undefined) {
    // The saved token may be stale: a node with another data directory may have taken over the
    // address.
    const probe = await server.probe()
    const isStale = !probe.ok && probe.error.statusCode === 401
    if (isStale) {
      const isLoginToken = token === savedLogin(url.value, env)
      if (isLoginToken) notice(`your sign-in is not accepted. ${probe.error.message}`)
      server = new Server(url.value, undefined, notice)
    }
  }
  const repository = repositories.at(-1)
  return ok({ server, repository, repositories, environment, json: flags.json === true })
}

function parseServer(text: string): Result<string, Failure> {
  const url = URL.parse(text)
  if (url === null || !/^https?:$/.test(url.protocol)) {
    return err(
      badUsage('--server or AETHER_SERVER is not an http URL', `Example: ${DEFAULT_SERVER}`),
    )
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    return err(
      badUsage(
        'the server URL must not contain credentials, a query or a fragment',
        'Put the token into AETHER_TOKEN.',
      ),
    )
  }
  return rejectRepositoryUrl(url) ?? ok(url.href.replace(/\/+$/, ''))
}

/**
 * Rejects a repository URL, as copied from a build file. Using it as the server URL would repeat
 * `/repository/` in every path.
 */
function rejectRepositoryUrl({ href, origin, pathname }: URL): Result<never, Failure> | undefined {
  const parts = /^(.*?)\/+repository(?:\/+([^/]*).*)?$/.exec(pathname)
  if (parts === null) return undefined
  const [, prefix, name] = parts
  return err(
    badUsage(
      `${href} is not a server URL: remove /repository/ and everything after it`,
      `Use --server ${shellWord(origin + prefix)}, and specify the repository with --repository ${name ? shellWord(name) : '<name>'}.`,
    ),
  )
}
