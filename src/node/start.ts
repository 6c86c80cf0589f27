import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Logger } from 'pino'
import { EXIT_RESTART } from '../base/exit-code.ts'
import { AetherError } from '../base/fault.ts'
import { countBuffersAsHeap, releaseMemoryWhenIdle } from '../base/garbage-collector.process.ts'
import { keepNextTickFast } from '../base/next-tick.driver.ts'
import { retainModules } from '../base/retained-modules.disk.ts'
import { errorMessage } from '../base/text.ts'
import { notEnrolled } from '../cluster/membership/enrollment.disk.ts'
import {
  ownIdentity,
  recordNode,
  releaseCgroup,
  stopRunner,
} from '../platform/agent/shutdown.process.ts'
import { RUNTIME_DIRECTORY } from './access/local-access.ts'
import { type Config, readConfig } from './config/config.ts'
import type { Flags } from './config/given.ts'
import { withReachableListener } from './joining/addresses.ts'
import { awaitsEnrollment, untilEnrolled } from './joining/await-enrollment.ts'
import { localUrl } from './local-url.ts'
import { type NodeLog, openLog } from './log.ts'
import { type AetherNode, type NodeOptions, openNode } from './node.ts'
import type { Restart } from './restart-check.ts'
import { backupWarnings, checkStart, identityOf, settingsWarnings } from './start-check.ts'
import {
  diagnose,
  EXIT_BAD_USAGE,
  exitCodeOfRun,
  exitCodeOfStart,
  explain,
} from './start-failure.ts'
import { SystemdNotifier } from './systemd-notifier.ts'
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
  /** Formats the log for a terminal. `showsAll`: the settings ask for every request. */
  readonly terminalLine?: ((line: string, showsAll: boolean) => string) | undefined
  /** How users call this program. */
  readonly command?: string | undefined
  /**
   * Stores the administrator's token for the user who has started the node, where the command line
   * finds it.
   */
  readonly keepToken?: (url: string, token: string) => void
  readonly findCentral?: NodeOptions['findCentral']
}

/** A signal, or the name of the administrator who has asked over HTTP. */
type StopCause = { readonly signal?: NodeJS.Signals; readonly by?: string }

type Running = {
  readonly node: AetherNode
  readonly log: NodeLog
  readonly data: string
  readonly config: Config
  readonly stop: Promise<StopCause>
  readonly systemd: SystemdNotifier
}

/**
 * How long `systemctl start` waits for a member's cluster. The other members may be started only
 * after it has returned.
 */
const CLUSTER_WAIT_MS = 10_000

/** What a stop may take besides its delay and the applications: requests have 30 s of it. */
const CLOSE_MS = 90_000

/** A repeated signal within this time is the same one, and not a request to stop at once. */
const SAME_SIGNAL_MS = 1_000

/** How long the last message may take, since there may be no reader. */
const CLOSE_GRACE_MS = 1_000

/**
 * Runs a node in this process until a signal, until it is asked to stop or to restart, or until its
 * disk fails. `stopped` resolves with the exit code when everything is closed.
 */
