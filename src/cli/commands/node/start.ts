import { err, ok, type Result } from '../../../base/result.ts'
import type { Failure } from '../../../client/failure.ts'
import type { LocalNode } from '../../../node/config/systemd-unit.ts'
import { enterUnit } from '../../../node/config/unit-user.ts'
import type { StartOptions, startNode } from '../../../node/index.ts'
import { terminalLine } from '../../output/log-line.ts'
import { ownCommand } from '../../output/own-command.ts'
import { adminTokenFiles } from '../../session/kept-tokens.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { successor } from '../../successor.ts'
import { localFailure } from '../cluster/local-failure.ts'

export type StartFlags = StartOptions['flags'] & Pick<StartOptions, 'newAdminToken' | 'check'>

export type NodeEnvironment = CliEnvironment & { readonly startNode: typeof startNode }

/**
 * Implements `aether start`. Runs a node in this process until it stops, and returns its exit code.
 * With `json`, the node prints its address as JSON. With `--check`, it only tests whether it could
 * start.
 */
export async function start(
  startFlags: StartFlags,
  json: boolean,
  environment: NodeEnvironment,
): Promise<number> {
  const { startNode, stdout, stderr } = environment
  const local = resolveLocalNode(startFlags, json, environment)
  if (!local.ok) {
    const { message, next } = local.error
    stderr.write(`aether: ${[message, next].join('\n').trimEnd()}\n`)
    return 1
  }
  const { flags, env } = local.value
  const node = await startNode({
    flags,
    newAdminToken: startFlags.newAdminToken,
    check: startFlags.check,
    env,
    stdout,
    stderr,
    json,
    terminalLine: stderr.isTTY ? terminalLine : undefined,
    command: ownCommand(),
    adminTokenFiles: adminTokenFiles(env),
    findCentral: async (ownUrl) => {
      const { findCentral } = await import('../../../build-tools/maven-central.ts')
      const found = await findCentral(env, ownUrl)
      return found.ok ? { url: found.value.url, isMirror: 'mirroredIn' in found.value } : undefined
    },
  })
  return node.stopped
}

/**
 * Determines the node's flags and environment. If the command targets the node of the systemd unit,
 * switches to the unit's settings and user.
 */
function resolveLocalNode(
  { newAdminToken, check, ...flags }: StartFlags,
  json: boolean,
  { env, cwd, stderr }: CliEnvironment,
): Result<LocalNode, Failure> {
  const { launcher } = successor()
  const switches = Object.entries({ 'new-admin-token': newAdminToken, check, json })
  try {
    const node = enterUnit(
      { flags, env, cwd },
      {
        prepare: (_, { path, user }) => {
          if (!json) stderr.write(`aether: running as the user ${user}, like ${path}\n`)
        },
        restartWith: (nodeFlags) => [
          launcher,
          'start',
          ...Object.entries(nodeFlags).map(([name, value]) => `--${name}=${value}`),
          ...switches.filter(([, isOn]) => isOn).map(([name]) => `--${name}`),
        ],
      },
    )
    return ok(node)
  } catch (error) {
    return err(localFailure(error))
  }
}
