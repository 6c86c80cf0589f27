/**
 * Copies the readable data of a damaged engine into an empty engine, without opening the damaged
 * engine.
 */
import { rm } from 'node:fs/promises'
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { keyAfter, text } from '../../base/bytes.ts'
import { AetherError, isDamage } from '../../base/fault.ts'
import { localDisk } from '../disk.ts'
import { ALL_KEYS, type Engine, type EngineOperation } from '../engine.ts'
import { openLevelStore } from '../level.disk.ts'
import type { LevelStore } from '../level-store.ts'
import { openSealed } from '../sealed-value.ts'
import { openValueFiles, type ValueFiles } from '../value-files.ts'
import { namesIn, readDespiteErrors } from './file-copy.disk.ts'
import type { LevelWrite } from './level-format.ts'
import { type LiveFiles, readLog, readManifest } from './level-log.ts'
import { readTable } from './level-table.ts'

export type EngineCopyOptions = {
  /** The damaged data directory. */
  readonly from: string
  readonly to: Engine
  /** Path of a temporary database for sorting. It must not exist, and is removed afterwards. */
  readonly scratch: string
}

/** An unreadable part of a LevelDB file. */
export type EngineGap = {
  readonly file: string
  /** Size of the gap, or undefined if the whole file is missing. */
  readonly sizeBytes: number | undefined
  /** For a gap in a table, the readable keys directly before and after it. */
  readonly neighbours: Uint8Array[]
}

export type EngineCopy = {
  readonly gaps: readonly EngineGap[]
  /** Keys that were skipped because their value is damaged. */
  readonly damagedKeys: readonly Uint8Array[]
}

/** Entries copied per batch. With values of the maximum size, that is 64 MiB. */
const BATCH_ENTRIES = 256

/**
 * Copies all readable entries. A key whose latest write is in a gap gets its previous value, if
 * that still exists.
 */
export async function copyEngine({ from, to, scratch }: EngineCopyOptions): Promise<EngineCopy> {
  const latest = await openLevelStore(scratch)
  try {
    const gaps = await collectWrites(`${from}/engine`, latest)
    const values = await openValueFiles({ disk: localDisk, directory: `${from}/values` })
    const damagedKeys = await copyValues(latest, values, to).finally(() => values.close())
    return { gaps, damagedKeys }
  } finally {
    await latest.close()
    await rm(scratch, { recursive: true })
  }
}

/** Puts the latest write of each key into `latest`, and returns the gaps in all files. */
async function collectWrites(directory: string, latest: LevelStore): Promise<EngineGap[]> {
  const names = (await namesIn(directory)).sort()
  const live = await readLiveFiles(directory, names)
  const gaps: EngineGap[] = []
  for (const number of live?.tables ?? []) {
    const file = `${String(number).padStart(6, '0')}.ldb`
    if (!names.includes(file)) gaps.push({ file, sizeBytes: undefined, neighbours: [] })
  }
  for (const file of names.filter((name) => isLive(name, live))) {
    for (const gap of await collectFileWrites(directory, file, latest)) gaps.push(gap)
  }
  return gaps
}

/** Merges the writes of one table or log into `latest`, and returns the file's gaps. */
async function collectFileWrites(
  directory: string,
  file: string,
  latest: LevelStore,
): Promise<EngineGap[]> {
  const isTable = file.endsWith('.ldb')
  const bytes = await readDespiteErrors(`${directory}/${file}`)
  const gaps: EngineGap[] = []
  let lastKey: Uint8Array | undefined
  let currentGap: EngineGap | undefined
  for (const part of isTable ? readTable(bytes) : readLog(bytes)) {
    if ('gapBytes' in part) {
      // Adjacent gaps are merged into one.
      if (currentGap !== undefined) gaps.pop()
      const sizeBytes = (currentGap?.sizeBytes ?? 0) + part.gapBytes
      const neighbours = isTable && lastKey !== undefined ? [lastKey] : []
      currentGap = { file, sizeBytes, neighbours }
      gaps.push(currentGap)
      continue
    }
    if (isTable && part[0] !== undefined) currentGap?.neighbours.push(part[0].key)
    currentGap = undefined
    lastKey = part.at(-1)?.key
    await keepLatest(latest, part)
  }
  return gaps
}

