import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import type { ChangeSignal } from '../base/change-signal.ts'
import { closeInOrder } from '../base/closing.ts'
import type { DeletionClock } from '../base/deletion-clock.ts'
import { AetherError } from '../base/fault.ts'
import type { NodeId, PartitionId } from '../base/ids.ts'
import type { Jobs } from '../base/jobs.ts'
import type { BlobStore, ControlStore, DistributedMap } from '../base/port.ts'
import { systemClock, systemJobs } from '../base/system-clock.driver.ts'
import { errorMessage } from '../base/text.ts'
import { ChunkCache } from '../storage/chunk-cache.disk.ts'
import { DiskWatch } from '../storage/disk-watch.disk.ts'
import { BlobCache, type Disk } from '../storage/index.ts'
import type { ReadMeter } from '../storage/reads.disk.ts'
import type { ObjectStore } from '../storage/s3-client/index.ts'
import { openStorage, type Storage } from '../storage/storage.disk.ts'
import type { MissingStoreStatus } from './blob/offload/missing-store.driver.ts'
import type { ExternalStore, OffloadStatus } from './blob/offload/offload.driver.ts'
import type { ConsensusMeter } from './control/consensus.driver.ts'
import { type EncryptionKeys, Keyring } from './control/keyring.driver.ts'
import { type DataTransfer, dataTransferOf } from './data-transfer.driver.ts'
import { localDevices } from './devices.driver.ts'
import type { Feature } from './feature.ts'
import type { KeyStatus } from './keys/index.ts'
import { NodeKeys } from './keys/node-keys.driver.ts'
import { LastQuorum } from './last-quorum.driver.ts'
import { LastVitals } from './last-vitals.driver.ts'
import { localDataOf } from './local-data.driver.ts'
import { openReplicatedMap, type ReplicatedMap } from './map/map.driver.ts'
import type { ClusterAdmin, Report } from './membership/index.ts'
import { ClusterMember } from './membership/member.driver.ts'
import { NodeBlobs } from './node-blobs.driver.ts'
import { NodeChecks } from './node-checks.driver.ts'
import type { PartitionDirectory } from './partition/directory.driver.ts'
import { connectWith, foundingOf, namesOf, type Peering } from './peering.driver.ts'
import { ReadLease } from './read-lease/read-lease.driver.ts'
import type { ReplicationHealth } from './replication-health.ts'
import { StaleReplicas } from './stale-replicas.driver.ts'
import { TakeoverLog } from './takeover-log.driver.ts'
import type { ClockStatus } from './time/index.ts'
import { NodeClock } from './time/node-clock.driver.ts'
import type { Verifier } from './verify/index.ts'
import type { FrameCounts, PeerNetwork, Vitals } from './wire/index.ts'

/** The memory limits of the map entry cache and the blob cache. */
export type CacheBudget = { readonly entryBytes: number; readonly blobBytes: number }

export type ClusterOptions = {
  /** The data directory of this node. */
  readonly directory: string
  readonly cacheBudget: CacheBudget
  /** Object store that holds the chunks instead of the disks. The cluster closes the store. */
  readonly objectStorage?:
    | {
        readonly store: ObjectStore
        readonly cacheBytesMax: number
        readonly isMovingBack: boolean
        readonly requireOutside: ExternalStore['requireOutside']
      }
    | undefined
  /** Settings for connecting to other nodes. Undefined for a node without a cluster. */
  readonly peering: Peering | undefined
  /** The keys for encryption at rest, if this node has any. */
  readonly encryptionKeys?: EncryptionKeys | undefined
  readonly meter: ConsensusMeter
  /** Callback that receives the duration of each sync in the data directory. */
  readonly onSynced: (durationMs: number) => void
  readonly onRead?: ReadMeter
  readonly report: Report
}

