/** Makes a stopped node the only member of its cluster, when the majority is gone for good. */
import { AetherError } from '../base/fault.ts'
import type { NodeId, PartitionId } from '../base/ids.ts'
import { localDisk } from '../storage/disk.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import { openStorage, type Storage } from '../storage/storage.disk.ts'
import {
  isOffloadedValue,
  MANIFEST_SPACE,
  REFERENCE_SPACE,
  referencedChunks,
} from './blob/index.ts'
import { INDEXED_KEY } from './blob/references/index-backfill.driver.ts'
import { entriesIn, inspectReplica, PARTITIONS_MAX, salvageOperations } from './map/index.ts'
import { isRefounding, openConsensusDirectory } from './membership/consensus-directory.driver.ts'
import { beginRefounding, finishRefounding, noRoom } from './membership/refounding.driver.ts'
import {
  decodeTable,
  lostPartitions,
  PARTITION_COUNT,
  recoveredTable,
  type SurvivingCopy,
  TABLE_KEY,
} from './partition/index.ts'
import { foundingOf, type Peering } from './peering.driver.ts'

/** What a recovery will leave out, as far as the survivor can know. */
export type RecoveryPlan = {
  readonly cluster: string
  readonly self: NodeId
  /** The members that will be refused from now on. */
  readonly others: readonly { readonly id: NodeId; readonly address: string }[]
  readonly partitions: number
  /** The partitions of which the survivor has no complete copy. */
  readonly lostPartitions: number
  /** Chunks that the survivor's manifests name and its disk lacks. */
  readonly missingChunks: number
}

export type RecoveryOptions = {
  /** The data directory, absolute. */
  readonly directory: string
  readonly peering: Peering
  /** Another name for the recovered cluster, so that it and the old members ignore each other. */
  readonly newName?: string
  /** Gets the plan before anything is changed, and decides whether to carry it out. */
  readonly confirm: (plan: RecoveryPlan) => Promise<boolean>
}

/** For a log that is opened outside a node. */
export const NO_METER = { applied: () => {}, synced: () => {}, saved: () => {} }

/**
 * Resolves with whether the node was recovered. Finishes an interrupted recovery without asking
 * again. Rejects with an AetherError when the node runs, or its directory cannot be used.
 */
export async function recoverCluster(options: RecoveryOptions): Promise<boolean> {
  const data = { disk: localDisk, directory: options.directory }
  const isBegun = await isRefounding(data)
  if (!isBegun && !(await localDisk.exists(`${data.directory}/consensus/identity`))) {
    throw hasNoData(data.directory)
  }
  const storage = await openStorage({ ...data, openStore: openLevelStore })
  try {
    if (!isBegun && !(await begin(storage, options))) return false
    await salvageReplicas(storage)
    await finishRefounding(data)
    return true
  } finally {
    await storage.close()
  }
}

async function begin(storage: Storage, options: RecoveryOptions): Promise<boolean> {
  const { directory, peering, confirm } = options
  const { name: cluster, id: self, address } = peering
  const founding = foundingOf(peering)
  const home = { disk: localDisk, directory, storage, cluster, self, founding, meter: NO_METER }
  const old = await openConsensusDirectory({ ...home, acceptsRollback: true })
  await old.consensus.close()
  const { machine, stalled } = old.consensus
  if (stalled !== undefined) {
    throw new AetherError(
      'data-format-newer',
      stalled,
      'Use the Aether version that this node last ran.',
    )
  }
  const before = decodeTable(machine.state.get(TABLE_KEY)?.value ?? '')
  if (!before.ok) throw hasNoData(directory)
  const table = recoveredTable(before.value, self, await copiesOn(storage))
  const others = machine.membership.members.filter(({ id }) => id !== self)
  const isConfirmed = await confirm({
    cluster,
    self,
    others: others.map(({ id, address }) => ({ id, address: peering.peers.get(id) ?? address })),
    partitions: PARTITION_COUNT,
    lostPartitions: lostPartitions(table, [self]),
    missingChunks: await countMissingChunks(storage),
  })
  // The survivor may lack the references of chunks that it has: record them again before a sweep.
  const next = { ...home, address, cluster: options.newName ?? cluster }
  if (isConfirmed) await beginRefounding(next, old, table, [INDEXED_KEY])
  return isConfirmed
}

/** For each row of the table, which has a strong and an eventual partition. */
async function copiesOn({ engine }: Storage): Promise<SurvivingCopy[]> {
  const copies: SurvivingCopy[] = []
  for (let row = 0; row < PARTITION_COUNT; row++) {
    const strong = await inspectReplica(engine, row as PartitionId)
    const eventual = await inspectReplica(engine, (PARTITION_COUNT + row) as PartitionId)
    copies.push({
      isEmpty: strong.isEmpty,
      isPartial: strong.isPartial || eventual.isPartial,
      epoch: Math.max(strong.epoch, eventual.epoch),
    })
  }
  return copies
}

async function countMissingChunks({ engine, chunks }: Storage): Promise<number> {
  const missing = new Set<string>()
  for (let partition = 0; partition < PARTITION_COUNT; partition++) {
    for await (const { value } of entriesIn(engine, partition as PartitionId, MANIFEST_SPACE)) {
      for (const digest of referencedChunks(value)) {
        if (!(await chunks.has(digest))) missing.add(digest)
      }
    }
  }
  for (let partition = 0; partition < PARTITION_COUNT && missing.size > 0; partition++) {
    const references = entriesIn(engine, partition as PartitionId, REFERENCE_SPACE)
    for await (const { partitionKey, value } of references) {
      if (isOffloadedValue(value)) missing.delete(partitionKey)
    }
  }
  return missing.size
}

/** Makes partial replicas able to lead, for when their loss is accepted. May be repeated. */
async function salvageReplicas({ engine }: Storage): Promise<void> {
  for (let index = 0; index < PARTITIONS_MAX; index++) {
    const partition = index as PartitionId
    const replica = await inspectReplica(engine, partition)
    if (!replica.isPartial) continue
    if (!(await engine.commit(salvageOperations(partition, replica))).ok) throw noRoom()
  }
}

function hasNoData(directory: string): AetherError {
  return new AetherError(
    'data-directory-foreign',
    `${directory} contains no cluster data`,
    "Specify the surviving node's config file with --config, or restore a backup: aether backup restore",
  )
}
