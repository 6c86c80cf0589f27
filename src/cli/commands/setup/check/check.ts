/** Runs an installed build tool, so that it downloads the server's check POM. */
import { accessSync, constants, statSync } from 'node:fs'
import { join } from 'node:path'
import { type CheckVersion, checkPomPath } from '../../../../base/build-settings/check-file.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import {
  findInstallation,
  findOnPath,
  findProgram,
  homeOf,
  type Tool,
  type Variables,
} from '../../../../build-tools/installations.ts'
import { inPrivateDirectory } from '../../../../build-tools/run-build.ts'
import { captureProgram } from '../../../../build-tools/start-program.ts'
import { type Failure, refused } from '../../../../client/failure.ts'
import { plain } from '../../../../client/plain.ts'
import { warn } from '../../../output/warn.ts'
import type { WriteRequest } from '../user-files.ts'

/** Why a download has failed. `tool` means that the tool gave up before it tried. */
export type Cause = 'credentials' | 'certificate' | 'connection' | 'not-found' | 'tool'

export type ToolCheck = {
  readonly tool: Tool
  readonly label: string
  /** Writes a project into the empty directory, and returns how to build it. */
  readonly prepare: (
    directory: string,
    version: CheckVersion,
  ) => Promise<{ readonly args: readonly string[]; readonly env: Variables }>
  /** Returns the step that helps, if the tool's settings show a better one than the usual. */
  readonly advise: (cause: Cause) => string | undefined
}

/** A JVM starts in seconds. The rest is for a company's repositories that time out. */
const TIMEOUT_MS = 120_000

/** Returns a line for the report, or the cause of a failed download. */
export async function runCheck(
  check: ToolCheck,
  { access, environment, server, token }: WriteRequest,
): Promise<Result<string, Failure>> {
  const { tool, label } = check
  const unchecked = (why: string) => ok(`${label}'s settings were not checked: ${why}.`)
  const onPath = findOnPath(tool.program, environment.env)
  const program = onPath ?? findElsewhere(tool, environment.env)
  if (program === undefined) return unchecked(`${tool.program} is not installed`)
  // The tool would run the user's scripts as root, and leave caches that the user cannot change.
  if (isRootForOther(environment.env))
    return unchecked('the home directory does not belong to root')
  const version = token !== undefined || !access.mayRead ? 'token' : 'open'
  const pom = await server.read(server.urlOf('public', checkPomPath(version)))
  if (!pom.ok) return pom
  if (pom.value === undefined) return unchecked('the server is older than this command')
  const notice = (text: string) => warn({ environment }, text)
  const ran = await inPrivateDirectory('aether-check-', notice, async (directory) => {
    const { args, env } = await check.prepare(directory, version)
    // Version managers choose the tool and its JDK by the current directory.
    return captureProgram(program, args, { env, cwd: environment.cwd, timeout: TIMEOUT_MS })
  })
  if (!ran.ok) return ran
  const { exitCode, stdout, stderr } = ran.value
  if (exitCode === 0) return ok(`${label} has downloaded a test file from this server.`)
  const { cause, text } =
    exitCode === undefined ? TIMED_OUT : readCause(`${stdout}\n${stderr}`, access.baseUrl)
  // A distribution that some wrapper has left may not run on this machine's default JDK.
  if (cause === 'tool' && onPath === undefined) return unchecked(`${program} fails: ${text}`)
  const next = check.advise(cause) ?? usualAdvice(cause, program, access.baseUrl)
  return err(refused(`${label} cannot download from this server: ${text}`, next))
}

const TIMED_OUT = { cause: 'connection', text: `no result in ${TIMEOUT_MS / 1_000} s` } as const

function isRootForOther(env: Variables): boolean {
  if (process.getuid?.() !== 0) return false
  return (statSync(homeOf(env), { throwIfNoEntry: false })?.uid ?? 0) !== 0
}

function findElsewhere(tool: Tool, env: Variables): string | undefined {
  const home = findInstallation(tool, env)
  const program = home && findProgram(tool.program, [join(home, 'bin')])
  if (!program) return undefined
  try {
    accessSync(program, constants.X_OK)
    return program
  } catch {
    return undefined
  }
}

/** Maven and Gradle report a cause only as text. The first pattern that matches decides. */
const PATTERNS: readonly (readonly [Cause, RegExp])[] = [
  ['certificate', /PKIX|certification path|subject alternative/i],
  [
    'credentials',
    /(?:status|code)(?::? |=)40[13]\b|\(40[13]\)|Unauthorized|decrypt|authentication attempts|No credentials provided/i,
  ],
  ['connection', /Could not (?:transfer|GET|HEAD)|Blocked mirror/],
  ['not-found', /Could not find (?:artifact )?invalid\.aether/],
]

/** Lines that announce an error, or that the JVM prints on every start. */
const NOISE =
  /^(?:Picked up|WARNING|\[(?:INFO|WARNING)\]|FAILURE:|\* Wh|Starting a|To honour|Daemon will|.*Some problems were encountered)/

/** Limit on the quoted line, in which Maven repeats its causes. */
const QUOTE_LENGTH_MAX = 400

export function readCause(output: string, baseUrl: string): { cause: Cause; text: string } {
  const lines = output
    // Gradle prints each nested cause on a line of its own.
    .replace(/\r?\n\s*> /g, ' ')
    .split('\n')
    .map((line) => plain(line).trim())
    .filter((line) => line !== '')
  const { host } = new URL(baseUrl)
  // The user's other repositories may fail too, for reasons of their own.
  const aboutServer = lines.filter((line) => !NOISE.test(line) && line.includes(host))
  for (const candidates of [aboutServer, lines]) {
    for (const [cause, pattern] of PATTERNS) {
      const line = candidates.find((each) => pattern.test(each))
      if (line !== undefined) return { cause, text: quote(line) }
    }
  }
  const errors = lines.filter((line) => !NOISE.test(line)).slice(0, 2)
  return { cause: 'tool', text: quote(errors.join(' ')) || 'it printed no error' }
}

function quote(line: string): string {
  return (
    line
      .replace(/^.*?(?=Could not (?:transfer|find|GET|HEAD) )|^\[\w+\] /, '')
      .replace(/(?: and 'parent\.relativePath'| and parent| @ | \(remote repositories).*/, '')
      // The server's own advice for a 401 is to run this very command.
      .replace(/RFC9457Payload .*?status=/, 'status ')
      .replace(/((?:status|code):? 401)\b.*/i, '$1')
      .replace(/ artifact invalid\.aether:\S+/, ' the test file')
      .replace(/\/\/[^/\s]*@/g, '//')
      .replace(/aether_[\w-]{20,}/g, '<token>')
      .slice(0, QUOTE_LENGTH_MAX)
      .replace(/\.$/, '')
  )
}

function usualAdvice(cause: Cause, program: string, baseUrl: string): string {
  switch (cause) {
    case 'certificate':
      return "Add the server's certificate authority to the JDK: keytool -importcert -cacerts -file <certificate>"
    case 'connection':
      return `Make sure that Java can reach ${baseUrl} from this machine.`
    case 'credentials':
      return 'Check your token with aether whoami.'
    case 'not-found':
      return 'Remove the mirror or repository that leads to another server.'
    case 'tool':
      return `Fix that error, so that ${program} can build an empty project.`
  }
}
