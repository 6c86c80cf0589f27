import { spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { err, ok, type Result } from '../../base/result.ts'
import { badUsage, type Failure, refused } from '../failure.ts'
import type { Outcome, Session } from '../session.ts'
import { redirected } from './build.ts'
import { MIRROR, sitesOf } from './export.ts'

/** `aether mirror record site-a -- mvn verify`: exits like the build. */
export async function record(site: string, command: readonly string[], session: Session): Outcome {
  return recording(site, session, async (token) => {
    const directory = await mkdtemp(join(tmpdir(), 'aether-record-'))
    try {
      const url = `${session.server.url}/repository/${session.repository ?? 'public'}`
      const { env } = session.surroundings
      const build = await redirected(command, env, { url, token }, directory)
      const exitCode = await run(build.words, build.env, session)
      if (typeof exitCode !== 'number') return err(exitCode)
      const sites = await sitesOf(session)
      const files = sites.ok ? sites.value.find(({ name }) => name === site)?.files : undefined
      const ended = exitCode === 0 ? '' : `The build failed (${exitCode}). `
      const text = `${ended}${site} needs ${files ?? 'some'} files so far. ${nextOf(site)}`
      return ok({ data: { site, files, exitCode }, text, exitCode })
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })
}

/** What to do when files were noted for the site. */
export function nextOf(site: string): string {
  return `Next: aether mirror export --for ${site} -o <directory>`
}

/** Does `work` with a token whose requests are noted for the site. The token is revoked at the end. */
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
  const begun = await server.askFor('POST', `${MIRROR}/recordings`, isRecording, { site })
  if (!begun.ok) return begun
  const { name, token } = begun.value
  try {
    return await work(token)
  } finally {
    await server.ask('DELETE', `${MIRROR}/recordings/${name}`)
  }
}

/** The exit code of the build, whose output is passed on; with `--json` to stderr. */
async function run(
  [program = '', ...args]: readonly string[],
  env: Session['surroundings']['env'],
  { json, surroundings }: Session,
): Promise<number | Failure> {
  const output = json ? 2 : 'inherit'
  const build = spawn(program, args, {
    cwd: surroundings.cwd,
    env,
    stdio: ['inherit', output, 'inherit'],
  })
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

function isRecording(value: unknown): value is { readonly name: string; readonly token: string } {
  return typeof value === 'object' && value !== null && 'name' in value && 'token' in value
}
