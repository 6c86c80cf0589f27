import { accessSync, constants } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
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
import { dataDirectoryOf, type LocalNode } from './config/systemd-unit.ts'
import { enterUnit } from './config/unit-user.ts'

export type StopTarget = {
  readonly flags: Pick<Flags, 'data' | 'config'>
  readonly env: Variables
  /** The node may be that of the systemd unit, whose user this process then becomes. */
  readonly mayEnterUnit?: boolean
  /** Nothing is stopped unless the latest node of the data directory had this address. */
  readonly url?: string | undefined
}

export type Stopped = {
  readonly data: string
  /** `instances`: there was no node, but what one had left running. */
  readonly ended: 'node' | 'instances' | 'nothing'
  /** No node has noted its process there, which those of 0.2.0 and before do not. */
  readonly isNodeUnknown?: boolean
}

export type StopFailure =
  | ConfigRefusal
  | { readonly kind: 'unreadable'; readonly data: string; readonly cause: unknown }
  | { readonly kind: 'not-permitted' | 'still-running'; readonly pid: number }

/** A stop takes a minute at most with the default settings: delay, requests, then instances. */
export const STOP_TIMEOUT_MS = 120_000

const POLL_MS = 100

/**
 * Ends the node that `aether start` runs with these flags on this machine, as Ctrl-C does, and the
 * instances that a node has left running. Needs neither a token nor a quorum.
 */
export async function stopLocalNode(
  { url, ...target }: StopTarget,
  onWait: () => void,
): Promise<Result<Stopped, StopFailure>> {
  const found = findData(target)
  if (!found.ok) return found
  const data = found.value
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
  const end = await untilEnded(node, () => readNode(data)?.stopMs)
  if (end === 'still-running') return err({ kind: end, pid })
  // The node may have been stopping as a service, which leaves its instances running.
  await stopRunner(data)
  return ok({ data, ended: 'node' })
}

function findData({ flags, env, mayEnterUnit }: StopTarget): Result<string, ConfigRefusal> {
  try {
    const given = { flags, env, cwd: process.cwd() }
    const node: LocalNode = mayEnterUnit ? enterUnit(given) : given
    // Wrong settings may be why the unit has failed, and left its applications running.
    if (node.unitUser !== undefined) return ok(dataDirectoryOf(node))
    const config = readConfig(flags, env)
    return config.ok ? ok(config.value.data) : config
  } catch (cause) {
    return refuse(errorMessage(cause))
  }
}

/**
 * Waits for the end of a process. One that is `unknown` runs on another machine, or has ended.
 * `announcedMs` returns the time that the node says it needs.
 */
export async function untilEnded(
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

/** False when the process belongs to another user. */
function interrupt(pid: number): boolean {
  try {
    return process.kill(pid, 'SIGINT')
  } catch (cause) {
    return (cause as NodeJS.ErrnoException).code !== 'EPERM'
  }
}
