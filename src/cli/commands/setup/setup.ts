import { whoAmI } from '../../../api-types/users.ts'
import {
  type BuildAccess,
  type BuildTool,
  type SetupSnippet,
  showSnippet,
} from '../../../base/build-settings/snippet.ts'
import { setupSnippets } from '../../../base/build-setup.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { withoutStageMarker } from '../../../base/stage-marker.ts'
import { callApi } from '../../../client/api.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { warn } from '../../output/warn.ts'
import { savedToken } from '../../session/kept-tokens.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { readMavenContext } from './maven-context.ts'
import { checkMavenVersion, parallelOffer } from './maven-parallel.ts'
import { describeUnproxied } from './project-repositories.ts'
import { undoSetup } from './undo/undo.ts'
import { NEW_CLUSTER_TOKEN, NEW_TOKEN, type WriteRequest } from './user-files.ts'
import { withSettingsOptions } from './write-command.ts'
import { type BuildFlags, checkId, fetchBuildAccess, writeSettings } from './write-settings.ts'

export type SetupFlags = BuildFlags & { readonly write?: true; readonly undo?: true }

/** Implements `aether setup`. It never prints a token. */
export async function setup(tool: BuildTool, flags: SetupFlags, session: Session): CommandOutcome {
  const usageError = checkFlags(tool, flags)
  if (usageError !== undefined) return err(usageError)
  if (flags.undo) return undoSetup(tool, flags.id, session.environment.env)
  const access = await fetchBuildAccess(session.server, flags)
  if (!access.ok) return access
  const { environment } = session
  const snippets = setupSnippets(tool, access.value)
  if (flags.parallel) {
    const versionWarning = await checkMavenVersion(session.environment)
    if (versionWarning) warn(session, versionWarning)
  }
  const command = `aether setup ${shellWord(tool)} --write`
  if (!flags.write) {
    const mirrorsAll =
      tool === 'maven' && access.value.proxies.hasCentral && flags.mirrorOf !== 'central'
    const closing = [
      ...(mirrorsAll
        ? describeUnproxied(
            access.value,
            () => true,
            await readMavenContext(environment, session.server),
          )
        : []),
      ...(access.value.mayDeploy ? [] : [TOKEN_SOURCE_NOTE]),
      `To merge these settings into your existing files, run: ${withSettingsOptions(command, access.value)}`,
      ...(tool === 'maven' && !flags.parallel ? [parallelOffer(access.value)] : []),
    ]
    return ok({
      data: { tool, files: [], snippets },
      text: formatSnippets(snippets, closing.join('\n')),
    })
  }
  const token = await chooseBuildToken(access.value, session)
  if (!token.ok) return token
  const { replaceMirror, replacePassword } = flags
  const request = {
    access: access.value,
    token: token.value,
    replaceMirror,
    replacePassword,
    command,
    environment,
    server: session.server,
  } as const
  const written = await writeSettings([tool], request)
  if (!written.ok) return written
  const remainingSnippets = snippets.filter(({ kind }) => kind !== 'user')
  const text = `${written.value.text}\n\nAdd the remaining settings to your project or shell.`
  return ok({
    data: { tool, files: written.value.files, snippets: remainingSnippets },
    text: `${text}\n\n${formatSnippets(remainingSnippets)}`,
  })
}

const TOKEN_SOURCE_NOTE =
  'Builds use the token stored by --write, or else the environment variable AETHER_TOKEN.'

function formatSnippets(snippets: readonly SetupSnippet[], ...more: string[]): string {
  return [...snippets.map((snippet) => showSnippet(snippet)), ...more].join('\n\n')
}

function checkFlags(tool: BuildTool, flags: SetupFlags): Failure | undefined {
  if (flags.replaceMirror && !flags.write) return badUsage('--replace-mirror needs --write')
  if (flags.replacePassword && !flags.write) return badUsage('--replace-password needs --write')
  if (flags.parallel && tool !== 'maven') {
    const next = 'Omit --parallel: Gradle and sbt already download in parallel.'
    return badUsage('--parallel applies only to Maven', next)
  }
  if (flags.mirrorOf && tool === 'sbt') {
    return badUsage(
      '--mirror-of applies only to Maven and Gradle',
      'Omit it, and set the printed SBT_OPTS.',
    )
  }
  return checkId(flags.id)
}

/**
 * Chooses the token for builds. They run third-party code, so they get a new one instead of a
 * sign-in's or an administrator's. Without a token, returns undefined if anonymous users may read or
 * deploy, and fails if they may not.
 */
async function chooseBuildToken(
  { mayDeploy, mayRead }: BuildAccess,
  session: Session,
): Promise<Result<WriteRequest['token'], Failure>> {
  const { server, environment } = session
  const identity = await callApi(server, whoAmI)
  if (!identity.ok) return identity
  const { name, loginToken, permissions } = identity.value
  if (loginToken !== undefined) return ok(NEW_TOKEN)
  const { token } = server
  if (mayDeploy && token === savedToken(server.url, environment.env)) return ok(undefined)
  if (token !== undefined) {
    const isAdministrator = permissions.some(({ action }) => action === 'administer')
    // A CI job's token ends with the job, and must not leave a lasting one behind.
    const isJob = name.startsWith('trust:')
    return ok(isAdministrator && !isJob ? NEW_CLUSTER_TOKEN : withoutStageMarker(token))
  }
  if (mayDeploy) return ok(undefined)
  if (!mayRead) {
    const next = 'Nothing was changed. Run aether login, or set AETHER_TOKEN.'
    return err(refused('no token is available for builds', next))
  }
  warn(session, 'no token was stored. To deploy, builds need a token in AETHER_TOKEN.')
  return ok(undefined)
}
