/** Implements `aether cluster recover`, which works on the data directory of a stopped node. */

import { once } from 'node:events'
import { connect } from 'node:net'
import { AetherError } from '../base/fault.ts'
import { type RecoveryPlan, recoverCluster } from '../cluster/recovery.driver.ts'
import { parseAddress } from '../cluster/wire/index.ts'
import { readConfig } from './config/config.ts'
import { asOwner, findNonRootOwner } from './config/file-owner.ts'
import type { Flags, Variables } from './config/given.ts'

export type RecoverOptions = {
  readonly flags: Flags
  readonly env: Variables
  /**
   * Whether the operator has confirmed that the other members are stopped. If not, no new recovery
   * begins, but an interrupted recovery is still finished.
   */
  readonly areOthersOff: boolean
  /** Called before anything is changed. Not called when resuming an interrupted recovery. */
  readonly onPlan: (plan: RecoveryPlan) => void
}

/** Timeout for checking whether another member is running. A running member responds sooner. */
const CONNECT_TIMEOUT_MS = 3_000

/**
 * Recovers the node, and resolves with whether it did. Rejects with an AetherError or a system
 * error.
 */
export async function recoverNode(options: RecoverOptions): Promise<boolean> {
  const config = readConfig(options.flags, options.env)
  if (!config.ok) throw new AetherError('settings-refused', config.error.detail, '')
  const { data: directory, cluster: peering } = config.value
  if (peering === undefined) {
    const next = 'Specify the configuration file of the surviving node: --config <file>'
    throw new AetherError('settings-refused', 'the settings have no [cluster]', next)
  }
  return asOwner(findNonRootOwner(`${directory}/engine`), () =>
    recoverCluster({ directory, peering, confirm: (plan) => confirm(plan, options) }),
  )
}

async function confirm(plan: RecoveryPlan, options: RecoverOptions): Promise<boolean> {
  if (plan.others.length === 0) {
    const message = `${plan.self} is the only member of its cluster, and needs no recovery`
    throw new AetherError('data-directory-foreign', message, 'Start it as usual.')
  }
  options.onPlan(plan)
  if (!options.areOthersOff) return false
  const listening = await Promise.all(plan.others.map(({ address }) => isListening(address)))
  const running = plan.others.find((_, index) => listening[index])
  if (running === undefined) return true
  throw new AetherError(
    'data-directory-in-use',
    `${running.id} may still be running: a process responds at ${running.address}`,
    'If a majority of the nodes is running, no recovery is needed: start this node instead. ' +
      `Otherwise stop ${running.id}, and run this command again.`,
  )
}

async function isListening(address: string): Promise<boolean> {
  const parsed = parseAddress(address)
  if (parsed === undefined) return false
  const socket = connect(parsed)
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) })
    return true
  } catch {
    return false
  } finally {
    socket.destroy()
  }
}
