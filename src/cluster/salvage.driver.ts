/**
 * Copies a node's readable data into a new data directory. The node must be a single node, or a
 * member whose history has diverged from the other members.
 */

import { isDamage } from '../base/fault.ts'
import type { Digest, PartitionId } from '../base/ids.ts'
import { localDisk } from '../storage/disk.ts'
import { readMarks } from '../storage/high-water.disk.ts'
import type { Engine } from '../storage/index.ts'
import { openLevelStore } from '../storage/level.disk.ts'
import { commitSalvaged, copyEngine } from '../storage/salvage/engine-copy.disk.ts'
import { copyChunks, copyTree } from '../storage/salvage/file-copy.disk.ts'
import { openStorage, type Storage } from '../storage/storage.disk.ts'
import {
  isOffloadedValue,
  MANIFEST_SPACE,
  pageKey,
  REFERENCE_SPACE,
  referencedChunks,
} from './blob/index.ts'
import { type ControlSalvage, salvageControl } from './control-salvage.driver.ts'
import {
  entriesIn,
  entryKeyOf,
  PARTITIONS_MAX,
  partitionOf,
  planHistoryRepair,
  type StoredEntry,
  storedValue,
  tryParseEntryKey,
  upgradeRecords,
} from './map/index.ts'
import type { Peering } from './peering.driver.ts'
import { recoverCluster } from './recovery.driver.ts'

export type EntryName = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
}

/**
 * Access to the copied data of the strongly consistent spaces, so that a service can check its
 * entries and remove broken entries.
 */
export type SalvagedData = {
  entries(space: string): AsyncIterable<StoredEntry>
  get(name: EntryName): Uint8Array | undefined
  remove(name: EntryName): Promise<void>
  hasBlob(digest: Digest): boolean
}

export type SalvageOptions = {
  readonly from: string
  /** Target directory, which must exist and be empty. */
  readonly to: string
  readonly peering: Peering | undefined
  readonly onStep: (step: string) => void
  readonly check: (data: SalvagedData) => Promise<void>
  /** Replaces `copyTree` if this process cannot read all files itself. */
  readonly copyFiles?: typeof copyTree | undefined
}

export type Salvage = {
  readonly control: ControlSalvage
  readonly chunks: number
  /** Unreadable ranges in the engine's files, with the entries on either side of each range. */
  readonly gaps: readonly {
    readonly file: string
    readonly sizeBytes: number | undefined
    readonly neighbours: readonly EntryName[]
  }[]
  readonly lostEntries: readonly EntryName[]
  /** Entries whose last change is lost. */
  readonly outdatedEntries: readonly EntryName[]
  /** Number of acknowledged writes that are lost completely, including their keys. */
  readonly lostWrites: number
  /** Blobs with a missing chunk. */
  readonly brokenBlobs: readonly Digest[]
  /** Other files, such as application data, in which unreadable sectors were replaced by zeros. */
  readonly damagedFiles: readonly string[]
}

/** The cluster name of a diverged member's copy. It prevents the copy from joining the members. */
export const SALVAGED_CLUSTER = 'salvaged'

/**
 * Entries of the data directory that the plain file copy skips, because they are salvaged
 * separately, are recreated when missing, or belong to a running process.
 */
const NOT_COPIED = new Set([
  'engine',
  'values',
  'chunks',
  'high-water',
  'consensus',
  'chunk-cache',
  'jars',
  'scrub.json',
  'lost+found',
  'runner',
  'instance-tmp',
  'node-process.json',
])

/**
 * Salvages `from` into `to` without modifying `from`. Rejects with an AetherError or a system
 * error.
 */
