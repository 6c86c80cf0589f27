import { existsSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { AdminTokenFiles } from '../base/admin-token-files.ts'
import { EXIT_RESTART } from '../base/exit-code.ts'
import { AetherError } from '../base/fault.ts'
import {
  countBuffersAsHeap,
  disablePretenuring,
  releaseMemoryWhenIdle,
} from '../base/garbage-collector.process.ts'
import { RUNTIME_DIRECTORY } from '../base/local-access.disk.ts'
import { limitMallocReserve } from '../base/malloc.process.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { retainModules } from '../base/retained-modules.disk.ts'
import { notEnrolled } from '../cluster/membership/enrollment.disk.ts'
import { machineMemoryBytes } from '../platform/agent/memory-budget.process.ts'
import {
  ownIdentity,
  recordNode,
  releaseCgroup,
  stopRunner,
} from '../platform/agent/shutdown.process.ts'
import { AdminTokenKeeper } from './admin-token.ts'
import { httpsAddressOf } from './config/automatic-https.ts'
import { type Config, readConfig } from './config/config.ts'
import { containsData } from './config/data-directory.ts'
import { createDefaultKey } from './config/default-key.ts'
import type { Flags } from './config/given.ts'
import { prepareFirstStart } from './config/package-defaults.ts'
import { greet, printsToken } from './greet.ts'
import { withReachableListener } from './joining/addresses.ts'
import { awaitsEnrollment, waitUntilEnrolled } from './joining/await-enrollment.ts'
import { type NodeLog, openLog } from './log.ts'
import { type AetherNode, openNode } from './node.ts'
import type { NodeOptions } from './node-parts.ts'
import type { Restart } from './restart-check.ts'
import { backupWarnings, checkStart, identityOf, settingsWarnings } from './start-check.ts'
import {
  diagnose,
  EXIT_BAD_USAGE,
  exitCodeOfRun,
  exitCodeOfStart,
  explain,
} from './start-failure.ts'
import { chooseStopSignals, stopSignal } from './stop-signals.ts'
import { SystemdNotifier } from './systemd-notifier.ts'

export type StartOptions = {
  readonly flags: Flags
  /** Whether to replace the admin token with a new token. */
  readonly newAdminToken?: boolean | undefined
  /** Whether to only check that the node would start. */
  readonly check?: boolean | undefined
  /** The program that replaces this process on a restart. */
  readonly successor?: Restart['program']
  readonly env: Readonly<Record<string, string | undefined>>
  readonly stdout: NodeJS.WritableStream & { readonly isTTY?: boolean }
  readonly stderr: NodeJS.WritableStream
  /**
   * Whether to print one JSON line, with `url` and any newly created `token`, instead of the
   * greeting.
   */
  readonly json: boolean
  /**
   * Formats a log line for a terminal. `showsAll` is true if the log level is `debug`, or
   * `request_log` is set explicitly.
   */
  readonly terminalLine?: ((line: string, showsAll: boolean) => string) | undefined
  /** The command with which users invoke this program. */
  readonly command?: string | undefined
  readonly adminTokenFiles: AdminTokenFiles
  readonly findCentral?: NodeOptions['findCentral']
}

/** The cause of a stop: a signal, or the administrator who requested it over HTTP. */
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
 * Time that `systemctl start` waits for a member's cluster. It is limited because the other members
 * may be started only after the command returns.
 */
const CLUSTER_WAIT_MS = 10_000

/**
 * Time allowed for a shutdown, in addition to a configured stop delay and the applications' stop
 * timeout. It includes the default stop delay, and 30 s for in-flight requests.
 */
const CLOSE_MS = 90_000

/** Time allowed for writing the final message, since standard error may have no reader. */
const FINAL_MESSAGE_TIMEOUT_MS = 1_000

const NEW_KEY_MESSAGE =
  'an encryption key was created: keep a copy on another machine, ' +
  'since the data directory does not open without it'

/**
 * Runs a node in this process until it receives a signal, a stop or restart is requested, or it
 * fails. `stopped` resolves with the exit code when everything is closed. If the opened node fails,
 * the process exits instead.
 */
export async function startNode(options: StartOptions): Promise<{ stopped: Promise<number> }> {
  const { flags, env, successor, stderr } = options
  const systemd = new SystemdNotifier(options.check ? {} : env, (text) => warn(text, options))
  const config = readConfig(flags, env)
  if (!config.ok) {
    stderr.write(`aether: ${config.error.detail}\n`)
    systemd.show(config.error.detail)
    return { stopped: Promise.resolve(EXIT_BAD_USAGE) }
  }
  const slices = env['AETHER_INFRA']
  if (options.check) return { stopped: check(config.value, slices, options) }
  const signals = chooseStopSignals(env)
  retainModules(import.meta.url)
  if (await awaitsEnrollment(config.value)) {
    return { stopped: startOnceEnrolled(config.value, signals, systemd, options) }
  }
  countBuffersAsHeap()
  disablePretenuring()
  limitMallocReserve()
  releaseMemoryWhenIdle({ isHeapSmall: true, memoryBytes: machineMemoryBytes() })
  // Only this user may read the data, even if the data directory is accessible to others.
  process.umask(0o077)
  const log = openLogFor(config.value, options)
  for (const warning of settingsWarnings(config.value)) log.logger.warn(warning)
  try {
    const keyFile = createDefaultKey(config.value.given)
    const prepared = withGeneratedFiles(config.value, options)
    const request = Promise.withResolvers<StopCause>()
    const node = await openNode({
      config: await withReachableListener(prepared),
      logger: log.logger,
      requestLog: log.requests,
      recentLog: log.recentLines,
      newAdminToken: options.newAdminToken,
      adminTokenKeeper: new AdminTokenKeeper({
        files: options.adminTokenFiles,
        printsToken: printsToken(options),
        isService: env['RUNTIME_DIRECTORY'] === RUNTIME_DIRECTORY,
        log: log.logger,
      }),
      findCentral: options.findCentral,
      onStopRequest: (by) => request.resolve({ by }),
      runtimeDirectory:
        env['RUNTIME_DIRECTORY'] === RUNTIME_DIRECTORY ? RUNTIME_DIRECTORY : undefined,
      restart: successor && { program: successor, flags, env },
      ...(slices === undefined ? {} : { slices }),
    })
    // Only a key that has opened the data may replace a copy that the operator already has.
    const reportKey = () => keyFile && log.logger.warn({ keyFile }, NEW_KEY_MESSAGE)
    node.ready.then(reportKey, () => {})
    const stop = Promise.race([stopSignal(signals), request.promise])
    const running = { node, log, stop, systemd, data: prepared.data, config: prepared }
    void recordProcess(running)
    return { stopped: run(running, options).finally(() => log.close()) }
  } catch (cause) {
    await log.close()
    const diagnosed = diagnose(cause, config.value)
    stderr.write(`aether: ${explain(diagnosed)}\n`)
    systemd.show(explain(diagnosed))
    return { stopped: Promise.resolve(exitCodeOfStart(diagnosed, env)) }
  }
}

/** Creates the package's key and token at the first start, and returns the settings with them. */
function withGeneratedFiles(config: Config, { flags, env }: StartOptions): Config {
  prepareFirstStart(config.data, config.packageDefaults)
  if ((config.packageDefaults ?? config.defaultEncryptionKeyFile) === undefined) return config
  const reread = readConfig(flags, env)
  if (!reread.ok) throw new AetherError('settings-refused', reread.error.detail, '')
  return reread.value
}

function warn(text: string, { stderr }: StartOptions): void {
  stderr.write(`aether: warning: ${text}\n`)
}

function openLogFor({ logLevel, given }: Config, { terminalLine }: StartOptions): NodeLog {
  const showsAll = logLevel === 'debug' || Object.keys(given.pick(['request_log'])).length > 0
  return openLog(logLevel, terminalLine && ((line) => terminalLine(line, showsAll)))
}

/**
 * Waits for enrollment, and then repeats the startup, because the enrolling commands rewrite the
 * settings.
 */
async function startOnceEnrolled(
  config: Config,
  signals: readonly NodeJS.Signals[],
  systemd: SystemdNotifier,
  options: StartOptions,
): Promise<number> {
  const enrolled = waitUntilEnrolled(config, signals)
  const reason = notEnrolled(config.data)
  options.stderr.write(`aether: waiting, since ${explain(reason)}\n`)
  systemd.started(() => `Not ready: ${reason.message}`)
  if (!(await enrolled)) return 0
  systemd.show('Starting')
  return (await startNode(options)).stopped
}

/** Runs `aether start --check`, and resolves with the exit code. */
async function check(
  config: Config,
  slices: string | undefined,
  options: StartOptions,
): Promise<number> {
  const { json, stdout, stderr } = options
  try {
    const { warnings, steps, refusal } = await checkStart(config, slices)
    warnings.push(...settingsWarnings(config), ...backupWarnings(config))
    for (const text of warnings) warn(text, options)
    for (const step of steps) stderr.write(`aether: action required: ${step}\n`)
    if (refusal !== undefined) throw refusal
    const path = resolve(config.given.path)
    const message = existsSync(path)
      ? `the settings in ${path}, and the files that they refer to, are valid`
      : 'the settings and the files that they refer to are valid. The settings come from defaults, options and environment variables ' +
        `(no configuration file was found at ${path})`
    const noData = containsData(config.data)
      ? ''
      : `\n${resolve(config.data)} has no data yet, so no upgrade steps were checked`
    stdout.write(`${json ? JSON.stringify({ ...identityOf(config), steps }) : message + noData}\n`)
    return 0
  } catch (cause) {
    stderr.write(`aether: ${explain(cause)}\n`)
    return exitCodeOfStart(cause, {})
  }
}

/** Records the process in the data directory, where `aether stop` looks for it. */
async function recordProcess({ node, data, config, stop }: Running): Promise<void> {
  const identity = {
    ...(await ownIdentity()),
    url: node.url,
    version: VERSION,
    httpsPort: httpsAddressOf(config)?.port,
  }
  recordNode(data, { ...identity, isStopping: false })
  const cause = await stop
  recordNode(data, { ...identity, isStopping: true, stopMs: stopMsOf(node, cause) })
}

/**
 * Reports whether instances keep running after the node exits. Ctrl-C and `aether stop` stop all
 * instances. A service restart sends SIGTERM, which leaves them to their runner.
 */
function keepsInstances(cause: StopCause | 'restart'): boolean {
  if (cause === 'restart') return true
  // The exit of process 1 stops its whole container.
  const isContainerInit = process.pid === 1
  // A node that another `aether` command started gets SIGTERM when that command exits.
  const hasParentCommand = process.connected
  return cause.signal === 'SIGTERM' && !isContainerInit && !hasParentCommand
}

/** Returns how long an orderly stop may take. */
function stopMsOf(node: AetherNode, cause: StopCause): number {
  return node.closeWaitMs(!keepsInstances(cause)) + CLOSE_MS
}

/**
 * Notifies systemd, so that `systemctl start` returns, once the node is serving or is only waiting
 * for other members.
 */
async function reportStart(running: Running, greeted: Promise<unknown>, ended: Promise<unknown>) {
  const { node, config, systemd } = running
  const timeouts =
    config.cluster === undefined ? [] : [sleep(CLUSTER_WAIT_MS, false, { ref: false })]
  const hasEnded = await Promise.race([
    ended.then(() => true),
    greeted.then(() => false),
    ...timeouts,
  ])
  if (hasEnded) return
  systemd.started(() => {
    const reason = node.notReadyReason()
    const state = reason === undefined ? `Serving at ${node.publicUrl}` : `Not ready: ${reason}`
    return config.given.dataWarning === undefined ? state : `${state}. ${config.given.dataWarning}`
  })
}

/** Shuts the node down gracefully, and resolves with the exit code. */
async function close(running: Running, cause: StopCause | 'restart'): Promise<number> {
  const { node, data, stop, systemd } = running
  const { logger } = running.log
  // A restart replaces the program within this process, so systemd is not told of a stop.
  if (cause === 'restart') {
    systemd.show('Restarting')
    logger.info("restarting at an administrator's request; requests in flight can finish")
  } else {
    systemd.stopping('Stopping', stopMsOf(node, cause))
    logger.info(cause, 'stopping; requests in flight can finish')
  }
  await node.close(!keepsInstances(cause))
  // Check whether a stop was requested during the shutdown, which overrides a restart. The race
  // does not wait: it yields undefined while `stop` is pending.
  const finalCause = (await Promise.race([stop, undefined])) ?? cause
  // `stopRunner` is needed even after `close`: a node that never had a quorum is not connected to
  // the runner that its previous process left.
  if (keepsInstances(finalCause)) releaseCgroup()
  else await stopRunner(data)
  logger.info('stopped')
  systemd.show(finalCause === 'restart' ? 'Restarting' : '')
  return finalCause === 'restart' ? EXIT_RESTART : 0
}

/** Waits until the node stops, restarts or fails, and resolves with the exit code. */
async function run(running: Running, options: StartOptions): Promise<number> {
  const { node, stop } = running
  const { logger } = running.log
  const failure = Promise.withResolvers<{ cause: unknown }>()
  node.failed.then((cause) => failure.resolve({ cause }), failure.reject)
  process.once('uncaughtException', (cause) => failure.resolve({ cause }))
  let isReady = false
  const greeted = node.ready.then(
    ({ freshToken }) => {
      isReady = true
      // Node would hold the compiled code in memory until the process exits.
      setImmediate(flushCompileCache)
      return greet(node, freshToken, options, logger)
    },
    // A failed startup is reported through `node.failed`.
    () => new Promise(() => {}),
  )
  const restart = node.restart.then(() => 'restart' as const)
  const ended = Promise.race([stop, failure.promise, restart])
  void reportStart(running, greeted, ended)
  const outcome = await ended
  if (outcome === 'restart' || !('cause' in outcome)) return close(running, outcome)
  return exitOnFailure(running, { cause: outcome.cause, wasReady: isReady }, options)
}

/**
 * Reports a failure, and exits the process. It skips the graceful shutdown, because the disk may be
 * failing. No acknowledged write is lost, since writes are synced before they are acknowledged.
 */
async function exitOnFailure(
  { config, log, systemd }: Running,
  { cause, wasReady }: { readonly cause: unknown; readonly wasReady: boolean },
  options: StartOptions,
): Promise<never> {
  const { logger } = log
  const diagnosed = diagnose(cause, config)
  const exitCode = wasReady
    ? exitCodeOfRun(diagnosed, options.env)
    : exitCodeOfStart(diagnosed, options.env)
  if (!(cause instanceof AetherError)) {
    logger.fatal({ err: cause }, 'the node is stopping because of a fatal error')
  } else if (exitCode === 0) {
    logger.info({ reason: cause.message }, 'stopped')
  } else if (wasReady) {
    logger.fatal({ reason: cause.message }, 'the node is stopping because of a fatal error')
  }
  await log.close()
  setTimeout(() => process.exit(exitCode), FINAL_MESSAGE_TIMEOUT_MS)
  systemd.show(explain(diagnosed))
  options.stderr.write(`aether: ${explain(diagnosed)}\n`, () => process.exit(exitCode))
  return new Promise(() => {})
}
