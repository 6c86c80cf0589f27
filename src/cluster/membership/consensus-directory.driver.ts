/**
 * Opens `<data>/consensus`, which holds the consensus log, its base snapshot and the node's
 * identity. The identity is written after the log and a founder's first snapshot, so its presence
 * proves that they were written.
 */

import { AetherError } from '../../base/fault.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Disk } from '../../storage/index.ts'
import { SnapshotFile } from '../../storage/snapshot.disk.ts'
import type { Storage } from '../../storage/storage.disk.ts'
import { Consensus, type ConsensusMeter } from '../control/consensus.driver.ts'
import {
  ControlMachine,
  type Member,
  readEngineState,
  removeEngineState,
  rolledBack,
} from '../control/index.ts'
import type { Keyring } from '../control/keyring.driver.ts'
import { decodeTable, TABLE_KEY } from '../partition/index.ts'
import { genesis, type RabiaLimits } from '../rabia/index.ts'
import { diskName } from './disk-clock.ts'
import { DiskClocksFile } from './disk-clocks.disk.ts'
import { notEnrolled, readEnrollment } from './enrollment.disk.ts'
import { IdentityFile } from './identity.disk.ts'
import { checkLevel } from './level-guard.ts'
import { type SeedPeers, seedPeersHash } from './seed-peers.ts'
import { ownEpoch } from './view.ts'

export type ConsensusDirectory = {
  readonly identity: IdentityFile
  readonly consensus: Consensus
  readonly clocks: DiskClocksFile
  /** The nodes to contact while this node is not a member. */
  readonly contacts: SeedPeers
}

export type ConsensusDirectoryOptions = {
  readonly disk: Disk
  /** The data directory, which must exist. */
  readonly directory: string
  readonly storage: Storage
  readonly cluster: string
  readonly self: NodeId
  readonly founding: Founding
  readonly meter: ConsensusMeter
  /** Absent in recovery and salvage. */
  readonly keyring?: Keyring | undefined
  /** Allows opening a rolled-back disk. Set by recovery and salvage, which replace its identity. */
  readonly acceptsRollback?: boolean
}

/** How a new data directory is initialized: as a founder of a cluster, or by requesting to join. */
export type Founding =
  | { readonly kind: 'form'; readonly founders: SeedPeers }
  | { readonly kind: 'join'; readonly contacts: SeedPeers }
  | AutoJoin
  | Enrolled

/**
 * Initialization as the enrollment file of `aether cluster init` or `join` says. `contacts` are
 * only used to reach members, and do not decide whether the node founds or joins.
 */
type Enrolled = {
  readonly kind: 'enrolled'
  readonly contacts: SeedPeers
  readonly address: string
}

/**
 * Initialization with `auto_join`, where the founder and all other nodes have the same settings.
 */
type AutoJoin = {
  readonly kind: 'auto'
  readonly contacts: SeedPeers
  readonly address: string
  /** Reports whether this node should found a one-node cluster. Called only for a new directory. */
  readonly shouldFound: () => Promise<boolean>
}

type DecidedOptions = ConsensusDirectoryOptions & {
  readonly founding: Exclude<Founding, AutoJoin | Enrolled>
}

/**
 * Opens or creates the consensus directory. Control state that a release without a consensus log
 * left in the engine becomes the initial state of a one-node cluster; an interrupted migration
 * starts over. Rejects with an AetherError if the directory belongs to another node or cluster, or
 * is unusable.
 */
export async function openConsensusDirectory(
  options: ConsensusDirectoryOptions,
): Promise<ConsensusDirectory> {
  const { disk, storage, self, cluster } = options
  const directory = `${options.directory}/consensus`
  if (await isRefounding(options)) throw interruptedRecoveryError()
  await makeDirectories(disk, options.directory, directory)
  const admit = (sizeBytes: number) => storage.space.admit(sizeBytes, 'records')
  const fileOptions = { disk, failStop: storage.failStop, admit }
  const identity = await IdentityFile.open({ ...fileOptions, path: `${directory}/identity` })
  checkIdentity(options, identity)
  if (identity.isRolledBack && !options.acceptsRollback) throw rolledBack(self)
  const founding = await decideFounding(options, identity)
  const decided = { ...options, founding }
  const { file, content } = await SnapshotFile.open({
    ...fileOptions,
    path: `${directory}/snapshot`,
  })
  const snapshot = content ?? (await writeGenesis(decided, identity, file))
  if (snapshot !== undefined) await removeEngineState(storage.engine)
  const storedIdentity = identity.identity
  const isFounder = storedIdentity ? storedIdentity.roster !== undefined : founding.kind === 'form'
  const { limits, segmentBytes } = logSizes((await disk.freeSpace(directory)).totalBytes)
  const consensus = await Consensus.open({
    disk,
    directory: `${directory}/log`,
    file,
    snapshot,
    self,
    cluster,
    incarnation: identity.identity?.incarnation,
    isSelf: (members, incarnation) => ownEpoch(members, { self, incarnation, isFounder }) > 0,
    contacts: founding.kind === 'join' ? [...founding.contacts.keys()] : [],
    limits,
    segmentBytes,
    admit,
    meter: decided.meter,
    keyring: decided.keyring,
    markRolledBack: () => identity.markRolledBack(),
  })
  try {
    checkLevel(consensus.machine.level)
    await ensureIdentity(decided, identity, consensus)
    checkFounding(decided, identity, consensus)
    const path = `${directory}/disk-clocks`
    const clocks = await DiskClocksFile.open(
      { ...fileOptions, path },
      diskName(consensus.incarnation),
    )
    const contacts = contactsOf(founding) ?? contactsOf(options.founding) ?? new Map()
    return { identity, consensus, clocks, contacts }
  } catch (cause) {
    await consensus.close()
    throw cause
  }
}

