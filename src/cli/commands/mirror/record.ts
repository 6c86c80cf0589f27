import { endRecording, startRecording } from '../../../api-types/mirror.ts'
import { signInMethod } from '../../../api-types/users.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { inPrivateDirectory, runBuild } from '../../../build-tools/run-build.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import { badUsage, type Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import { type Command, redirected } from '../../../mirror/build.ts'
import { recordBypassed } from '../../../mirror/bypassed.ts'
import { recordSbtCache } from '../../../mirror/sbt.ts'
import { recordWrappers } from '../../../mirror/wrappers.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { sitesOf } from './export.ts'

/** `aether mirror record site-a -- mvn verify`: exits like the build. */
export async function record(site: string, command: readonly string[], session: Session): Outcome {
  const ran = await recording(site, session, (token) =>
    inPrivateDirectory('aether-record-', (directory) =>
      recordIn(directory, command, token, session),
    ),
  )
  if (!ran.ok) return ran
  const { result, recorded } = ran.value
  const { exitCode } = result
  const sites = await sitesOf(session)
  const files = sites.ok ? sites.value.find(({ name }) => name === site)?.files : undefined
  const notes = [...result.notes, ...((recorded ?? files) === 0 ? [NOTHING_ASKED] : [])]
  const summary = [
    ...(exitCode === 0 ? [] : [`The build failed (${exitCode}).`]),
    ...(recorded === undefined ? [] : [`This run has recorded ${showCount(recorded, 'file')}.`]),
    `${site} needs ${files ?? 'some'} files so far.`,
    nextOf(site),
  ]
  const text = [...notes.map(plain), summary.join(' ')].join('\n')
  return ok({ data: { site, recorded, files, exitCode, notes }, text, exitCode })
}

type Ran = { readonly exitCode: number; readonly notes: readonly string[] }

/** Runs the build, and notes beside it what the same project needs inside. */
async function recordIn(
  directory: string,
  command: readonly string[],
  token: string,
  session: Session,
): Promise<Result<Ran, Failure>> {
  const { env, cwd, stderr } = session.environment
  const baseUrl = session.server.url
  const repository = session.repository ?? 'public'
  const notice = (line: string) => void stderr.write(`aether: ${line}\n`)
  const recorder = { server: new Server(baseUrl, token, notice), repository }
  const signIn = await callApi(session.server, signInMethod)
  const realm = signIn.ok ? signIn.value.realm : undefined
  const wrappers = await recordWrappers(command[0] ?? '', cwd, recorder)
  const url = `${baseUrl}/repository/${repository}`
  const forWrapper = { MVNW_REPOURL: url, MVNW_USERNAME: 'record', MVNW_PASSWORD: token }
  const variables = { ...env, ...(wrappers.hasMaven && forWrapper) }
  const recorded = { baseUrl, repository, token, realm }
  const prepared = await redirected(command, variables, recorded, directory, cwd)
  if (!prepared.ok) return prepared
  const build = prepared.value
  const ran = await runBuild(build, session)
  if (!ran.ok) return ran
  const notes = [...wrappers.notes]
  if (ran.value === 0) notes.push(...(await recordPlugins(build, session, notice)))
  notes.push(...(await recordBypassed(build.localRepository, recorder)))
  await recordSbtCache(directory, recorder)
  return ok({ exitCode: ran.value, notes })
}

const NOTHING_ASKED =
  'The build sent no requests to this server. If a script starts a Maven version older than 3.9, the build cannot be recorded. Run mvn without the script.'

/** Plugins that nearly every project runs some time, and that `mvn verify` does not. */
const USUAL_PLUGINS = ['clean', 'install', 'deploy']

/**
 * Lets Maven resolve these plugins in the project's versions. Their goal `help` needs the same
 * files as their other goals, and changes nothing. Returns a line for each that failed.
 */
async function recordPlugins(
  { maven, env }: Command,
  session: Session,
  notice: (line: string) => void,
): Promise<readonly string[]> {
  if (maven === undefined) return []
  const resolves = async (names: readonly string[]) => {
    const goals = names.map((name) => `org.apache.maven.plugins:maven-${name}-plugin:help`)
    const ran = await runBuild({ words: [...maven, '-B', '-N', ...goals], env }, session, 'ignore')
    return ran.ok && ran.value === 0
  }
  notice(`also recording these Maven plugins: ${USUAL_PLUGINS.join(', ')}`)
  if (await resolves(USUAL_PLUGINS)) return []
  const notes: string[] = []
  for (const name of USUAL_PLUGINS) {
    if (await resolves([name])) continue
    notes.push(
      `The plugin for mvn ${shellWord(name)} was not recorded: Maven could not resolve it.`,
    )
  }
  return notes
}

/** What to do when files were noted for the site. */
export function nextOf(site: string): string {
  return `Next, as an administrator: aether mirror export --for ${shellWord(site)} -o <directory>`
}

/**
 * Does `work` with a token whose requests are noted for the site. The token is revoked at the end.
 * `recorded` counts the files of this recording, if the server tells.
 */
export async function recording<T>(
  site: string,
  session: Session,
  work: (token: string) => Promise<Result<T, Failure>>,
): Promise<Result<{ readonly result: T; readonly recorded: number | undefined }, Failure>> {
  if (!/^[a-z0-9][a-z0-9_-]{0,39}$/.test(site)) {
    const next = 'Use at most 40 lowercase letters, digits, - and _.'
    return err(badUsage(`"${site}" is not a valid site name`, next))
  }
  const { server } = session
  const begun = await callRepository(server, startRecording, { site })
  if (!begun.ok) return begun
  const { name, token } = begun.value
  const end = () => callRepository(server, endRecording, { name })
  const done = await work(token).catch(async (cause) => {
    await end()
    throw cause
  })
  const ended = await end()
  if (!done.ok) return done
  return ok({ result: done.value, recorded: ended.ok ? ended.value.files : undefined })
}