export async function startNode(options: StartOptions): Promise<{ stopped: Promise<number> }> {
  const { flags, env, successor, stderr } = options
  const systemd = new SystemdNotifier(options.check ? {} : env, (text) => warn(text, options))
  const config = readConfig(flags, env)
  if (!config.ok) {
    stderr.write(`aether: ${config.error.detail}\n`)
    return { stopped: systemd.show(config.error.detail).then(() => EXIT_BAD_USAGE) }
  }
  const slices = env['AETHER_INFRA']
  if (options.check) return { stopped: check(config.value, slices, options) }
  retainModules(import.meta.url)
  if (await awaitsEnrollment(config.value))
    return { stopped: startOnceEnrolled(config.value, systemd, options) }
  countBuffersAsHeap()
  keepNextTickFast()
  releaseMemoryWhenIdle({ isHeapSmall: true })
  // Only this user may read the data, even in an existing directory that is open to others.
  process.umask(0o077)
  const log = openLogFor(config.value, options)
  for (const warning of settingsWarnings(config.value)) log.logger.warn(warning)
  try {
    const request = Promise.withResolvers<StopCause>()
    const node = await openNode({
      config: await withReachableListener(config.value),
      logger: log.logger,
      requestLog: log.requests,
      recentLog: log.recentLines,
      newAdminToken: options.newAdminToken,
      findCentral: options.findCentral,
      onStopRequest: (by) => request.resolve({ by }),
      runtimeDirectory:
        env['RUNTIME_DIRECTORY'] === RUNTIME_DIRECTORY ? RUNTIME_DIRECTORY : undefined,
      restart: successor && { program: successor, flags, env },
      ...(slices === undefined ? {} : { slices }),
    })
    const stop = Promise.race([stopSignal(), request.promise])
    const running = { node, log, stop, systemd, data: config.value.data, config: config.value }
    void noteProcess(running)
    return { stopped: run(running, options).finally(() => log.close()) }
  } catch (cause) {
    await log.close()
    const fault = diagnose(cause, config.value)
    stderr.write(`aether: ${explain(fault)}\n`)
    return { stopped: systemd.show(explain(fault)).then(() => exitCodeOfStart(fault, env)) }
  }
}

function warn(text: string, { stderr }: StartOptions): void {
  stderr.write(`aether: warning: ${text}\n`)
}

function openLogFor({ logLevel, given }: Config, { terminalLine }: StartOptions): NodeLog {
  const showsAll = logLevel === 'debug' || Object.keys(given.pick(['request_log'])).length > 0
  return openLog(logLevel, terminalLine && ((line) => terminalLine(line, showsAll)))
}

/** Reads the settings again, since the commands that end the wait rewrite them. */
async function startOnceEnrolled(
  config: Config,
  systemd: SystemdNotifier,
  options: StartOptions,
): Promise<number> {
  const enrolled = untilEnrolled(config)
  const reason = notEnrolled(config.data)
  options.stderr.write(`aether: waiting, since ${explain(reason)}\n`)
  systemd.started(() => `Not ready: ${reason.message}`)
  if (!(await enrolled)) return 0
  await systemd.show('Starting')
  return (await startNode(options)).stopped
}

/** `aether start --check`. Resolves with the exit code. */
async function check(
  config: Config,
  slices: string | undefined,
  options: StartOptions,
): Promise<number> {
  const { json, stdout, stderr } = options
  try {
    await checkStart(config, slices)
    for (const text of [...settingsWarnings(config), ...backupWarnings(config)]) warn(text, options)
    const path = resolve(config.given.path)
    const words = existsSync(path)
      ? `the settings in ${path}, and the files that they refer to, are valid`
      : 'the settings and the files that they refer to are valid. The settings come from defaults, options and environment variables ' +
        `(no configuration file was found at ${path})`
    stdout.write(`${json ? JSON.stringify(identityOf(config)) : words}\n`)
    return 0
  } catch (cause) {
    stderr.write(`aether: ${explain(cause)}\n`)
    return exitCodeOfStart(cause, {})
  }
}