/** Returns the files that the manifest lists, or undefined if the manifest cannot be read. */
async function readLiveFiles(directory: string, names: string[]): Promise<LiveFiles | undefined> {
  if (!names.includes('CURRENT')) return undefined
  const name = text(await readDespiteErrors(`${directory}/CURRENT`)).trim()
  if (!names.includes(name)) return undefined
  return readManifest(await readDespiteErrors(`${directory}/${name}`))
}

/**
 * Reports whether a file may hold current data. A crash leaves tables that are half written, or
 * whose entries have since been deleted. Without a manifest, every table and log counts.
 */
function isLive(name: string, live: LiveFiles | undefined): boolean {
  const [, number, kind] = /^(\d+)\.(ldb|log)$/.exec(name) ?? []
  if (kind === undefined) return false
  if (live === undefined) return true
  return kind === 'ldb' ? live.tables.has(Number(number)) : Number(number) >= live.firstLog
}

/** Stores each write as its sequence number, followed by the sealed value unless it is a delete. */
async function keepLatest(latest: LevelStore, writes: readonly LevelWrite[]): Promise<void> {
  const oldestFirst = writes.toSorted((a, b) => a.sequence - b.sequence)
  const operations = oldestFirst.flatMap(({ key, sequence, value }): EngineOperation[] => {
    const existing = latest.get(key)
    const isOutdated = existing !== undefined && new BinaryReader(existing).uint48() >= sequence
    if (isOutdated) return []
    const stored = encodeBinary((writer) => writer.uint48(sequence).bytes(value ?? DELETED))
    return [{ kind: 'put', key, value: stored }]
  })
  await latest.write(operations, { sync: false })
}

const DELETED = new Uint8Array()
const SEQUENCE_BYTES = 6

/** Commits the intact values in `latest` to `to`. Returns the keys whose values are damaged. */
async function copyValues(latest: LevelStore, values: ValueFiles, to: Engine) {
  const damagedKeys: Uint8Array[] = []
  let gte: Uint8Array = new Uint8Array()
  for (;;) {
    const entries = await latest.scan({ ...ALL_KEYS, gte, limit: BATCH_ENTRIES })
    const last = entries.at(-1)
    if (last === undefined) return damagedKeys
    const operations: EngineOperation[] = []
    for (const { key, value: stored } of entries) {
      const isDelete = stored.length === SEQUENCE_BYTES
      if (isDelete) continue
      const value = await loadIntactValue(key, stored.subarray(SEQUENCE_BYTES), values)
      if (value === undefined) damagedKeys.push(key)
      else operations.push({ kind: 'put', key, value })
    }
    await commitSalvaged(to, operations)
    gte = keyAfter(last.key)
  }
}

/** Returns the value of a sealed entry, or undefined if it is damaged. */
async function loadIntactValue(key: Uint8Array, sealed: Uint8Array, values: ValueFiles) {
  try {
    const valueOrPointer = openSealed(key, sealed)
    return valueOrPointer instanceof Uint8Array ? valueOrPointer : await values.load(valueOrPointer)
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

/** Commits salvaged entries. Rejects with `no-space` if the new directory's disk is full. */
export async function commitSalvaged(
  engine: Engine,
  operations: readonly EngineOperation[],
): Promise<void> {
  if (operations.length === 0) return
  const committed = await engine.commit(operations)
  if (committed.ok) return
  const advice = 'Choose a directory on a disk with enough space for all data.'
  throw new AetherError('no-space', 'the disk of the new directory is full', advice)
}
