/** Copies what is readable of a damaged engine into an empty one, without opening the damaged one. */
import { rm } from 'node:fs/promises'
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { concat, text } from '../../base/bytes.ts'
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
  /** A path that does not exist. It is used for sorting, and removed again. */
  readonly scratch: string
}

/** A part of one of LevelDB's files that cannot be read. */
export type EngineGap = {
  readonly file: string
  /** Undefined when the whole file is missing. */
  readonly sizeBytes: number | undefined
  /** In a table, the readable keys right before and after the lost ones. */
  readonly neighbours: Uint8Array[]
}

export type EngineCopy = {
  readonly gaps: readonly EngineGap[]
  /** Keys that were left out, since their value is damaged. */
  readonly damagedKeys: readonly Uint8Array[]
}

/** Entries copied at a time; of the largest values that is 64 MiB. */
const STEP_ENTRIES = 256

/** A key whose latest write is in a gap comes back with the write before, if that still exists. */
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

/** Puts the latest write of each key into `latest`. */
async function collectWrites(directory: string, latest: LevelStore): Promise<EngineGap[]> {
  const names = (await namesIn(directory)).sort()
  const live = await liveFiles(directory, names)
  const gaps: EngineGap[] = []
  for (const number of live?.tables ?? []) {
    const file = `${String(number).padStart(6, '0')}.ldb`
    if (!names.includes(file)) gaps.push({ file, sizeBytes: undefined, neighbours: [] })
  }
  for (const file of names.filter((name) => isLive(name, live))) {
    const isTable = file.endsWith('.ldb')
    const bytes = await readDespiteErrors(`${directory}/${file}`)
    let lastKey: Uint8Array | undefined
    let open: EngineGap | undefined
    for (const part of isTable ? readTable(bytes) : readLog(bytes)) {
      if ('gapBytes' in part) {
        const sizeBytes = (open?.sizeBytes ?? 0) + part.gapBytes
        if (open !== undefined) gaps.pop()
        open = { file, sizeBytes, neighbours: isTable && lastKey ? [lastKey] : [] }
        gaps.push(open)
        continue
      }
      if (isTable && part[0] !== undefined) open?.neighbours.push(part[0].key)
      open = undefined
      lastKey = part.at(-1)?.key
      await keepLatest(latest, part)
    }
  }
  return gaps
}

/** Undefined when the manifest cannot be read. */
async function liveFiles(directory: string, names: string[]): Promise<LiveFiles | undefined> {
  if (!names.includes('CURRENT')) return undefined
  const name = text(await readDespiteErrors(`${directory}/CURRENT`)).trim()
  if (!names.includes(name)) return undefined
  return readManifest(await readDespiteErrors(`${directory}/${name}`))
}

/** A crash leaves tables that are half written, or whose entries were deleted since. */
function isLive(name: string, live: LiveFiles | undefined): boolean {
  const [, number, kind] = /^(\d+)\.(ldb|log)$/.exec(name) ?? []
  if (kind === undefined || live === undefined) return kind !== undefined
  return kind === 'ldb' ? live.tables.has(Number(number)) : Number(number) >= live.firstLog
}

/** Stores each write as its sequence number, followed by the sealed value unless it is a delete. */
async function keepLatest(latest: LevelStore, writes: readonly LevelWrite[]): Promise<void> {
  const oldestFirst = writes.toSorted((a, b) => a.sequence - b.sequence)
  const operations = oldestFirst.flatMap(({ key, sequence, value }): EngineOperation[] => {
    const known = latest.get(key)
    if (known !== undefined && new BinaryReader(known).uint48() >= sequence) return []
    const stored = encodeBinary((writer) => writer.uint48(sequence).bytes(value ?? DELETED))
    return [{ kind: 'put', key, value: stored }]
  })
  await latest.write(operations, { sync: false })
}

const DELETED = new Uint8Array()
const SEQUENCE_BYTES = 6

async function copyValues(latest: LevelStore, values: ValueFiles, to: Engine) {
  const damagedKeys: Uint8Array[] = []
  for (let gte: Uint8Array = new Uint8Array(); ; ) {
    const entries = await latest.scan({ ...ALL_KEYS, gte, limit: STEP_ENTRIES })
    const last = entries.at(-1)
    if (last === undefined) return damagedKeys
    const operations: EngineOperation[] = []
    for (const { key, value: stored } of entries) {
      if (stored.length === SEQUENCE_BYTES) continue
      const value = await intactValue(key, stored.subarray(SEQUENCE_BYTES), values)
      if (value === undefined) damagedKeys.push(key)
      else operations.push({ kind: 'put', key, value })
    }
    await commitSalvaged(to, operations)
    gte = concat([last.key, Uint8Array.of(0)])
  }
}

/** Undefined when it is damaged. */
async function intactValue(key: Uint8Array, sealed: Uint8Array, values: ValueFiles) {
  try {
    const found = openSealed(key, sealed)
    return found instanceof Uint8Array ? found : await values.load(found)
  } catch (error) {
    if (isDamage(error)) return undefined
    throw error
  }
}

/** Rejects with `no-space` when the new directory's disk is full. */
export async function commitSalvaged(
  engine: Engine,
  operations: readonly EngineOperation[],
): Promise<void> {
  if (operations.length === 0 || (await engine.commit(operations)).ok) return
  const next = 'Choose a directory on a disk with enough space for all data.'
  throw new AetherError('no-space', 'the disk of the new directory is full', next)
}
