import { type StdioOptions, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { endRecording, startRecording } from '../../../api-types/mirror.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { callRepository } from '../../client/api.ts'
import { Server } from '../../client/server.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { badUsage, type Failure, refused } from '../../output/failure.ts'
import { plain } from '../../output/plain.ts'
import { type Command, redirected } from './build.ts'
import { recordBypassed } from './bypassed.ts'
import { sitesOf } from './export.ts'
import { recordWrappers } from './wrappers.ts'

/** `aether mirror record site-a -- mvn verify`: exits like the build. */
export async function record(site: string, command: readonly string[], session: Session): Outcome {
  return recording(site, session, async (token) => {
    const directory = await mkdtemp(join(tmpdir(), 'aether-record-'))
    try {
      return await recordIn(directory, { site, command, token }, session)
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
}

type Recording = {
  readonly site: string
  readonly command: readonly string[]
  readonly token: string
}

/** Runs the build, and notes beside it what the same project needs inside. */
async function recordIn(
  directory: string,
  { site, command, token }: Recording,
  session: Session,
): Outcome {
  const { env, cwd, stderr } = session.environment
  const repository = session.repository ?? 'public'
  const url = `${session.server.url}/repository/${repository}`
  const notice = (line: string) => void stderr.write(`aether: ${line}\n`)
  const recorder = { server: new Server(session.server.url, token, notice), repository }
  const wrappers = await recordWrappers(command[0] ?? '', cwd, recorder)
  const forWrapper = { MVNW_REPOURL: url, MVNW_USERNAME: 'record', MVNW_PASSWORD: token }
  const variables = { ...env, ...(wrappers.hasMaven && forWrapper) }
  const build = await redirected(command, variables, { url, token }, directory, cwd)
  // With `--json` stdout is for the document.
  const stdio: StdioOptions = ['inherit', session.json ? 2 : 'inherit', 'inherit']
  const exitCode = await run(build.words, { env: build.env, cwd, stdio })
  if (typeof exitCode !== 'number') return err(exitCode)
  const notes = [...wrappers.notes]
  if (exitCode === 0) notes.push(...(await recordPlugins(build, cwd, notice)))
  notes.push(...(await recordBypassed(build.localRepository, recorder)))
  const sites = await sitesOf(session)
  const files = sites.ok ? sites.value.find(({ name }) => name === site)?.files : undefined
  if (files === 0) notes.push(NOTHING_ASKED)
  const ended = exitCode === 0 ? '' : `The build failed (${exitCode}). `
  const summary = `${ended}${site} needs ${files ?? 'some'} files so far. ${nextOf(site)}`
  const text = [...notes.map(plain), summary].join('\n')
  return ok({ data: { site, files, exitCode, notes }, text, exitCode })
}

const NOTHING_ASKED =
  'The build has asked this server for nothing. Maven before 3.9 is recorded only if it is the command itself.'

/** Plugins that nearly every project runs some time, and that `mvn verify` does not. */
const USUAL_PLUGINS = ['clean', 'install', 'deploy']

/**
 * Lets Maven resolve these plugins in the project's versions. Their goal `help` needs the same
 * files as their other goals, and changes nothing. Returns a line for each that failed.
 */
async function recordPlugins(
  { maven, env }: Command,
  cwd: string,
  notice: (line: string) => void,
): Promise<readonly string[]> {
  if (maven === undefined) return []
  const resolves = async (names: readonly string[]) => {
    const goals = names.map((name) => `org.apache.maven.plugins:maven-${name}-plugin:help`)
    return (await run([...maven, '-B', '-N', ...goals], { env, cwd, stdio: 'ignore' })) === 0
  }
  notice(`recording the plugins for ${USUAL_PLUGINS.join(', ')} too`)
  if (await resolves(USUAL_PLUGINS)) return []
  const notes: string[] = []
  for (const name of USUAL_PLUGINS) {
    if (await resolves([name])) continue
    notes.push(`The plugin for mvn ${shellWord(name)} is not recorded: Maven could not resolve it.`)
  }
  return notes
}

/** What to do when files were noted for the site. */
export function nextOf(site: string): string {
  return `Next: aether mirror export --for ${shellWord(site)} -o <directory>`
}

/**
 * Does `work` with a token whose requests are noted for the site. The token is revoked at the end.
 */
export async function recording<T>(
  site: string,
  session: Session,
  work: (token: string) => Promise<Result<T, Failure>>,
): Promise<Result<T, Failure>> {
  if (!/^[a-z0-9][a-z0-9_-]{0,39}$/.test(site)) {
    const next = 'Names have lowercase letters, digits, - and _, at most 40.'
    return err(badUsage(`"${site}" is not a valid name of a site`, next))
  }
  const { server } = session
  const begun = await callRepository(server, startRecording, { site })
  if (!begun.ok) return begun
  const { name, token } = begun.value
  try {
    return await work(token)
  } finally {
    await callRepository(server, endRecording, { name })
  }
}

/** The exit code of the program. */
async function run(
  [program = '', ...args]: readonly string[],
  options: Pick<Command, 'env'> & { readonly cwd: string; readonly stdio: StdioOptions },
): Promise<number | Failure> {
  const build = spawn(program, args, options)
  // Ctrl-C reaches the build too, which ends first.
  const wait = () => {}
  process.on('SIGINT', wait)
  try {
    return await new Promise((resolve) => {
      build.once('error', ({ message }) =>
        resolve(refused(`${program} cannot be started: ${message}`)),
      )
      build.once('close', (code) => resolve(code ?? 1))
    })
  } finally {
    process.off('SIGINT', wait)
  }
}