/** The node's interface to the cluster. A single node is a cluster with one member. */
export type Cluster = {
  readonly map: DistributedMap
  readonly blobs: BlobStore
  /** Bulk access to the map and the blobs, for backups. */
  readonly transfer: DataTransfer
  /** Checks and repairs the data of all members. */
  readonly verifier: Verifier
  /** The control store. It responds once this node has started and reaches a quorum. */
  readonly control: ControlStore &
    Pick<
      ClusterMember['control'],
      'applied' | 'revision' | 'writesAfter' | 'level' | 'hasReachedFloor'
    >
  /** Decides whether this node may answer from memory, and takes withdrawals to all nodes. */
  readonly lease: Omit<ReadLease, 'start' | 'close'>
  readonly members: ClusterAdmin
  /** Returns the `epoch` of `members.status()`, without computing the rest. */
  readonly membershipEpoch: () => number
  /** Signals that the member list has changed, or that a member is now up, down or leaving. */
  readonly memberChanges: ChangeSignal
  /** Signals that `unavailableReason`, `catchUpReason` or `isKnownByAll` may have changed. */
  readonly progress: ChangeSignal
  /** The background jobs of this node. The code that adds a job must close it. */
  readonly jobs: Jobs
  /** The clock used for deletions by age. */
  readonly deletionClock: DeletionClock
  readonly clockStatus: () => ClockStatus
  /** Returns whether secrets are encrypted, and the progress of a key rotation. */
  readonly keyStatus: () => KeyStatus
  /**
   * Reports whether all members support the feature. Until they do, its messages must not be sent.
   */
  readonly isKnownByAll: (feature: Feature) => boolean
  /** The assignment of partitions to replicas and primaries. */
  readonly partitions: PartitionDirectory
  /** The channels to other nodes. Add listeners before `start`. */
  readonly network: PeerNetwork
  /** Counts of the dropped frames between nodes. */
  readonly dropped: FrameCounts
  /**
   * Resolves with the reason when this node must stop, because its disk has failed or it has lost
   * its membership.
   */
  readonly failed: Promise<unknown>
  /** Returns the state of the replicas that this node holds and leads. */
  health(): ReplicationHealth
  /** The sync latency of this node's disk, and whether the disk is stalled. */
  readonly disk: Pick<DiskWatch, 'waitMs' | 'isStalled'>
  /** How often the memory cache had a file's content. */
  readonly cache: Pick<BlobCache, 'hitCount' | 'missCount'>
  /** The state at the last quorum, for serving reads after a start without a quorum. */
  readonly lastQuorum: Pick<LastQuorum, 'useForReads'>
  /** Returns the offload status, or undefined without an object store. */
  offloadStatus(): OffloadStatus | undefined
  /** Returns the offload status after a new check of the store, which takes up to two seconds. */
  checkedOffloadStatus(): Promise<OffloadStatus | undefined>
  /**
   * Returns whether content is offloaded although this node has no object store. Returns undefined
   * if it has an object store.
   */
  missingStoreStatus(): MissingStoreStatus | undefined
  /** Publishes this node's vitals to all nodes. */
  setVitals(vitals: Vitals): void
  /**
   * Returns a message that explains why the control store is unavailable, or undefined if it is
   * available.
   */
  unavailableReason(): string | undefined
  /**
   * Returns a message that explains why this node's partitions are not ready after startup, or
   * undefined once they are ready.
   */
  catchUpReason(): string | undefined
  /**
   * Returns a message that explains why the cluster has not reached `FLOOR_LEVEL`, or undefined
   * once it has. Until then, the node must not serve.
   */
  barrierReason(): string | undefined
  readonly readiness: ClusterMember['readiness']
  /**
   * Connects to the other nodes. Rejects with `listen-refused` if this node cannot listen on its
   * cluster address.
   */
  start(): Promise<void>
  /**
   * Hands the partitions that this node leads over to other nodes, before shutdown. Resolves when
   * the hand-over finishes or times out.
   */
  handOver(): Promise<void>
  close(): Promise<void>
}

const HAND_OVER_FAILED =
  'could not hand over these partitions: ' +
  'they are unavailable until another node takes over or this node returns'

/**
 * Opens the data directory and everything in it. Rejects with an AetherError if the directory is
 * unusable.
 */
export async function openCluster(
  options: ClusterOptions,
  createDevices = localDevices,
): Promise<Cluster> {
  const directory = resolve(options.directory)
  const watch = new DiskWatch({
    directory,
    // Probe only in a cluster, where other nodes can take over before a deploy needs the disk.
    isProbed: options.peering !== undefined,
    onSynced: options.onSynced,
    report: options.report,
  })
  const { disk, openStore } = createDevices(watch, { directory, onRead: options.onRead })
  const storage = await openStorage({ disk, directory, openStore, clock: systemClock })
  try {
    return await openOnStorage(storage, disk, watch, { ...options, directory })
  } catch (cause) {
    await storage.close()
    throw cause
  }
}

