import { accessSync, constants } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { STOP_TIMEOUT_MS } from '../api-types/node.ts'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import {
  isRunning,
  type ProcessIdentity,
  readNode,
  stopRunner,
} from '../platform/agent/shutdown.process.ts'
import { readConfig } from './config/config.ts'
import { type ConfigRefusal, type Flags, refuse, type Variables } from './config/given.ts'
import { type LocalNode, resolveDataDirectory } from './config/systemd-unit.ts'
import { enterUnit } from './config/unit-user.ts'

export type StopTarget = {
  readonly flags: Pick<Flags, 'data' | 'config'>
  readonly env: Variables
  /**
   * Whether the target may be the systemd unit's node, in which case this process switches to its
   * user.
   */
  readonly mayEnterUnit?: boolean
  /**
   * Expected node URL. If set, nothing is stopped unless the data directory's latest node had this
   * URL.
   */
  readonly url?: string | undefined
}

export type Stopped = {
  readonly data: string
  /**
   * The kind of thing that was stopped. `instances` means that only leftover instances were
   * running.
   */
  readonly ended: 'node' | 'instances' | 'nothing'
  /** Whether the data directory has no readable record of a node process. */
  readonly isNodeUnknown?: boolean
}

export type StopFailure =
  | ConfigRefusal
  | { readonly kind: 'unreadable'; readonly data: string; readonly cause: unknown }
  | { readonly kind: 'not-permitted' | 'still-running'; readonly pid: number }

const POLL_MS = 100

/**
 * Stops the local node that `aether start` runs with these flags, as Ctrl-C does, and any instances
 * that a node has left running. Needs neither a token nor a quorum.
 */
export async function stopLocalNode(
  { url, ...target }: StopTarget,
  onWait: () => void,
): Promise<Result<Stopped, StopFailure>> {
  const dataDirectory = findDataDirectory(target)
  if (!dataDirectory.ok) return dataDirectory
  const data = dataDirectory.value
  try {
    accessSync(data, constants.R_OK | constants.X_OK)
  } catch (cause) {
    return err({ kind: 'unreadable', data, cause })
  }
  const node = readNode(data)
  if (url !== undefined && url !== node?.url) return ok({ data, ended: 'nothing' })
  if (node === undefined || !(await isRunning(node))) {
    const ended = (await stopRunner(data)) ? 'instances' : 'nothing'
    return ok({ data, ended, isNodeUnknown: node === undefined })
  }
  const { pid } = node
  if (!node.isStopping && !interrupt(pid)) return err({ kind: 'not-permitted', pid })
  onWait()
  const outcome = await waitForExit(node, () => readNode(data)?.stopMs)
  if (outcome === 'still-running') return err({ kind: outcome, pid })
  // The node may have been handling SIGTERM already, which leaves its instances running.
  await stopRunner(data)
  return ok({ data, ended: 'node' })
}

function findDataDirectory({
  flags,
  env,
  mayEnterUnit,
}: StopTarget): Result<string, ConfigRefusal> {
  try {
    const invocation = { flags, env, cwd: process.cwd() }
    const node: LocalNode = mayEnterUnit ? enterUnit(invocation) : invocation
    // Do not validate the unit's settings: invalid settings may be why it failed and left
    // applications running.
    if (node.unitUser !== undefined) return ok(resolveDataDirectory(node))
    const config = readConfig(flags, env)
    return config.ok ? ok(config.value.data) : config
  } catch (cause) {
    return refuse(errorMessage(cause))
  }
}

/**
 * Waits for a process to exit. Returns `unknown` if it runs on another machine or has already
 * exited. `announcedMs` returns the shutdown time that the node has announced, which extends the
 * timeout.
 */
export async function waitForExit(
  node: ProcessIdentity,
  announcedMs: () => number | undefined = () => undefined,
): Promise<'ended' | 'unknown' | 'still-running'> {
  if (!(await isRunning(node))) return 'unknown'
  const startMs = performance.now()
  while (await isRunning(node)) {
    const waitedMs = performance.now() - startMs
    if (waitedMs > STOP_TIMEOUT_MS && waitedMs > (announcedMs() ?? 0)) return 'still-running'
    await sleep(POLL_MS)
  }
  return 'ended'
}

/** Sends SIGINT. Returns false if the process belongs to another user. */
function interrupt(pid: number): boolean {
  try {
    return process.kill(pid, 'SIGINT')
  } catch (cause) {
    return (cause as NodeJS.ErrnoException).code !== 'EPERM'
  }
}
