/** Copies the control state to a new data directory for `aether salvage`. */
import { randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { AetherError, isDamage } from '../base/fault.ts'
import type { RequestId } from '../base/ids.ts'
import { localDisk } from '../storage/disk.ts'
import { cutLogAtDamage } from '../storage/salvage/consensus-log.disk.ts'
import { copyTree } from '../storage/salvage/file-copy.disk.ts'
import type { Storage } from '../storage/storage.disk.ts'
import { INDEXED_KEY } from './blob/references/index-backfill.driver.ts'
import type { Consensus } from './control/consensus.driver.ts'
import { replacement } from './control/index.ts'
import {
  type ConsensusDirectory,
  openConsensusDirectory,
} from './membership/consensus-directory.driver.ts'
import { diskName } from './membership/index.ts'
import type { Peering } from './peering.driver.ts'
import { offlineOptions } from './recovery.driver.ts'

/**
 * The outcome of salvaging the control state.
 *
 * - `intact`: the whole state was copied.
 * - `earlier`: the log is damaged, and the copy has the state from before the damage.
 * - `lost`: the node starts with an empty state.
 * - `diverged`: the state conflicts with other members, so the copy becomes a separate cluster.
 */
export type ControlSalvage = 'intact' | 'earlier' | 'lost' | 'diverged'

type ControlSalvageOptions = {
  readonly from: string
  readonly to: string
  /** The storage opened on the directory `to`. */
  readonly storage: Storage
  readonly peering: Peering | undefined
}

const NO_PEERS = {
  send: () => {},
  applied: () => {},
  violated: () => {},
  ticked: () => {},
  restMs: () => undefined,
}

/**
 * Salvages the control state. Rejects with an AetherError if the cluster has or may have other
 * members, unless the state has diverged from them.
 */
export async function salvageControl(options: ControlSalvageOptions): Promise<ControlSalvage> {
  const { from, to, peering } = options
  if (!(await localDisk.exists(`${from}/consensus`))) return discardControlState(options)
  await copyTree(`${from}/consensus`, `${to}/consensus`)
  const isTruncated = await cutLogAtDamage(`${to}/consensus/log`)
  const copy = await openCopy(options)
  if (copy === undefined) return discardControlState(options)
  const { consensus } = copy
  try {
    if (hasDiverged(copy)) return acceptDiverged(peering)
    const isAlone = consensus.machine.membership.members.length === 1
    // A member may have been added in the lost part of the log.
    if (peering !== undefined && (!isAlone || isTruncated)) throw clusterMemberError(peering)
    await resetChunkIndex(consensus)
  } finally {
    await consensus.close()
  }
  return isTruncated ? 'earlier' : 'intact'
}

function hasDiverged({ identity, clocks, consensus }: ConsensusDirectory): boolean {
  const { members } = consensus.machine.membership
  const disks = members.map(({ incarnation = '' }) => diskName(incarnation))
  return identity.isRolledBack || disks.some((disk) => clocks.conflicts.has(disk))
}

function acceptDiverged(peering: Peering | undefined): 'diverged' {
  if (peering !== undefined) return 'diverged'
  const next = 'Specify the config file that the node was started with: --config <file>'
  throw new AetherError('settings-refused', 'the configuration has no [cluster] section', next)
}

/** Opens the copied consensus directory. Returns undefined if it is damaged. */
async function openCopy(options: ControlSalvageOptions): Promise<ConsensusDirectory | undefined> {
  const location = offlineOptions(options.to, options.storage, options.peering)
  try {
    return await openConsensusDirectory({ ...location, acceptsRollback: true })
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

/**
 * Deletes the control key which says that all blobs have their chunk references. References may
 * have been lost, so the node must write them again before it sweeps unreferenced chunks.
 */
async function resetChunkIndex(consensus: Consensus): Promise<void> {
  consensus.start(NO_PEERS)
  const requestId = `salvage ${randomUUID()}` as RequestId
  const written = await consensus.control.write([{ kind: 'delete', key: INDEXED_KEY }], {
    requestId,
  })
  if (written.ok) return
  const next = 'Check that the disk of the new directory works and has free space.'
  throw new AetherError(
    'disk-failed',
    'cannot write the control state to the new data directory',
    next,
  )
}

async function discardControlState({ to, peering }: ControlSalvageOptions): Promise<'lost'> {
  if (peering !== undefined) throw clusterMemberError(peering)
  await rm(`${to}/consensus`, { recursive: true, force: true })
  return 'lost'
}

function clusterMemberError({ id }: Peering): AetherError {
  return new AetherError(
    'data-directory-foreign',
    `${id} is a member of a cluster, and a salvaged copy cannot safely rejoin it`,
    `${replacement(id)}\nIf no other member has the data, restore a backup into a new cluster: aether backup restore <directory>`,
  )
}
