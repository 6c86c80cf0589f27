/**
 * Replaces a stopped node's consensus directory with that of a new one-node cluster:
 *
 * 1. `consensus.new` is written completely.
 * 2. `consensus` is renamed to `consensus.old`. The node can then never start as an old member.
 * 3. `consensus.new` is renamed to `consensus`, once the caller has updated the replicas.
 *
 * After a crash between the two renames the node does not start. Running the recovery again
 * finishes it.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { hex } from '../../base/bytes.ts'
import { AetherError } from '../../base/fault.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation } from '../../base/port.ts'
import { IDENTITY_BYTES } from '../../storage/index.ts'
import { SnapshotFile } from '../../storage/snapshot.disk.ts'
import { RecordLog } from '../control/record-log.disk.ts'
import { encodeTable, type PartitionTable, TABLE_KEY } from '../partition/index.ts'
import { genesis } from '../rabia/index.ts'
import {
  type ConsensusDirectory,
  type ConsensusDirectoryOptions,
  RECOVERED_KEY,
} from './consensus-directory.driver.ts'
import { IdentityFile } from './identity.disk.ts'
import { seedPeersHash } from './seed-peers.ts'

type DataDirectory = Pick<ConsensusDirectoryOptions, 'disk' | 'directory'>

/**
 * Epoch increment that puts the new membership far ahead of any that an old node may know. A node
 * trusts a peer with a later epoch, so old members stop when they connect to this node, and can
 * never make it stop.
 */
const EPOCH_GAP = 1_000_000

/**
 * Performs steps 1 and 2. The new directory gets the control state of `old`, which must be closed,
 * with `table` as its partition table and without `removedKeys`.
 */
export async function beginRefounding(
  options: ConsensusDirectoryOptions & { readonly address: string },
  old: ConsensusDirectory,
  table: PartitionTable,
  removedKeys: readonly string[],
): Promise<void> {
  const { disk, directory: dataDirectory, storage, cluster, self, address } = options
  const directory = `${dataDirectory}/consensus.new`
  for (const leftover of [directory, `${dataDirectory}/consensus.old`]) await removeTree(leftover)
  await disk.makeDirectory(directory)
  await disk.makeDirectory(`${directory}/log`)
  const identity = randomBytes(IDENTITY_BYTES)
  const log = await RecordLog.open(disk, { directory: `${directory}/log`, identity }, () => {})
  await log.close()

  const incarnation = hex(identity)
  const { machine } = old.consensus
  const members = [{ id: self, incarnation, address, role: 'voter' } as const]
  machine.membership.restore({ epoch: machine.membership.epoch + EPOCH_GAP, members })
  machine.forgetSlots()
  const operations: ControlOperation[] = [
    { kind: 'put', key: TABLE_KEY, value: encodeTable(table) },
    { kind: 'put', key: RECOVERED_KEY, value: new Date().toISOString() },
    ...removedKeys.map((key) => ({ kind: 'delete', key }) as const),
  ]
  const requestId = `recover ${randomUUID()}` as RequestId
  const written = machine.state.execute({ operations, preconditions: [], requestId })

  const admit = (sizeBytes: number) => storage.space.admit(sizeBytes, 'records')
  const fileOptions = { disk, failStop: storage.failStop, admit }
  const { file } = await SnapshotFile.open({ ...fileOptions, path: `${directory}/snapshot` })
  if (written.kind !== 'written') throw recoveryNoSpaceError()
  const saved = await file.save(genesis(machine).bytes)
  if (!saved.ok) throw recoveryNoSpaceError()
  // Keep the old hash of the seed peers. The old founders are then told that they were removed, and
  // stop, instead of being rejected as founders of another cluster.
  const roster = old.identity.identity?.roster ?? seedPeersHash(new Map([[self, address]]))
  const identityFile = await IdentityFile.open({ ...fileOptions, path: `${directory}/identity` })
  await identityFile.make({ cluster, node: self, incarnation, roster })
  await disk.syncDirectory(directory)
  await disk.syncDirectory(dataDirectory)
  await disk.rename(`${dataDirectory}/consensus`, `${dataDirectory}/consensus.old`)
  await disk.syncDirectory(dataDirectory)
}

/** Performs step 3, and deletes the old directory. */
export async function finishRefounding({ disk, directory }: DataDirectory): Promise<void> {
  await disk.rename(`${directory}/consensus.new`, `${directory}/consensus`)
  await disk.syncDirectory(directory)
  await removeTree(`${directory}/consensus.old`)
}

export function recoveryNoSpaceError(): AetherError {
  return new AetherError(
    'no-space',
    'not enough disk space for the state of the recovered cluster',
    "Free up space on the data directory's disk and run the command again.",
  )
}

function removeTree(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true })
}
