import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Logger } from 'pino'
import { EXIT_RESTART } from '../base/exit-code.ts'
import { AetherError } from '../base/fault.ts'
import { countBuffersAsHeap, releaseMemoryWhenIdle } from '../base/garbage-collector.process.ts'
import { keepNextTickFast } from '../base/next-tick.driver.ts'
import { errorMessage } from '../base/text.ts'
import { findUnexpanded } from '../base/unexpanded.ts'
import { notEnrolled } from '../cluster/membership/enrollment.disk.ts'
import {
  ownIdentity,
  recordNode,
  releaseCgroup,
  stopRunner,
} from '../platform/agent/shutdown.process.ts'
import { type Config, readConfig } from './config/config.ts'
import type { Flags, Variables } from './config/given.ts'
import { withDamageAdvice } from './damage-advice.ts'
import { withReachableListener } from './joining/addresses.ts'
import { awaitsEnrollment, untilEnrolled } from './joining/await-enrollment.ts'
import { localUrl } from './local-url.ts'
import { type NodeLog, openLog } from './log.ts'
import { type AetherNode, openNode } from './node.ts'
import type { Restart } from './restart-check.ts'
import { checkStart, identityOf } from './start-check.ts'
import { greeting } from './ui/greeting.ts'

export type StartOptions = {
  readonly flags: Flags
  /** Replace the administrator's token by a new one, and show it. */
  readonly newAdminToken?: boolean | undefined
  /** Only find out whether the node would start. */
  readonly check?: boolean | undefined
  /** The program that replaces this process in a restart. */
  readonly successor?: Restart['program']
  readonly env: Readonly<Record<string, string | undefined>>
  readonly stdout: NodeJS.WritableStream
  readonly stderr: NodeJS.WritableStream
  /** Instead of the text for people, one line of JSON with `url` and, if it was made, `token`. */
  readonly json: boolean
  /** How users call this program. */
  readonly command?: string | undefined
  /**
   * Stores the administrator's token for the user who has started the node, where the command line
   * finds it.
   */
  readonly keepToken?: (url: string, token: string) => void
}

/** A signal, or the name of the administrator who has asked over HTTP. */
type StopCause = { readonly signal?: NodeJS.Signals; readonly by?: string }

type Running = {
  readonly node: AetherNode
  readonly log: NodeLog
  readonly data: string
  readonly config: Config
  readonly stop: Promise<StopCause>
}

/** Exit codes: the node failed, or its settings are wrong. */
const EXIT_FAILED = 1
const EXIT_BAD_USAGE = 2

/** EX_CONFIG of sysexits.h, after which the systemd unit does not restart the node. */
const EXIT_NO_MEMBER = 78

/** A repeated signal within this time is the same one, and not a request to stop at once. */
const SAME_SIGNAL_MS = 1_000

/** How long the last message may take, since there may be no reader. */
const CLOSE_GRACE_MS = 1_000

/**
 * Runs a node in this process until a signal, until it is asked to stop or to restart, or until its
 * disk fails. `stopped` resolves with the exit code when everything is closed.
 */
export async function startNode(options: StartOptions): Promise<{ stopped: Promise<number> }> {
  const config = readConfig(options.flags, options.env)
  if (!config.ok) {
    options.stderr.write(`aether: ${config.error.detail}\n`)
    return { stopped: Promise.resolve(EXIT_BAD_USAGE) }
  }
  const { flags, env, successor } = options
  const slices = env['AETHER_INFRA']
  if (options.check) return { stopped: check(config.value, slices, options) }
  if (await awaitsEnrollment(config.value))
    return { stopped: startOnceEnrolled(config.value, options) }
  countBuffersAsHeap()
  keepNextTickFast()
  releaseMemoryWhenIdle({ isHeapSmall: true })
  // Only this user may read the data, even in an existing directory that is open to others.
  process.umask(0o077)
  const log = openLog(config.value.logLevel)
  const { given } = config.value
  for (const { path, sentence } of findUnexpanded(given.all())) {
    log.logger.warn(given.locate(sentence, path, []))
  }
  try {
    const request = Promise.withResolvers<StopCause>()
    const node = await openNode({
      config: await withReachableListener(config.value),
      logger: log.logger,
      requestLog: log.requests,
      recentLog: log.recentLines,
      newAdminToken: options.newAdminToken,
      onStopRequest: (by) => request.resolve({ by }),
      restart: successor && { program: successor, flags, env },
      ...(slices === undefined ? {} : { slices }),
    })
    const stop = Promise.race([stopSignal(), request.promise])
    const running = { node, log, stop, data: config.value.data, config: config.value }
    void notePid(running)
    return { stopped: run(running, options).finally(() => log.close()) }
  } catch (cause) {
    await log.close()
    options.stderr.write(`aether: ${explain(withDamageAdvice(cause, config.value))}\n`)
    return { stopped: Promise.resolve(exitCodeOf(cause, env)) }
  }
}