/** A failure is harmless, since the token is shown too. */
function keep(
  { node, config, log }: Running,
  token: string,
  { keepToken, env }: StartOptions,
): void {
  try {
    // Commands without --server ask at loopback.
    for (const url of new Set([node.url, localUrl(config.host, node.url)])) keepToken?.(url, token)
  } catch (cause) {
    // A service's user often has no home directory.
    log.logger[env['STATE_DIRECTORY'] ? 'debug' : 'warn'](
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

/** Notes the process for `aether stop`, which finds the node by its data directory. */
async function noteProcess({ node, data, stop }: Running): Promise<void> {
  const noted = { ...(await ownIdentity()), url: node.url }
  recordNode(data, { ...noted, isStopping: false })
  const cause = await stop
  recordNode(data, { ...noted, isStopping: true, stopMs: stopMsOf(node, cause) })
}

/**
 * Ctrl-C and `aether stop` end all instances. A service that is restarted leaves them to their
 * runner, except as process 1, with which everything in its container ends.
 */
function keepsInstances(cause: StopCause | 'restart'): boolean {
  if (cause === 'restart') return true
  return cause.signal === 'SIGTERM' && process.pid !== 1 && !process.connected
}

/** Returns how long an orderly stop may take. */
function stopMsOf(node: AetherNode, cause: StopCause): number {
  return node.closeWaitMs(!keepsInstances(cause)) + CLOSE_MS
}

/** Lets `systemctl start` return once the node serves, or is only waiting for other members. */
async function reportStart(running: Running, greeted: Promise<unknown>, end: Promise<unknown>) {
  const { node, config, systemd } = running
  const waits = config.cluster === undefined ? [] : [sleep(CLUSTER_WAIT_MS, false, { ref: false })]
  const hasEnded = await Promise.race([end.then(() => true), greeted.then(() => false), ...waits])
  if (hasEnded) return
  systemd.started(() => {
    const reason = node.notReadyReason()
    const state = reason === undefined ? `Serving at ${node.publicUrl}` : `Not ready: ${reason}`
    return config.given.dataWarning === undefined ? state : `${state}. ${config.given.dataWarning}`
  })
}

/** Closes the node in order, and resolves with the exit code. */
async function close(running: Running, cause: StopCause | 'restart'): Promise<number> {
  const { node, data, stop, systemd } = running
  const { logger } = running.log
  // A restart keeps this process, so for systemd the service stays active.
  if (cause === 'restart') void systemd.show('Restarting')
  else systemd.stopping('Stopping', stopMsOf(node, cause))
  if (cause === 'restart') {
    logger.info("restarting at an administrator's request; requests in flight can finish")
  } else logger.info(cause, 'stopping; requests in flight can finish')
  await node.close(!keepsInstances(cause))
  // A stop that was asked for meanwhile overrides the restart.
  const last = (await Promise.race([stop, undefined])) ?? cause
  // A node that never had a quorum has not connected to the runner of its previous process.
  if (keepsInstances(last)) releaseCgroup()
  else await stopRunner(data)
  logger.info('stopped')
  await systemd.show(last === 'restart' ? 'Restarting' : '')
  return last === 'restart' ? EXIT_RESTART : 0
}

async function run(running: Running, options: StartOptions): Promise<number> {
  const { node, log, stop, systemd } = running
  const { logger } = log
  const failure = Promise.withResolvers<{ cause: unknown }>()
  node.failed.then((cause) => failure.resolve({ cause }), failure.reject)
  process.once('uncaughtException', (cause) => failure.resolve({ cause }))
  let isUp = false
  const greeted = node.ready.then(
    ({ freshToken }) => {
      isUp = true
      if (freshToken !== undefined) keep(running, freshToken, options)
      return greet(node, freshToken, options, logger)
    },
    // The node has failed, then.
    () => new Promise(() => {}),
  )
  const restart = node.restart.then(() => 'restart' as const)
  const ended = Promise.race([stop, failure.promise, restart])
  void reportStart(running, greeted, ended)
  const end = await ended
  if (end === 'restart' || !('cause' in end)) return close(running, end)
  // Data in memory may no longer reach the disk: nothing is closed in an orderly way, nothing more
  // is acknowledged, and everything acknowledged is synced already.
  const fault = diagnose(end.cause, running.config)
  const exitCode = (isUp ? exitCodeOfRun : exitCodeOfStart)(fault, options.env)
  if (!(end.cause instanceof AetherError))
    logger.fatal({ err: end.cause }, 'the node is stopping because of a fatal error')
  else if (exitCode === 0) logger.info({ reason: end.cause.message }, 'stopped')
  else if (isUp)
    logger.fatal({ reason: end.cause.message }, 'the node is stopping because of a fatal error')
  await log.close()
  setTimeout(() => process.exit(exitCode), CLOSE_GRACE_MS)
  const shown = systemd.show(explain(fault))
  options.stderr.write(`aether: ${explain(fault)}\n`, () => {
    void shown.then(() => process.exit(exitCode))
  })
  return new Promise(() => {})
}
