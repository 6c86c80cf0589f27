/**
 * Implements `aether cluster form`, which signals a waiting founding node through its data
 * directory.
 */
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { AetherError } from '../base/fault.ts'
import type { NodeId } from '../base/ids.ts'
import { skipFile } from '../cluster/membership/formation.driver.ts'
import type { Peering } from '../cluster/peering.driver.ts'
import { quorum } from '../cluster/rabia/index.ts'
import { readConfig } from './config/config.ts'
import type { Flags, Variables } from './config/given.ts'

/**
 * Time allowed for the node to pick up the request. The node polls five times a second, unless its
 * machine is very busy.
 */
const PICKUP_TIMEOUT_MS = 5_000
const POLL_MS = 50

/**
 * Tells the running node to form its cluster without `absentFounders`, and resolves with the node's
 * id once it has picked up the request. Always removes the request files, so that they cannot
 * affect a later start. Rejects with an AetherError or a system error.
 */
export async function formWithout(
  absentFounders: readonly NodeId[],
  flags: Flags,
  env: Variables,
): Promise<NodeId> {
  const config = readConfig(flags, env)
  if (!config.ok) throw new AetherError('settings-refused', config.error.detail, '')
  const peering = checkFounders(config.value.cluster, absentFounders)
  const data = resolve(config.value.data)
  const files = absentFounders.map((id) => skipFile(data, id))
  try {
    await Promise.all(files.map((file) => writeFile(file, '')))
    for (let waitedMs = 0; waitedMs < PICKUP_TIMEOUT_MS; waitedMs += POLL_MS) {
      await sleep(POLL_MS)
      if (!files.some((file) => existsSync(file))) return peering.id
    }
  } catch (cause) {
    // A missing directory means that no node is waiting, which is reported below.
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
  } finally {
    await Promise.allSettled(files.map((file) => rm(file)))
  }
  throw new AetherError(
    'data-directory-foreign',
    `no running node with the data directory ${data} is waiting to form a cluster`,
    'Start the node first. If it is running, /health/ready shows what it is waiting for.',
  )
}

function checkFounders(peering: Peering | undefined, absent: readonly NodeId[]): Peering {
  if (peering?.autoJoin) {
    const next = 'Start the missing node, or remove it from [cluster.peers] on every node.'
    throw new AetherError(
      'settings-refused',
      'when auto_join is set, all founding nodes are needed to form the cluster',
      next,
    )
  }
  if (peering === undefined || peering.join || peering.needsEnrollment) {
    const next =
      'Specify the configuration file of a node that is waiting to form the cluster: --config <file>'
    throw new AetherError(
      'settings-refused',
      'this node is not configured as a founding node of the cluster',
      next,
    )
  }
  const { id: self, peers } = peering
  const others = [...peers.keys()].filter((id) => id !== self)
  const unknown = absent.find((id) => !others.includes(id))
  if (unknown !== undefined) {
    const next = `Besides ${self}, [cluster.peers] lists: ${others.join(', ') || 'none'}.`
    throw new AetherError(
      'settings-refused',
      `${unknown} is not one of the other founding nodes`,
      next,
    )
  }
  const needed = quorum(peers.size)
  const remaining = peers.size - new Set(absent).size
  if (remaining >= needed) return peering
  throw new AetherError(
    'settings-refused',
    `at least ${needed} of the ${peers.size} founding nodes are needed to form the cluster`,
    'Start more of the nodes listed in [cluster.peers].',
  )
}
