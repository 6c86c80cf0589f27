/**
 * Keeps a build away from sbt's background server, the default of sbt 2. That server keeps the
 * environment of its start, so it would miss a run's settings, or keep them for later builds.
 */
import { glob, readFile } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { basename, join } from 'node:path'
import { parseJson } from '../base/json.ts'
import { err, type Result } from '../base/result.ts'
import { type Failure, refused } from '../client/failure.ts'
import { readScript } from './installations.ts'
import { isMavenProgram } from './maven-command.ts'
import { type BuildCommand, isGradleProgram, runBuild } from './run-build.ts'

const CLIENT_FLAG = /^(?:--?client|--(?:jvm|java)-client|-Dsbt\.client=true)$/

/** Options in files and variables that select the client in spite of `--server`. */
const FORCED_CLIENT = /--(?:jvm|java)-client|sbt\.client=true/

/** Versions before 1.4 have no client, and reject `--server`. */
const WITHOUT_CLIENT = /^\s*sbt\.version\s*=\s*(?:0|1\.[0-3])\./m

/** Where a server announces itself. A script may run sbt in a subdirectory. */
const PORT_FILES = ['', '*/', '*/*/'].map((folder) => `${folder}project/target/active.json`)

/** Time for a server to respond. An idle one shuts down within a second or two. */
const TIMEOUT_MS = 20_000

const SHUTDOWN = 'sbt --client shutdown'

/** Runs a build like `runBuild`, so that it neither uses an earlier sbt server nor leaves one. */
export async function runWithoutSbtServer(
  build: BuildCommand,
  session: Parameters<typeof runBuild>[1],
  warn: (text: string) => void,
): Promise<Result<number, Failure>> {
  const { cwd } = session.environment
  const [program = '', ...args] = build.words
  if (isMavenProgram(program) || isGradleProgram(program)) return runBuild(build, session)
  const env = { ...build.env, SBT_NATIVE_CLIENT: 'false', SBT_CLIENT: 'false' }
  if (/^sbt(?:\.bat)?$/i.test(basename(program)) && !forcesClient(build, cwd)) {
    const isOld = WITHOUT_CLIENT.test(readScript(join(cwd, 'project', 'build.properties')))
    const rest = args.filter((arg) => !CLIENT_FLAG.test(arg))
    return runBuild(isOld ? build : { words: [program, '--server', ...rest], env }, session)
  }
  for await (const { directory } of runningServers(cwd)) {
    const message = `an sbt server is running in ${directory}, and would ignore this command's settings`
    return err(refused(message, `The build was not started. First run this there: ${SHUTDOWN}`))
  }
  const result = await runBuild({ ...build, env }, session)
  for await (const { directory, socket } of runningServers(cwd)) {
    if (await shutDown(socket)) continue
    warn(`The sbt server in ${directory} keeps this run's settings. To stop it: ${SHUTDOWN}`)
  }
  return result
}

function forcesClient({ env }: BuildCommand, cwd: string): boolean {
  const files = ['.sbtopts', '.jvmopts'].map((name) => readScript(join(cwd, name)))
  return FORCED_CLIENT.test([...files, env['SBT_OPTS'], env['JAVA_OPTS']].join(' '))
}

async function* runningServers(cwd: string) {
  for await (const file of glob(PORT_FILES, { cwd })) {
    const content = await readFile(join(cwd, file)).then(parseJson, () => undefined)
    // A server that was killed leaves its file behind.
    const socket = await connectTo(String((content as { uri?: unknown } | undefined)?.uri))
    try {
      if (socket) yield { directory: join(cwd, file, '../../..'), socket }
    } finally {
      socket?.destroy()
    }
  }
}

async function connectTo(uri: string): Promise<Socket | undefined> {
  const port = uri.startsWith('tcp:') ? URL.parse(uri)?.port : undefined
  const name = /^local:(?:\/\/)?(.+)/.exec(uri)?.[1]
  if (!port && !name) return undefined
  const path = `${process.platform === 'win32' ? '\\\\.\\pipe\\' : ''}${name}`
  const socket = port ? connect(Number(port), '127.0.0.1') : connect(path)
  return new Promise((resolve) => {
    socket.once('connect', () => resolve(socket)).on('error', () => resolve(undefined))
  })
}

/** Sends `shutdown` in sbt's JSON-RPC protocol, and reports whether the server has hung up. */
function shutDown(socket: Socket): Promise<boolean> {
  const requests = [
    { method: 'initialize', params: { initializationOptions: { skipAnalysis: true } } },
    { method: 'sbt/exec', params: { commandLine: 'shutdown' } },
  ]
  for (const request of requests) {
    const body = JSON.stringify({ jsonrpc: '2.0', id: request.method, ...request })
    socket.write(`Content-Length: ${body.length}\r\n\r\n${body}`)
  }
  return new Promise((resolve) => {
    socket.setTimeout(TIMEOUT_MS, () => resolve(false))
    socket.once('close', () => resolve(true)).resume()
  })
}