/** Reads the settings again, since the commands that end the wait rewrite them. */
async function startOnceEnrolled(config: Config, options: StartOptions): Promise<number> {
  const enrolled = untilEnrolled(config)
  options.stderr.write(`aether: waiting, since ${explain(notEnrolled(config.data))}\n`)
  return (await enrolled) ? (await startNode(options)).stopped : 0
}

/** `aether start --check`. Resolves with the exit code. */
async function check(
  config: Config,
  slices: string | undefined,
  { json, env, stdout, stderr }: StartOptions,
): Promise<number> {
  try {
    await checkStart(config, slices)
    const path = resolve(config.given.path)
    const words = existsSync(path)
      ? `the settings in ${path}, and the files that they refer to, are valid`
      : 'the settings and the files that they refer to are valid. The settings come from defaults, options and environment variables ' +
        `(no configuration file was found at ${path})`
    stdout.write(`${json ? JSON.stringify(identityOf(config)) : words}\n`)
    return 0
  } catch (cause) {
    stderr.write(`aether: ${explain(cause)}\n`)
    return exitCodeOf(cause, env)
  }
}

function exitCodeOf(cause: unknown, env: Variables): number {
  const isUsage = cause instanceof AetherError && cause.code === 'settings-refused'
  return isUsage ? EXIT_BAD_USAGE : failureCodeOf(cause, env)
}

function failureCodeOf(cause: unknown, env: Variables): number {
  const code = cause instanceof AetherError ? cause.code : undefined
  if (code === 'drained') return 0
  // systemd sets the variable for the shipped unit. Other callers expect 1.
  return code === 'membership-lost' && env['STATE_DIRECTORY'] ? EXIT_NO_MEMBER : EXIT_FAILED
}

/** A failure is harmless, since the token is shown too. */
function keep({ node, config, log }: Running, token: string, { keepToken }: StartOptions): void {
  try {
    // Commands without --server ask at loopback.
    for (const url of new Set([node.url, localUrl(config.host, node.url)])) keepToken?.(url, token)
  } catch (cause) {
    log.logger.warn(
      { reason: errorMessage(cause) },
      'the token could not be saved for the current operating system user',
    )
  }
}

/** A failed output does not stop the node. */
async function greet(
  { url, publicUrl, anonymous, publicProxies }: AetherNode,
  freshToken: string | undefined,
  { stdout, json, command }: StartOptions,
  logger: Logger,
): Promise<void> {
  const { hasCentral } = await publicProxies()
  const words = json
    ? `${JSON.stringify({ url, token: freshToken })}\n`
    : greeting({ baseUrl: publicUrl, homeUrl: url, anonymous, hasCentral, freshToken, command })
  stdout.write(words, (error) => {
    if (!error) return
    const next =
      freshToken === undefined ? '' : '; start with --new-admin-token to print a new token'
    logger.warn({ reason: error.message }, `the startup message could not be written${next}`)
  })
}

/**
 * Resolves with the first signal to stop. The terminal, npm and the launcher may each pass on the
 * same one; another one after that ends the process at once, as the system would.
 */
function stopSignal(): Promise<StopCause> {
  return new Promise((resolve) => {
    let firstMs: number | undefined
    for (const name of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
      const listener = () => {
        firstMs ??= performance.now()
        resolve({ signal: name })
        if (performance.now() - firstMs < SAME_SIGNAL_MS) return
        process.off(name, listener)
        process.kill(process.pid, name)
      }
      process.on(name, listener)
    }
  })
}