function contactsOf(founding: Founding): SeedPeers | undefined {
  return founding.kind === 'form' ? undefined : founding.contacts
}

/** Control key for the time at which the cluster was recovered from one node; absent otherwise. */
export const RECOVERED_KEY = 'cluster/recovered'

/**
 * Reports whether a recovery was interrupted after it moved `consensus` aside, and before it
 * renamed `consensus.new` to take its place.
 */
export async function isRefounding({
  disk,
  directory,
}: Pick<ConsensusDirectoryOptions, 'disk' | 'directory'>): Promise<boolean> {
  const isPrepared = await disk.exists(`${directory}/consensus.new`)
  return isPrepared && !(await disk.exists(`${directory}/consensus`))
}

async function decideFounding(
  { self, founding, disk, directory }: ConsensusDirectoryOptions,
  { identity }: IdentityFile,
): Promise<DecidedOptions['founding']> {
  if (founding.kind === 'form' || founding.kind === 'join') return founding
  const soleFounder = { kind: 'form', founders: new Map([[self, founding.address]]) } as const
  // Only a founder's identity has a roster.
  if (identity?.roster !== undefined) return soleFounder
  if (founding.kind === 'auto') {
    const isFounder = identity === undefined && (await founding.shouldFound())
    return isFounder ? soleFounder : { kind: 'join', contacts: founding.contacts }
  }
  const enrollment = await readEnrollment(disk, directory)
  if (identity === undefined) {
    if (enrollment === undefined) throw notEnrolled(directory)
    if (enrollment.kind === 'found') return soleFounder
  }
  const invitedBy = enrollment?.kind === 'join' ? enrollment.contacts : []
  return { kind: 'join', contacts: new Map([...invitedBy, ...founding.contacts]) }
}

/** Durably saves a founder's initial state and returns it. Returns undefined for a joining node. */
async function writeGenesis(
  { founding, storage }: DecidedOptions,
  { identity }: IdentityFile,
  file: SnapshotFile,
): Promise<Uint8Array | undefined> {
  if (identity?.roster !== undefined) throw missingPartError('the snapshot of the control state')
  const state = await readEngineState(storage.engine)
  if (founding.kind === 'join') {
    if (state !== undefined) throw standaloneDirectoryError()
    return undefined
  }
  if (identity !== undefined) throw joinDirectoryError()
  if (state !== undefined && founding.founders.size > 1) throw standaloneDirectoryError()
  const machine = new ControlMachine(membersOf(founding.founders))
  if (state !== undefined) machine.state.restore(state)
  const { bytes } = genesis(machine)
  const saved = await file.save(bytes)
  if (saved.ok) return bytes
  throw new AetherError(
    'no-space',
    'the data disk is full',
    'free up disk space and start the node again; no data was lost',
  )
}

function membersOf(founders: SeedPeers): Member[] {
  return [...founders].map(([id, address]) => {
    return { id, incarnation: undefined, address, role: 'voter' }
  })
}

function checkIdentity(
  { self, cluster }: ConsensusDirectoryOptions,
  { identity }: IdentityFile,
): void {
  if (identity === undefined || (identity.node === self && identity.cluster === cluster)) return
  throw new AetherError(
    'data-directory-foreign',
    `the data directory belongs to the node ${identity.node} in the cluster ${identity.cluster}, not to ${self} in ${cluster}`,
    `In [cluster] set id = "${identity.node}" and name = "${identity.cluster}", or specify another data directory with --data.`,
  )
}

/** Creates the identity of a new directory from its contents, unless it already has an identity. */
async function ensureIdentity(
  { cluster, self, founding }: DecidedOptions,
  file: IdentityFile,
  consensus: Consensus,
): Promise<void> {
  if (file.identity !== undefined) return
  if (consensus.status().slot > 1) throw missingPartError('the identity of the node')
  const { machine, incarnation } = consensus
  const roster = founding.kind === 'form' ? hashMembers(machine.membership.members) : undefined
  await file.make({ cluster, node: self, incarnation, roster })
}

function hashMembers(members: readonly Member[]): string {
  return seedPeersHash(new Map(members.map(({ id, address }) => [id, address])))
}

/**
 * Throws if the settings contradict the stored membership. A founder that is alone or not bound yet
 * must still be configured for the cluster that it founded. Otherwise the nodes could split into
 * two clusters that both keep running.
 */