export async function salvageDirectory(options: SalvageOptions): Promise<Salvage> {
  const { from, to, peering, onStep, check, copyFiles = copyTree } = options
  const storageOptions = { disk: localDisk, directory: to, openStore: openLevelStore }
  // Salvage the control state first, because it shows whether the cluster has other members.
  const control = await withStorage(await openStorage(storageOptions), (storage) =>
    salvageControl({ from, to, storage, peering }),
  )
  onStep('copying large files')
  const chunks = await copyChunks(`${from}/chunks`, `${to}/chunks`)
  const damagedFiles = await copyFiles(from, to, NOT_COPIED)
  const salvage = await withStorage(await openStorage(storageOptions), async (storage) => {
    const { engine } = storage
    onStep('copying records')
    const copy = await copyEngine({ from, to: engine, scratch: `${to}/sorting` })
    await upgradeRecords(engine)
    onStep('checking for missing data')
    const { lostKeys, outdatedKeys, lostWrites } = await repairHistories(engine, from)
    const brokenBlobs = await findBrokenBlobs(storage)
    await check(salvagedData(engine, brokenBlobs))
    return {
      control,
      chunks,
      gaps: copy.gaps.map((gap) => ({ ...gap, neighbours: parseEntryNames(gap.neighbours) })),
      lostEntries: parseEntryNames([...copy.damagedKeys, ...lostKeys]),
      outdatedEntries: parseEntryNames(outdatedKeys),
      lostWrites,
      brokenBlobs: [...brokenBlobs],
      damagedFiles,
    }
  })
  if (control === 'diverged' && peering !== undefined) {
    const confirm = async () => true
    await recoverCluster({ directory: to, peering, newName: SALVAGED_CLUSTER, confirm })
  }
  return salvage
}

function withStorage<T>(storage: Storage, work: (storage: Storage) => Promise<T>): Promise<T> {
  return work(storage).finally(() => storage.close())
}

async function repairHistories(engine: Engine, from: string) {
  const marks = await readMarks(localDisk, `${from}/high-water`).catch((error) => {
    if (isDamage(error)) return undefined
    throw error
  })
  const lostKeys: Uint8Array[] = []
  const outdatedKeys: Uint8Array[] = []
  let lostWrites = 0
  for (let index = 0; index < PARTITIONS_MAX; index++) {
    const partition = index as PartitionId
    const repair = await planHistoryRepair(engine, partition, marks?.get(partition))
    await commitSalvaged(engine, repair.operations)
    lostKeys.push(...repair.lostKeys)
    outdatedKeys.push(...repair.outdatedKeys)
    lostWrites += repair.lostWrites
  }
  return { lostKeys, outdatedKeys, lostWrites }
}

async function findBrokenBlobs({ engine, chunks }: Storage): Promise<ReadonlySet<Digest>> {
  const isOffloaded = async (chunk: Digest) => {
    const references = entriesIn(
      engine,
      partitionOf(REFERENCE_SPACE, chunk),
      REFERENCE_SPACE,
      chunk,
    )
    for await (const { value } of references) if (isOffloadedValue(value)) return true
    return false
  }
  const broken = new Set<Digest>()
  for await (const { partitionKey, value } of allEntries(engine, MANIFEST_SPACE)) {
    for (const chunk of referencedChunks(value)) {
      const isAvailable = (await chunks.has(chunk)) || (await isOffloaded(chunk))
      if (!isAvailable) broken.add(partitionKey as Digest)
    }
  }
  return broken
}

function salvagedData(engine: Engine, brokenBlobs: ReadonlySet<Digest>): SalvagedData {
  const get = (name: EntryName) => storedValue(engine, entryKeyOf(name))
  return {
    entries: (space) => allEntries(engine, space),
    get,
    remove: (name) => commitSalvaged(engine, [{ kind: 'delete', key: entryKeyOf(name) }]),
    hasBlob: (digest) =>
      !brokenBlobs.has(digest) &&
      get({ space: MANIFEST_SPACE, partitionKey: digest, sortKey: pageKey(0) }) !== undefined,
  }
}

async function* allEntries(engine: Engine, space: string): AsyncGenerator<StoredEntry> {
  for (let partition = 0; partition < PARTITIONS_MAX; partition++) {
    yield* entriesIn(engine, partition as PartitionId, space)
  }
}

/** Returns the entry names for `keys`. Skips the keys of write records, which hold no data. */
function parseEntryNames(keys: readonly Uint8Array[]): EntryName[] {
  return keys.flatMap((key) => tryParseEntryKey(key) ?? [])
}