async function openOnStorage(
  storage: Storage,
  disk: Disk,
  watch: DiskWatch,
  options: ClusterOptions,
): Promise<Cluster> {
  const { chunks } = storage
  const { directory, peering, report } = options
  const { self } = namesOf(peering)
  const keyring = new Keyring(options.encryptionKeys)
  const member = await openMember(storage, disk, keyring, options)
  try {
    const externalStore = await openExternalStore(storage, disk, member, options)
    const isAlone = peering === undefined
    const jobs = systemJobs((fields, message) => report('warn', message, fields))
    const clock = await NodeClock.open({ self, directory, member, report })
    const map = await openMap(member, storage, jobs, options)
    const lease = new ReadLease(self, member, isAlone)
    if (!isAlone) watchReplicas(self, member, map, lease)
    const isCurrent = () =>
      member.unavailableReason() === undefined && member.roles.catchUpReason() === undefined
    const lastQuorum = await LastQuorum.open({ directory, storage, map, isCurrent, jobs })
    const takeovers = new TakeoverLog({ self, health: () => map.replicas.health(), report })
    member.roles.partitions.follow((table) => takeovers.follow(table))
    const cache = new BlobCache(options.cacheBudget.blobBytes)
    const blobs = new NodeBlobs({
      self,
      isAlone,
      member,
      map,
      chunks,
      cache,
      outside: externalStore,
      clock: clock.deletionClock,
      jobs,
      report,
    })
    const checks = new NodeChecks({ directory, isAlone, member, map, blobs, jobs, report })
    const keys = new NodeKeys({ self, member, keyring, secrets: peering, jobs, report })
    const vitals = new LastVitals(member)
    member.roles.onCaughtUp = () => {
      blobs.caughtUp()
      member.progress.notify()
      // The records have caught up, but their chunks may still be missing.
      const lastStorage = vitals.last?.storage
      vitals.change({
        hasAllChunks: false,
        storage: lastStorage && { ...lastStorage, isCatchingUp: true },
      })
    }
    member.roles.moves.start(localDataOf({ self, member, map, blobs, vitals }))
    return {
      map,
      blobs: blobs.store,
      transfer: dataTransferOf(map.transfer, blobs),
      verifier: checks.verifier,
      control: member.control,
      lease,
      members: member,
      membershipEpoch: () => member.consensus.machine.membership.epoch,
      memberChanges: member.roles.liveness.changes,
      progress: member.progress,
      jobs,
      deletionClock: clock.deletionClock,
      clockStatus: () => clock.status(),
      keyStatus: () => keys.status(),
      isKnownByAll: (feature) => member.control.isKnownByAll(feature),
      partitions: member.roles.partitions,
      network: member.network,
      dropped: member.dropped,
      failed: Promise.race([storage.failed, map.failed, member.failed]),
      health: () => ({
        replicas: map.replicas.health(),
        chunks: blobs.health,
        records: map.repair.health(),
        scrubbedMs: checks.scrubbedMs,
      }),
      disk: watch,
      cache,
      lastQuorum,
      offloadStatus: () => blobs.maintenance.offload?.status,
      checkedOffloadStatus: async () => blobs.maintenance.offload?.checkedStatus(),
      missingStoreStatus: () => blobs.maintenance.missingStore?.status,
      setVitals: (current) =>
        vitals.set({ ...current, keys: keys.vitals(), slot: member.appliedSlot }),
      unavailableReason: () => member.unavailableReason(),
      catchUpReason: () => member.roles.catchUpReason(),
      barrierReason: () => member.barrierReason(),
      readiness: member.readiness,
      start: async () => {
        clock.start()
        await start(member, peering?.listen)
        watch.start()
        lease.start()
        if (!isAlone) lastQuorum.start()
        blobs.start()
        checks.start()
        keys.start()
      },
      handOver: () => (isAlone ? Promise.resolve() : handOver(member, report)),
      close: () =>
        closeInOrder([
          async () => takeovers.close(),
          async () => lease.close(),
          () => clock.close(),
          () => keys.close(),
          () => checks.close(),
          () => blobs.close(),
          () => lastQuorum.close(),
          () => member.close(),
          () => map.close(),
          () => watch.close(),
          () => storage.close(),
        ]),
    }
  } catch (cause) {
    await member.close()
    throw cause
  }
}

