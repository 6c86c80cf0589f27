/** Copies what is readable of a single or diverged node's data directory into a new one. */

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
  repairHistory,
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

/** The copied data, for the owner of a strong space to check what its entries refer to. */
export type SalvagedData = {
  entries(space: string): AsyncIterable<StoredEntry>
  get(name: EntryName): Uint8Array | undefined
  remove(name: EntryName): Promise<void>
  hasBlob(digest: Digest): boolean
}

export type SalvageOptions = {
  readonly from: string
  /** Exists, and is empty. */
  readonly to: string
  readonly peering: Peering | undefined
  readonly onStep: (step: string) => void
  readonly check: (data: SalvagedData) => Promise<void>
}

export type Salvage = {
  readonly control: ControlSalvage
  readonly chunks: number
  /** Parts of the engine's files that cannot be read, with the entries on both sides of them. */
  readonly gaps: readonly {
    readonly file: string
    readonly sizeBytes: number | undefined
    readonly neighbours: readonly EntryName[]
  }[]
  readonly lostEntries: readonly EntryName[]
  /** Their last change is lost. */
  readonly outdatedEntries: readonly EntryName[]
  /** Acknowledged writes of which nothing is left, not even their keys. */
  readonly lostWrites: number
  /** Blobs with a missing chunk. */
  readonly brokenBlobs: readonly Digest[]
  /** Other files, such as those of applications, in which zeros stand for unreadable sectors. */
  readonly damagedFiles: readonly string[]
}

/** The cluster name of a diverged member's copy. The name keeps it apart from the members. */
export const SALVAGED_CLUSTER = 'salvaged'

/** What is salvaged in its own way, is made again when it is missing, or belongs to a process. */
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
  'node-process.json',
])

/** Only reads `from`. Rejects with an AetherError, or with the system's error. */
export async function salvageDirectory(options: SalvageOptions): Promise<Salvage> {
  const { from, to, peering, onStep, check } = options
  const place = { disk: localDisk, directory: to, openStore: openLevelStore }
  // First, since it finds out whether this node has others.
  const control = await using(await openStorage(place), (storage) =>
    salvageControl({ from, to, storage, peering }),
  )
  onStep('copying large files')
  const chunks = await copyChunks(`${from}/chunks`, `${to}/chunks`)
  const damagedFiles = await copyTree(from, to, NOT_COPIED)
  const salvage = await using(await openStorage(place), async (storage) => {
    const { engine } = storage
    onStep('copying records')
    const copy = await copyEngine({ from, to: engine, scratch: `${to}/sorting` })
    await upgradeRecords(engine)
    onStep('checking for missing data')
    const { lostKeys, outdatedKeys, lostWrites } = await repairHistories(engine, from)
    const brokenBlobs = await findBrokenBlobs(storage)
    await check(dataOf(engine, brokenBlobs))
    return {
      control,
      chunks,
      gaps: copy.gaps.map((gap) => ({ ...gap, neighbours: namesOf(gap.neighbours) })),
      lostEntries: namesOf([...copy.damagedKeys, ...lostKeys]),
      outdatedEntries: namesOf(outdatedKeys),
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

function using<T>(storage: Storage, work: (storage: Storage) => Promise<T>): Promise<T> {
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
    const repair = await repairHistory(engine, partition, marks?.get(partition))
    await commitSalvaged(engine, repair.operations)
    lostKeys.push(...repair.lostKeys)
    outdatedKeys.push(...repair.outdatedKeys)
    lostWrites += repair.lostWrites
  }
  return { lostKeys, outdatedKeys, lostWrites }
}

async function findBrokenBlobs({ engine, chunks }: Storage): Promise<ReadonlySet<Digest>> {
  const offloaded = async (chunk: Digest) => {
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
      if (!(await chunks.has(chunk)) && !(await offloaded(chunk)))
        broken.add(partitionKey as Digest)
    }
  }
  return broken
}

function dataOf(engine: Engine, brokenBlobs: ReadonlySet<Digest>): SalvagedData {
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

/** Leaves out the keys of write records, which hold no data. */
function namesOf(keys: readonly Uint8Array[]): EntryName[] {
  return keys.flatMap((key) => tryParseEntryKey(key) ?? [])
}