/** For `aether stop`, which finds the node by its data directory. */
async function notePid({ node, data, stop }: Running): Promise<void> {
  const noted = { ...(await ownIdentity()), url: node.url }
  recordNode(data, { ...noted, isStopping: false })
  await stop
  recordNode(data, { ...noted, isStopping: true })
}

/** Closes the node in order, and resolves with the exit code. */
async function close(
  { node, log: { logger }, data, stop }: Running,
  cause: StopCause | 'restart',
): Promise<number> {
  if (cause === 'restart') {
    logger.info("restarting at an administrator's request; requests in flight can finish")
  } else logger.info(cause, 'stopping; requests in flight can finish')
  // Ctrl-C and `aether stop` end all instances. A service that is stopped or updated leaves them to
  // their runner, except as process 1, with which everything in its container ends.
  const keepsInstances = (it: StopCause | 'restart') =>
    it === 'restart' || (it.signal === 'SIGTERM' && process.pid !== 1 && !process.connected)
  await node.close(!keepsInstances(cause))
  // A stop that was asked for meanwhile overrides the restart.
  const last = (await Promise.race([stop, undefined])) ?? cause
  // A node that never had a quorum has not connected to the runner of its previous process.
  if (keepsInstances(last)) releaseCgroup()
  else await stopRunner(data)
  logger.info('stopped')
  return last === 'restart' ? EXIT_RESTART : 0
}

async function run(running: Running, options: StartOptions): Promise<number> {
  const { node, log, stop } = running
  const { logger } = log
  const failure = Promise.withResolvers<{ cause: unknown }>()
  node.failed.then((cause) => failure.resolve({ cause }), failure.reject)
  process.once('uncaughtException', (cause) => failure.resolve({ cause }))
  let isUp = false
  node.ready.then(
    ({ freshToken }) => {
      isUp = true
      if (freshToken !== undefined) keep(running, freshToken, options)
      return greet(node, freshToken, options, logger)
    },
    // The node has failed, then.
    () => {},
  )
  const restart = node.restart.then(() => 'restart' as const)
  const end = await Promise.race([stop, failure.promise, restart])
  if (end === 'restart' || !('cause' in end)) return close(running, end)
  // Data in memory may no longer reach the disk: nothing is closed in an orderly way, nothing more
  // is acknowledged, and everything acknowledged is synced already.
  const exitCode = failureCodeOf(end.cause, options.env)
  if (!(end.cause instanceof AetherError))
    logger.fatal({ err: end.cause }, 'the node is stopping because of a fatal error')
  else if (exitCode === 0) logger.info({ reason: end.cause.message }, 'stopped')
  else if (isUp)
    logger.fatal({ reason: end.cause.message }, 'the node is stopping because of a fatal error')
  await log.close()
  setTimeout(() => process.exit(exitCode), CLOSE_GRACE_MS)
  const fault = withDamageAdvice(end.cause, running.config)
  options.stderr.write(`aether: ${explain(fault)}\n`, () => process.exit(exitCode))
  return new Promise(() => {})
}

/** The fault and the remedy, in a line or two and without a stack trace. */
function explain(cause: unknown): string {
  if (cause instanceof AetherError) return `${cause.message}\n${cause.next}`.trimEnd()
  const { code = '', syscall = '', message } = cause as NodeJS.ErrnoException
  const advice = ADVICE[`${syscall} ${code}`] ?? ADVICE[syscall] ?? ''
  return `${message}\n${advice}`.trimEnd()
}

/** By the failed system call, with its error where that matters. */
const ADVICE: Readonly<Record<string, string>> = {
  'listen EADDRINUSE': 'Stop the other program, or choose a port with --port.',
  'listen EACCES': 'Choose a port above 1023 with --port.',
  listen: 'Choose an address of this machine with --host.',
  getaddrinfo: 'Choose an address of this machine with --host.',
  mkdir: 'Use --data to choose a directory that can be created and written to.',
}
