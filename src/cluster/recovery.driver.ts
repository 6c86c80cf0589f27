/** Makes a stopped node the only member of its cluster, after the majority is permanently lost. */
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
import { LEASES_KEY } from './blob/offload/deletion-lease.driver.ts'
import { INDEXED_KEY } from './blob/references/index-backfill.driver.ts'
import { entriesIn, inspectReplica, PARTITIONS_MAX, salvageOperations } from './map/index.ts'
import { isRefounding, openConsensusDirectory } from './membership/consensus-directory.driver.ts'
import {
  beginRefounding,
  finishRefounding,
  recoveryNoSpaceError,
} from './membership/refounding.driver.ts'
import {
  decodeTable,
  lostPartitions,
  PARTITION_COUNT,
  recoveredTable,
  type SurvivingCopy,
  TABLE_KEY,
} from './partition/index.ts'
import { foundingOf, namesOf, type Peering } from './peering.driver.ts'

/** The members and data that a recovery will lose, as far as the survivor's disk shows. */
export type RecoveryPlan = {
  readonly cluster: string
  readonly self: NodeId
  /** The other members, which the recovered cluster will reject. */
  readonly others: readonly { readonly id: NodeId; readonly address: string }[]
  readonly partitions: number
  /** Number of partitions for which the survivor has no complete copy. */
  readonly lostPartitions: number
  /**
   * Number of chunks that the survivor's manifests reference, but that are neither on its disk nor
   * offloaded to the object store.
   */
  readonly missingChunks: number
}

export type RecoveryOptions = {
  /** Absolute path of the data directory. */
  readonly directory: string
  readonly peering: Peering
  /** New name for the recovered cluster, so that it and the old members ignore each other. */
  readonly newName?: string
  /** Called with the plan before anything is changed. Resolves with true to continue. */
  readonly confirm: (plan: RecoveryPlan) => Promise<boolean>
}

/** Returns the options for a consensus directory that is opened outside a running node. */
export function offlineOptions(directory: string, storage: Storage, peering: Peering | undefined) {
  const meter = { applied: () => {}, synced: () => {}, saved: () => {} }
  const founding = foundingOf(peering)
  return { disk: localDisk, directory, storage, ...namesOf(peering), founding, meter }
}

/**
 * Recovers the cluster from this node, and resolves with false if the plan was declined. An
 * interrupted recovery is finished without a new confirmation. Rejects with an AetherError if the
 * node is running or its directory is unusable.
 */
export async function recoverCluster(options: RecoveryOptions): Promise<boolean> {
  const data = { disk: localDisk, directory: options.directory }
  const isResuming = await isRefounding(data)
  if (!isResuming && !(await localDisk.exists(`${data.directory}/consensus/identity`))) {
    throw noDataError(data.directory)
  }
  const storage = await openStorage({ ...data, openStore: openLevelStore })
  try {
    if (!isResuming) {
      const isConfirmed = await beginRecovery(storage, options)
      if (!isConfirmed) return false
    }
    await salvageReplicas(storage)
    await finishRefounding(data)
    return true
  } finally {
    await storage.close()
  }
}

/** Presents the plan, and begins the recovery if it is confirmed. Reports whether it was. */
async function beginRecovery(storage: Storage, options: RecoveryOptions): Promise<boolean> {
  const { directory, peering, confirm } = options
  const { name: cluster, id: self, address } = peering
  const directoryOptions = offlineOptions(directory, storage, peering)
  const old = await openConsensusDirectory({ ...directoryOptions, acceptsRollback: true })
  await old.consensus.close()
  const { machine } = old.consensus
  const oldTable = decodeTable(machine.state.get(TABLE_KEY)?.value ?? '')
  if (!oldTable.ok) throw noDataError(directory)
  const table = recoveredTable(oldTable.value, self, await inspectCopies(storage))
  const others = machine.membership.members.filter(({ id }) => id !== self)
  const isConfirmed = await confirm({
    cluster,
    self,
    others: others.map(({ id, address }) => ({ id, address: peering.peers.get(id) ?? address })),
    partitions: PARTITION_COUNT,
    lostPartitions: lostPartitions(table, [self]),
    missingChunks: await countMissingChunks(storage),
  })
  const newDirectoryOptions = { ...directoryOptions, address, cluster: options.newName ?? cluster }
  // The survivor may have chunks whose references it is missing. Dropping `INDEXED_KEY` makes it
  // write the references again before any sweep. The lease on the object store stays with the old
  // members, which may still need objects that the survivor does not know.
  const removedKeys = [INDEXED_KEY, LEASES_KEY]
  if (isConfirmed) await beginRefounding(newDirectoryOptions, old, table, removedKeys)
  return isConfirmed
}

/** Returns the survivor's copy of each row, combining the row's strong and eventual partition. */
async function inspectCopies({ engine }: Storage): Promise<SurvivingCopy[]> {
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
  // Chunks that were offloaded to the object store are not missing.
  for (let partition = 0; partition < PARTITION_COUNT && missing.size > 0; partition++) {
    const references = entriesIn(engine, partition as PartitionId, REFERENCE_SPACE)
    for await (const { partitionKey, value } of references) {
      if (isOffloadedValue(value)) missing.delete(partitionKey)
    }
  }
  return missing.size
}

/** Makes partial replicas eligible as primaries, in case their loss is accepted. Idempotent. */
async function salvageReplicas({ engine }: Storage): Promise<void> {
  for (let index = 0; index < PARTITIONS_MAX; index++) {
    const partition = index as PartitionId
    const replica = await inspectReplica(engine, partition)
    if (!replica.isPartial) continue
    const committed = await engine.commit(salvageOperations(partition, replica))
    if (!committed.ok) throw recoveryNoSpaceError()
  }
}

function noDataError(directory: string): AetherError {
  return new AetherError(
    'data-directory-foreign',
    `${directory} contains no cluster data`,
    "Specify the surviving node's config file with --config, or restore a backup into a new cluster: aether backup restore <directory>",
  )
}
