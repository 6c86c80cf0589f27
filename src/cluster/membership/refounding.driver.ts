/**
 * Replaces the consensus directory of a stopped node by that of a cluster with this node alone.
 *
 *     consensus.new   is written whole
 *     consensus       becomes consensus.old: from here on the node cannot start as an old member
 *     consensus.new   becomes consensus, once the caller has changed the replicas
 *
 * After a crash between the two renames the node refuses to start, and the recovery is finished by
 * running it again.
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
 * Puts the new members far ahead of any that an old node may know. A node believes a peer with a
 * later epoch, so old members stop when they meet this node, and can never make it stop.
 */
const EPOCH_GAP = 1_000_000

/** Writes the new directory from `old`, which is closed, and retires that one. */
export async function beginRefounding(
  options: ConsensusDirectoryOptions & { readonly address: string },
  old: ConsensusDirectory,
  table: PartitionTable,
  removedKeys: readonly string[],
): Promise<void> {
  const { disk, directory: data, storage, cluster, self, address } = options
  const directory = `${data}/consensus.new`
  for (const leftover of [directory, `${data}/consensus.old`]) await removeTree(leftover)
  await disk.makeDirectory(directory)
  await disk.makeDirectory(`${directory}/log`)
  const identity = randomBytes(IDENTITY_BYTES)
  await (await RecordLog.open(disk, { directory: `${directory}/log`, identity }, () => {})).close()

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
  const shared = { disk, failStop: storage.failStop, admit }
  const { file } = await SnapshotFile.open({ ...shared, path: `${directory}/snapshot` })
  if (written.kind !== 'written' || !(await file.save(genesis(machine).bytes)).ok) throw noRoom()
  // With the old hash, old founders learn that they were removed, which stops them.
  const roster = old.identity.identity?.roster ?? seedPeersHash(new Map([[self, address]]))
  const next = await IdentityFile.open({ ...shared, path: `${directory}/identity` })
  await next.make({ cluster, node: self, incarnation, roster })
  await disk.syncDirectory(directory)
  await disk.syncDirectory(data)
  await disk.rename(`${data}/consensus`, `${data}/consensus.old`)
  await disk.syncDirectory(data)
}

export async function finishRefounding({ disk, directory }: DataDirectory): Promise<void> {
  await disk.rename(`${directory}/consensus.new`, `${directory}/consensus`)
  await disk.syncDirectory(directory)
  await removeTree(`${directory}/consensus.old`)
}

export function noRoom(): AetherError {
  return new AetherError(
    'no-space',
    'not enough disk space for the state of the recovered cluster',
    "Free up space on the data directory's disk and run the command again.",
  )
}

function removeTree(path: string): Promise<void> {
  return rm(path, { recursive: true, force: true })
}