function checkFounding(
  { self, founding }: DecidedOptions,
  file: IdentityFile,
  consensus: Consensus,
): void {
  const { machine } = consensus
  const { members } = machine.membership
  // A node without a `[cluster]` section is its own founder, and has no address.
  const isStandalone = founding.kind === 'form' && founding.founders.get(self) === ''
  if (isStandalone && members.length === 1 && hadOthers(consensus, self)) throw formerMemberError()
  const foundedHash = file.identity?.roster
  const ownMember = machine.membership.find(self)
  if (foundedHash === undefined || ownMember === undefined) return
  const configuredHash = founding.kind === 'form' ? seedPeersHash(founding.founders) : undefined
  const expectsPeers = founding.kind === 'join' || founding.founders.size > 1
  const isAlone = members.length === 1 && !hadOthers(consensus, self)
  if (isAlone && expectsPeers && configuredHash !== foundedHash) throw standaloneDirectoryError()
  // A single node cannot split the cluster, so its address may change even if it stopped before it
  // was bound.
  if (isAlone && !expectsPeers) return
  if (ownMember.incarnation !== undefined || configuredHash === hashMembers(members)) return
  const peers = members.map(({ id, address }) => `${id} = "${address}"`)
  throw new AetherError(
    'data-directory-foreign',
    `this node started forming a cluster with different peers than its configuration now lists. The original nodes were: ${peers.join(', ')}`,
    'List the original nodes in [cluster.peers], and do not set join = true. If those nodes never finished forming the cluster, you can start over instead: on each node, remove the directory `consensus` from the data directory.',
  )
}

/**
 * Returns the error for a former cluster member without `[cluster]`. Such a node would ignore the
 * partition table, although its replicas have promised later epochs.
 */
function formerMemberError(): AetherError {
  return new AetherError(
    'data-directory-foreign',
    'this node is the only remaining member of a cluster, but its configuration has no [cluster] section',
    'Restore the previous [cluster] section. You can leave the former members out of [cluster.peers].',
  )
}

/**
 * Reports whether another node may ever have held data. That is the case after a recovery, or if a
 * row of the partition table lists another node or has an epoch above 1.
 */
function hadOthers({ machine }: Consensus, self: NodeId): boolean {
  if (machine.state.get(RECOVERED_KEY) !== undefined) return true
  const table = decodeTable(machine.state.get(TABLE_KEY)?.value ?? '')
  if (!table.ok) return false
  const isOnlySelf = (replicas: readonly NodeId[]) => replicas.length === 1 && replicas[0] === self
  return table.value.rows.some(({ replicas, epoch }) => epoch > 1 || !isOnlySelf(replicas))
}

async function makeDirectories(disk: Disk, data: string, consensus: string): Promise<void> {
  await disk.makeDirectory(consensus)
  await disk.syncDirectory(data)
  await disk.makeDirectory(`${consensus}/log`)
  await disk.syncDirectory(consensus)
}

/**
 * Returns the log limits for a disk size. Each limit is a fraction of the disk, within fixed
 * bounds, so a small disk gets a short log and has room for artifacts.
 */
function logSizes(totalBytes: number): {
  readonly limits: Partial<RabiaLimits>
  readonly segmentBytes: number
} {
  const diskShare = ({ divisor, min, max }: Record<'divisor' | 'min' | 'max', number>) =>
    Math.max(min, Math.min(max, Math.floor(totalBytes / divisor)))
  return {
    limits: {
      decisions: diskShare({ divisor: 256 * KiB, min: 256, max: 4_096 }),
      decisionUnits: diskShare({ divisor: 64, min: MiB, max: 64 * MiB }),
    },
    segmentBytes: diskShare({ divisor: 128, min: 256 * KiB, max: 16 * MiB }),
  }
}

const KiB = 1_024
const MiB = 1_024 * KiB

function missingPartError(part: string): AetherError {
  return new AetherError(
    'data-damaged',
    `${part} is missing from the data directory`,
    'restore the data directory from a backup or, in a multi-node cluster, move the directory aside and add the node again',
  )
}

function interruptedRecoveryError(): AetherError {
  return new AetherError(
    'data-directory-foreign',
    'the recovery of this node was interrupted',
    'Run aether cluster recover again, with the same settings.',
  )
}

function joinDirectoryError(): AetherError {
  return new AetherError(
    'data-directory-foreign',
    'the data directory was created for joining a cluster, but join = false is now set in [cluster]',
    'Set join = true, or specify an empty data directory with --data.',
  )
}

function standaloneDirectoryError(): AetherError {
  return new AetherError(
    'data-directory-foreign',
    'the data directory belongs to a standalone node, and cannot be used to join a cluster of other nodes',
    'To keep its data, make this node the first member of a new cluster: set id = "node-1" and join = false in [cluster]. List only the node itself in [cluster.peers]. Then start it and add the other nodes. To join another cluster instead, specify an empty data directory with --data.',
  )
}
