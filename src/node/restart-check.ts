/**
 * Finds out whether a node would come back from a restart. The program that would replace it does
 * the check, since it may be another version with other settings.
 */

import { type ExecFileException, execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { NodeId } from '../base/ids.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Cluster } from '../cluster/cluster.driver.ts'
import { FEATURES, type Feature } from '../cluster/index.ts'
import type { Platform } from '../platform/platform.driver.ts'
import type { CheckOutcome } from './api/restart-requests.ts'
import type { Config } from './config/config.ts'
import type { Flags, Variables } from './config/given.ts'
import { VERSION } from './program-version.ts'
import { identityOf, NodeIdentity } from './start-check.ts'

/** How this process would be replaced. */
export type Restart = {
  readonly program: () => { readonly node: string; readonly launcher: string }
  readonly flags: Flags
  readonly env: Variables
}

/** The node as it runs. */
export type RunningNode = NodeIdentity & {
  readonly hasPeers: boolean
  /** The key with which the cluster's secrets are encrypted now. */
  readonly encryptionKey: string | undefined
}

/** `problem` says in words why the node would not come back. `version` is what it would run. */
export type RestartCheck = { readonly problem?: string | undefined; readonly version?: string }

/** The feature levels of the releases that do not report theirs. Earlier ones count as the first. */
const RELEASE_LEVELS: Readonly<Record<string, number>> = { '0.2': 4, '0.3': 5, '0.4': 6, '0.5': 7 }

/** A check takes a second or two, and far longer on a busy machine. */
const CHECK_MS = 40_000

/** Enough for the answer that the check has not ended. */
const ANSWER_MS = CHECK_MS + 5_000

/** Nodes of earlier releases cannot be asked, so while there is one, only this node is checked. */
export async function askForRestartCheck(
  node: NodeId,
  { cluster, platform }: { readonly cluster: Cluster; readonly platform: Platform },
): CheckOutcome {
  const isSelf = node === cluster.members.status().self
  if (!isSelf && !cluster.isKnownByAll('restart-check')) return ok({ isChecked: false })
  const answer = await platform.ask<RestartCheck>(node, 'restart-check', ANSWER_MS)
  if (!answer.ok) return err({ kind: 'unavailable', reason: answer.error.reason })
  const { problem: reason, version } = answer.value
  return reason === undefined
    ? ok({ isChecked: true, version })
    : err({ kind: 'would-not-start', reason })
}

/** Checks this node. Without `restart` it runs inside another program, and nothing is known. */
export async function checkRestart(
  config: Config,
  cluster: Cluster,
  restart: Restart | undefined,
): Promise<RestartCheck> {
  if (restart === undefined) return {}
  const next = await checkedBySuccessor(restart)
  const program = (next.ok && next.value?.program) || (await earlierRelease(restart))
  // A downgrade comes first, since it also explains settings that the older version rejects.
  if (program !== undefined && usesFeatureAbove(program.level, cluster)) {
    const problem = `after a restart, the node would run ${program.version}. That version is too old for the data and features that this cluster already uses: install ${VERSION} or later`
    return { problem }
  }
  if (!next.ok) return { problem: next.error }
  const running = {
    ...identityOf(config),
    hasPeers: cluster.members.status().members.length > 1,
    encryptionKey: cluster.keyStatus().encryption.keyId,
  }
  const problem = next.value && changeProblem(running, next.value)
  return { problem, ...(program && { version: program.version }) }
}

function usesFeatureAbove(level: number, { isKnownByAll }: Cluster): boolean {
  return Object.entries(FEATURES).some(
    ([name, its]) => its > level && isKnownByAll(name as Feature),
  )
}

/** Asks the successor for its version. Resolves with undefined unless that is 0.5 or earlier. */
async function earlierRelease({ program, env }: Restart): Promise<NodeIdentity['program']> {
  const { node, launcher } = program()
  const options = { env, timeout: CHECK_MS, killSignal: 'SIGKILL' } as const
  const ran = await promisify(execFile)(node, [launcher, '--version'], options).catch(() => {})
  const [version, release = ''] = /(?<![\d.])(0\.[0-5])\.\d+/.exec(ran?.stdout ?? '') ?? []
  return version === undefined ? undefined : { version, level: RELEASE_LEVELS[release] ?? 1 }
}

/** Settings that are valid, but with which the node would lose its data or its cluster. */
export function changeProblem(running: RunningNode, next: NodeIdentity): string | undefined {
  const { data, id, secrets, encryptionKey, hasPeers } = running
  if (next.data !== data)
    return `the node's data is in ${data}, but the settings now specify the data directory ${next.data}`
  if (encryptionKey !== undefined && !next.encryptionKeys.includes(encryptionKey)) {
    return (
      `the node uses the encryption key ${encryptionKey}, which is missing from the new settings: ` +
      'provide the key in previous_encryption_key_file'
    )
  }
  if (!hasPeers) return undefined
  if (next.id !== id)
    return `the node is running with cluster.id ${id}, but the new settings specify another cluster.id`
  if (next.secrets.some((secret) => secrets.includes(secret))) return undefined
  return (
    'the new settings are missing the secret that the other nodes still use: ' +
    'provide the old secret in cluster.previous_secret_file'
  )
}

/** Runs `aether start --check`. The identity is undefined if the program does not tell it. */
async function checkedBySuccessor({
  program,
  flags,
  env,
}: Restart): Promise<Result<NodeIdentity | undefined, string>> {
  const { node, launcher } = program()
  const given = Object.entries(flags).filter(([, value]) => value !== undefined)
  const args = ['start', '--check', '--json', ...given.map(([name, value]) => `--${name}=${value}`)]
  try {
    const options = { env, timeout: CHECK_MS, killSignal: 'SIGKILL' } as const
    const { stdout } = await promisify(execFile)(node, [launcher, ...args], options)
    return ok(NodeIdentity.safeParse(parseJson(stdout)).data)
  } catch (cause) {
    const { killed, stderr = '', message } = cause as ExecFileException
    if (killed)
      return err(
        `the settings check before the restart did not finish within ${CHECK_MS / 1_000} s`,
      )
    // Releases up to 0.4.0, to which an operator may go back, have no check.
    if (stderr.includes("unknown option '--check'")) return ok(undefined)
    const lastMessage = `${stderr}`.split(/^aether: /m).at(-1) ?? ''
    return err(lastMessage.trim().replaceAll('\n', ' ') || message)
  }
}
