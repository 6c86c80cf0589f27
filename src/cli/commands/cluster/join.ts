import { join } from 'node:path'
import { VERSION } from '../../../base/program-version.disk.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Zone } from '../../../node/config/cluster-section.ts'
import { CONFIG_FILE } from '../../../node/config/given.ts'
import { adoptUnit } from '../../../node/config/systemd-unit.ts'
import { initCluster, type SetUp, type SetUpOptions } from '../../../node/joining/init.ts'
import { joinCluster } from '../../../node/joining/join.ts'
import { findPeerPorts } from '../../../node/services/peer-ports.ts'
import { BUNDLED_SLICES } from '../../../node/slices.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { checkNodeId } from './admin.ts'
import { localFailure } from './local-failure.ts'
import { findUnusedNodeStopper } from './unused-node.ts'

export type SetUpFlags = SetUpOptions['flags'] & {
  readonly advertise?: string
  readonly id?: string
  readonly zone?: string
}

/** Runs `aether cluster init`, which writes the first node's settings and keys. */
export function clusterInit(flags: SetUpFlags, session: Session): CommandOutcome {
  return setUp(flags, session, async (options) => {
    const result = await initCluster(options)
    const dataNote = result.hasData ? ', and keeps its data' : ''
    const startVerb = result.hasData ? 'Start or restart' : 'Start'
    const lines = [
      `This node is ${result.id} at ${result.address}${dataNote}.`,
      ...(result.hadCluster ? [NEW_CLUSTER_NOTE] : []),
      ...describeFiles(result),
      'Keep a copy of the keys on another machine.',
      '',
      `${startVerb} the node as usual: ${startCommand(result, session)}`,
      'Then create an invitation for each additional node: aether cluster invite',
    ]
    return { data: result, text: lines.join('\n') }
  })
}

/** Runs `aether cluster join`, which checks this machine, and then writes its settings and keys. */
export function clusterJoin(
  invitation: string,
  flags: SetUpFlags,
  session: Session,
): CommandOutcome {
  return setUp(flags, session, async (options) => {
    const result = await joinCluster({
      ...options,
      invitation,
      stopUnusedNode: await findUnusedNodeStopper(options),
      version: VERSION,
      servicePorts: (config) => findPeerPorts(config, BUNDLED_SLICES),
    })
    const { id, address, inviter, previousData, copiedSettings, missingSettings } = result
    const lines = [
      `This node is ${id} at ${address}. Connections to and from ${inviter} work, and the clocks are in sync.`,
    ]
    if (result.isReplacement) {
      lines.push(
        `This node replaces the member ${id}. The old data directory of ${id} can no longer be used in the cluster.`,
      )
    }
    if (previousData !== undefined) {
      lines.push(
        `The unused node was stopped. Its tokens and repositories are now in ${previousData}.`,
      )
    }
    lines.push(...describeFiles(result))
    if (copiedSettings.length > 0) {
      lines.push(`Copied from ${inviter}: ${copiedSettings.join(', ')}`)
    }
    if (missingSettings.length > 0) {
      const note = `${inviter} also has these settings, which are not copied to this node: ${missingSettings.join(', ')}.`
      lines.push(plain(note))
    }
    lines.push('', `Start this node as usual to join the cluster: ${startCommand(result, session)}`)
    return { data: result, text: lines.join('\n') }
  })
}

const NEW_CLUSTER_NOTE =
  'The node will create a new, empty cluster with a new secret. Nodes of the previous cluster must join again.'

async function setUp(
  { id, advertise, zone, ...flags }: SetUpFlags,
  session: Session,
  work: (options: SetUpOptions) => Promise<{ data: object; text: string }>,
): CommandOutcome {
  const idError = id === undefined ? undefined : checkNodeId(id)
  if (idError !== undefined) {
    return err(badUsage(idError.message, 'Use up to 63 lowercase letters, digits and -.'))
  }
  if (zone !== undefined && !Zone.safeParse(zone).success) {
    return err(
      badUsage(`'${zone}' is not a valid zone name`, 'Use up to 63 letters, digits and -.'),
    )
  }
  const { env, cwd } = session.environment
  try {
    const node = adoptUnit({ flags, env, cwd })
    return ok(await work({ ...node, id, advertise, zone, warn: (text) => warn(session, text) }))
  } catch (error) {
    return err(localFailure(error))
  }
}

function describeFiles({ config, data, keyFiles, isOpened }: SetUp): string[] {
  const networkNote =
    'The node accepts connections from other machines too, so every request needs a token.'
  return [
    `Settings: ${config}`,
    `Data: ${data}`,
    `Keys: ${keyFiles.join(', ')}`,
    ...(isOpened ? [networkNote] : []),
  ]
}

function startCommand(
  { config, isUnit, hasData }: SetUp & { readonly hasData?: boolean },
  { environment }: Session,
): string {
  // A node with data may already be running, in which case `start` would do nothing.
  if (isUnit) return `systemctl ${hasData ? 'restart' : 'start'} aether`
  if (config === join(environment.cwd, CONFIG_FILE)) return 'aether start'
  return `aether start --config ${shellWord(config)}`
}
