import { signInMethod } from '../../../api-types/users.ts'
import { ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { inPrivateDirectory, runBuild } from '../../../build-tools/run-build.ts'
import { runWithoutSbtServer } from '../../../build-tools/sbt-server.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import { type Command, redirectBuild } from '../../../mirror/build.ts'
import { recordBypassed } from '../../../mirror/bypassed.ts'
import { recordSbtCache } from '../../../mirror/sbt.ts'
import { recordWrappers } from '../../../mirror/wrappers.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { fetchSites } from './export.ts'
import { exportHint, withRecording } from './recording.ts'

/** Implements `aether mirror record`. Exits with the build's exit code. */
export async function record(
  site: string,
  command: readonly string[],
  session: Session,
): CommandOutcome {
  const onLeftover = (text: string) => warn(session, text)
  const outcome = await withRecording(site, session, (token) =>
    inPrivateDirectory('aether-record-', onLeftover, (directory) =>
      recordBuild(directory, command, token, session),
    ),
  )
  if (!outcome.ok) return outcome
  const { result, recorded } = outcome.value
  const { exitCode } = result
  const sites = await fetchSites(session)
  const files = sites.ok ? sites.value.find(({ name }) => name === site)?.files : undefined
  const isEmpty = (recorded ?? files) === 0
  const notes = [...result.notes, ...(isEmpty ? [NO_REQUESTS_NOTE] : [])]
  const summary = [
    ...(exitCode === 0 ? [] : [`The build failed (${exitCode}).`]),
    ...(recorded === undefined ? [] : [`This run has recorded ${showCount(recorded, 'file')}.`]),
    `${site} needs ${files ?? 'some'} files so far.`,
    exportHint(site),
  ]
  const text = [...notes.map(plain), summary.join(' ')].join('\n')
  return ok({ data: { site, recorded, files, exitCode, notes }, text, exitCode })
}

type BuildResult = { readonly exitCode: number; readonly notes: readonly string[] }

/**
 * Runs the build, and also records the wrappers, plugins and other files that the project needs on
 * the air-gapped network.
 */
async function recordBuild(
  directory: string,
  command: readonly string[],
  token: string,
  session: Session,
): Promise<Result<BuildResult, Failure>> {
  const { env, cwd, stderr } = session.environment
  const baseUrl = session.server.url
  const repository = session.repository ?? 'public'
  const notice = (line: string) => void stderr.write(`aether: ${line}\n`)
  const recorder = { server: new Server(baseUrl, token, notice), repository }
  const signIn = await callApi(session.server, signInMethod)
  const realm = signIn.ok ? signIn.value.realm : undefined
  const wrappers = await recordWrappers(command[0] ?? '', cwd, recorder)
  const url = `${baseUrl}/repository/${repository}`
  const wrapperVariables = { MVNW_REPOURL: url, MVNW_USERNAME: 'record', MVNW_PASSWORD: token }
  const variables = { ...env, ...(wrappers.hasMaven && wrapperVariables) }
  const destination = { baseUrl, repository, token, realm }
  const prepared = await redirectBuild(command, variables, destination, directory, cwd)
  if (!prepared.ok) return prepared
  const build = prepared.value
  const outcome = await runWithoutSbtServer(build, session, (text) => warn(session, text))
  if (!outcome.ok) return outcome
  const notes = [...wrappers.notes]
  if (outcome.value === 0) notes.push(...(await recordPlugins(build, session, notice)))
  notes.push(...(await recordBypassed(build.localRepository, recorder)))
  await recordSbtCache(directory, recorder)
  return ok({ exitCode: outcome.value, notes })
}

const NO_REQUESTS_NOTE =
  'The build sent no requests to this server. If a script starts a Maven version older than 3.9, the build cannot be recorded. Run mvn without the script.'

/** Plugins that nearly every project needs eventually, but that `mvn verify` does not run. */
const COMMON_PLUGINS = ['clean', 'install', 'deploy']

/**
 * Makes Maven resolve `COMMON_PLUGINS` in the project's versions. It runs their `help` goal, which
 * needs the same files as the other goals but changes nothing. Returns a note for each plugin that
 * failed.
 */
async function recordPlugins(
  { maven, env }: Command,
  session: Session,
  notice: (line: string) => void,
): Promise<readonly string[]> {
  if (maven === undefined) return []
  const tryResolve = async (names: readonly string[]) => {
    const goals = names.map((name) => `org.apache.maven.plugins:maven-${name}-plugin:help`)
    const outcome = await runBuild(
      { words: [...maven, '-B', '-N', ...goals], env },
      session,
      'ignore',
    )
    return outcome.ok && outcome.value === 0
  }
  notice(`also recording these Maven plugins: ${COMMON_PLUGINS.join(', ')}`)
  if (await tryResolve(COMMON_PLUGINS)) return []
  const notes: string[] = []
  for (const name of COMMON_PLUGINS) {
    if (await tryResolve([name])) continue
    notes.push(
      `The plugin for mvn ${shellWord(name)} was not recorded: Maven could not resolve it.`,
    )
  }
  return notes
}
