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
import { ADMIN_TOKEN_IN_BUILDS } from '../../../safeguards/credentials.ts'
import { warn } from '../../output/warn.ts'
import { savedToken } from '../../session/kept-tokens.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkMavenVersion, parallelOffer } from './maven-parallel.ts'
import { undoSetup } from './undo/undo.ts'
import { NEW_TOKEN, type WriteRequest } from './user-files.ts'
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
  const snippets = setupSnippets(tool, access.value)
  if (flags.parallel) {
    const versionWarning = await checkMavenVersion(session.environment)
    if (versionWarning) warn(session, versionWarning)
  }
  const command = `aether setup ${shellWord(tool)} --write`
  if (!flags.write) {
    const closing = [
      ...(access.value.mayDeploy ? [] : [TOKEN_SOURCE_NOTE]),
      `To merge these settings into your existing files, run: ${withSettingsOptions(command, access.value)}`,
      ...(tool === 'maven' && !flags.parallel ? [parallelOffer(access.value)] : []),
    ]
    return ok({
      data: { tool, files: [], snippets },
      text: formatSnippets(snippets, closing.join('\n')),
    })
  }
  const { environment } = session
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
  } as const
  const written = await writeSettings([tool], request, session.server)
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
    const next =
      'To override the repositories that a build defines, run sbt -Dsbt.override.build.repos=true'
    return badUsage('--mirror-of applies only to Maven and Gradle', next)
  }
  return checkId(flags.id)
}

/**
 * Chooses the token for builds: a new token if the user is signed in, and otherwise the token that
 * the user passed explicitly. Without either, returns undefined if anonymous users may read or
 * deploy, and fails if they may not.
 */
async function chooseBuildToken(
  { mayDeploy, mayRead }: BuildAccess,
  session: Session,
): Promise<Result<WriteRequest['token'], Failure>> {
  const { server, environment } = session
  const identity = await callApi(server, whoAmI)
  if (!identity.ok) return identity
  if (identity.value.loginToken !== undefined) return ok(NEW_TOKEN)
  const { token } = server
  const isAdministrator = identity.value.permissions.some(({ action }) => action === 'administer')
  // A node saves its admin token for the local user's commands. Builds must not get that token.
  const isExplicitToken = token !== undefined && token !== savedToken(server.url, environment.env)
  if (isExplicitToken && isAdministrator) {
    warn(session, `${ADMIN_TOKEN_IN_BUILDS}. ${BUILD_TOKEN_HINT}`)
  }
  if (isExplicitToken) return ok(withoutStageMarker(token))
  if (mayDeploy) return ok(undefined)
  if (!mayRead) {
    const next = `Nothing was changed. ${isAdministrator ? BUILD_TOKEN_HINT : 'Run aether login.'}`
    return err(
      refused('no token is available for builds: set AETHER_TOKEN to a separate build token', next),
    )
  }
  warn(session, 'no token was stored. To deploy, builds need a token in AETHER_TOKEN.')
  return ok(undefined)
}

const BUILD_TOKEN_HINT = 'Create a token for builds: aether token create <name> --role deploy'
