/**
 * Checks whether a node would start again after a restart. The check runs in the program that would
 * replace this process, since that may be another version with different settings.
 */

import { type ExecFileException, execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { NodeId } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { VERSION } from '../base/program-version.disk.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { FLOOR_LEVEL } from '../cluster/index.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { StartupCheckResult } from './api/restart-requests.ts'
import type { Config } from './config/config.ts'
import type { Flags, Variables } from './config/given.ts'
import { identityOf, NodeIdentity } from './start-check.ts'

/** The program, flags and environment that would replace this process. */
export type Restart = {
  readonly program: () => { readonly node: string; readonly launcher: string }
  readonly flags: Flags
  readonly env: Variables
}

/** The identity and state of the running node. */
export type RunningNode = NodeIdentity & {
  readonly hasPeers: boolean
  /** Id of the key that currently encrypts the cluster's secrets. */
  readonly encryptionKey: string | undefined
}

/**
 * Result of a restart check: the problem that would prevent the start, if any, and the version that
 * the node would run.
 */
export type RestartCheck = {
  readonly problem?: string | undefined
  /** Whether the problem is only that the check gave no result. */
  readonly isUnfinished?: true
  readonly version?: string
}

/** Check timeout. A check takes a second or two, but far longer on a busy machine. */
const CHECK_TIMEOUT_MS = 40_000

/** Response timeout, long enough to receive the report that the check timed out. */
const RESPONSE_TIMEOUT_MS = CHECK_TIMEOUT_MS + 5_000

/** Asks `node` to run the check. */
export async function requestRestartCheck(node: NodeId, platform: Platform): StartupCheckResult {
  const response = await platform.ask<RestartCheck>(node, 'restart-check', RESPONSE_TIMEOUT_MS)
  if (!response.ok) return err({ kind: 'unavailable', reason: response.error.reason })
  const { problem: reason, isUnfinished, version } = response.value
  if (reason === undefined) return ok({ isChecked: true, version })
  // Clients repeat a check that was unavailable.
  return err({ kind: isUnfinished ? 'unavailable' : 'would-not-start', reason })
}

/**
 * Checks whether this node would start again. Without `restart`, the node is embedded in another
 * program and cannot be checked, so no problem is reported.
 */
export async function checkRestart(
  config: Config,
  cluster: Cluster,
  restart: Restart | undefined,
): Promise<RestartCheck> {
  if (restart === undefined) return {}
  const successor = await runSuccessorCheck(restart)
  if (!successor.ok) return successor.error
  const program = successor.value?.program
  if (successor.value === undefined || program === undefined) return tooOld('an old release')
  if (program.level < Math.max(FLOOR_LEVEL, cluster.control.level)) return tooOld(program.version)
  const running = {
    ...identityOf(config),
    hasPeers: cluster.members.status().members.length > 1,
    encryptionKey: cluster.keyStatus().encryption.keyId,
  }
  return { problem: changeProblem(running, successor.value), version: program.version }
}

function tooOld(version: string): RestartCheck {
  return {
    problem: `after a restart, the node would run ${version}. That version is too old for the data and features that this cluster already uses: install ${VERSION} or later`,
  }
}

/**
 * Returns why valid new settings would cut the node off from its data or its cluster, or undefined
 * if the change is safe.
 */
export function changeProblem(running: RunningNode, next: NodeIdentity): string | undefined {
  const { data, id, secrets, encryptionKey, hasPeers } = running
  if (next.data !== data) {
    return `the node's data is in ${data}, but the settings now specify the data directory ${next.data}`
  }
  if (encryptionKey !== undefined && !next.encryptionKeys.includes(encryptionKey)) {
    return (
      `the node uses the encryption key ${encryptionKey}, which is missing from the new settings: ` +
      'provide the key in previous_encryption_key_file'
    )
  }
  if (!hasPeers) return undefined
  if (next.id !== id) {
    return `the node is running with cluster.id ${id}, but the new settings specify another cluster.id`
  }
  if (next.secrets.some((secret) => secrets.includes(secret))) return undefined
  return (
    'the new settings are missing the secret that the other nodes still use: ' +
    'provide the old secret in cluster.previous_secret_file'
  )
}

/** Runs `aether start --check`. The identity is undefined if the program does not report it. */
async function runSuccessorCheck({
  program,
  flags,
  env,
}: Restart): Promise<Result<NodeIdentity | undefined, RestartCheck>> {
  const { node, launcher } = program()
  const flagArgs = Object.entries(flags)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name}=${value}`)
  const args = ['start', '--check', '--json', ...flagArgs]
  try {
    const options = { env, timeout: CHECK_TIMEOUT_MS, killSignal: 'SIGKILL' } as const
    const { stdout } = await promisify(execFile)(node, [launcher, ...args], options)
    return ok(NodeIdentity.safeParse(parseJson(stdout)).data)
  } catch (cause) {
    const { killed, stderr = '', message } = cause as ExecFileException
    if (killed) {
      const problem = `the settings check before the restart did not finish within ${CHECK_TIMEOUT_MS / 1_000} s`
      return err({ problem, isUnfinished: true })
    }
    const lastMessage = `${stderr}`.split(/^aether: /m).at(-1) ?? ''
    return err({ problem: lastMessage.trim().replaceAll('\n', ' ') || message })
  }
}