/** Prevents this node from serving stale data as current after a withdrawal, pause or rollback. */
function watchReplicas(
  self: NodeId,
  member: ClusterMember,
  map: ReplicatedMap,
  lease: ReadLease,
): void {
  const stale = new StaleReplicas(self, member, map, lease)
  lease.onWithdrawn((partitions) => stale.withdraw(partitions))
  map.useStaleness(stale)
  member.roles.follower = stale
  map.replicas.onStored(() => member.guard.noteWrite())
}

async function openExternalStore(
  { space }: Storage,
  disk: Disk,
  { consensus: { incarnation } }: ClusterMember,
  { directory, objectStorage }: ClusterOptions,
): Promise<ExternalStore | undefined> {
  if (objectStorage === undefined) return undefined
  const { store, cacheBytesMax: bytesMax, isMovingBack, requireOutside } = objectStorage
  const cache = await ChunkCache.open({
    disk,
    directory: `${directory}/chunk-cache`,
    space,
    bytesMax,
  })
  const inodeOf = async (path: string) => (await stat(path, { bigint: true })).ino
  // The directory's own inode is not enough, because it is the same at the root of every volume.
  const inodes = `${await inodeOf(directory)}/${await inodeOf(`${directory}/chunks`)}`
  const dataDirectory = { incarnation, inodes }
  const installationFile = `${directory}/object-store-folder`
  return { store, cache, isMovingBack, requireOutside, dataDirectory, installationFile }
}

function openMember(
  storage: Storage,
  disk: Disk,
  keyring: Keyring,
  options: ClusterOptions,
): Promise<ClusterMember> {
  const { directory, peering, meter, report } = options
  return ClusterMember.open({
    disk,
    directory,
    storage,
    ...namesOf(peering),
    keyring,
    founding: foundingOf(peering, report),
    address: peering?.address ?? '',
    zone: peering?.zone,
    replaceAfterMs: peering?.replaceAfterMs,
    ...(peering && { connect: connectWith(peering) }),
    meter,
    report,
  })
}

async function handOver({ roles }: ClusterMember, report: Report): Promise<void> {
  const led = await roles.handOver()
  if (led > 0) report('warn', HAND_OVER_FAILED, { led })
}

const DAMAGED =
  'a stored record is damaged, and stays unreadable unless another node has a copy; check the disk of this node'
const DAMAGED_ON_SINGLE_NODE =
  'a stored record is damaged; check the disk. Then run aether verify. ' +
  'If the record cannot be repaired, restore a backup, or stop the node and run aether salvage <new directory>'
const REPAIRED =
  'damaged or missing records were repaired from other nodes; check the disk of this node'

function openMap(
  member: ClusterMember,
  { engine, highWater }: Storage,
  jobs: Jobs,
  { peering, cacheBudget, report }: ClusterOptions,
): Promise<ReplicatedMap> {
  const { network, roles, isFounder: isFirstDisk } = member
  const isAlone = peering === undefined
  const setBehind = (partition: PartitionId, isBehind: boolean) =>
    roles.setBehind(partition, isBehind)
  const relaysTo = (peer: NodeId) => roles.liveness.relaysTo(peer)
  const cluster = {
    directory: roles.partitions,
    network,
    isFirstDisk,
    setBehind,
    relaysTo,
    isRemoved: (node: NodeId) =>
      member.consensus.machine.membership.members.every(({ id }) => id !== node),
    expectsQuorum: () => roles.expectsQuorum,
  }
  const reportedDamage = new Set<PartitionId>()
  const damaged = (partition: PartitionId, reason: string) => {
    if (!reportedDamage.has(partition)) {
      report('warn', isAlone ? DAMAGED_ON_SINGLE_NODE : DAMAGED, { partition, reason })
    }
    reportedDamage.add(partition)
  }
  const repaired = (partition: PartitionId, count: number) => {
    reportedDamage.delete(partition)
    report('warn', REPAIRED, { partition, count })
  }
  return openReplicatedMap({
    engine,
    highWater,
    self: namesOf(peering).self,
    cacheBytes: cacheBudget.entryBytes,
    jobs,
    damaged,
    repaired,
    ...(isAlone ? {} : { cluster }),
  })
}

async function start(member: ClusterMember, listen: string | undefined): Promise<void> {
  try {
    await member.start()
  } catch (cause) {
    throw new AetherError(
      'listen-refused',
      `this node cannot listen for cluster connections on ${listen}: ${errorMessage(cause)}`,
      'Stop the program that uses this port, ' +
        'or set `listen` in [cluster] to an address of this machine.',
      cause,
    )
  }
}
