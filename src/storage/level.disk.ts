/**
 * The real LevelDB, which is version 1.20. If a compaction begins while a snapshot is older than a
 * write in a table, a replaced value or a deleted key can return (google/leveldb#320).
 *
 * So the only snapshot is `#visible`. It is older than at most one write, which is in the table in
 * memory. LevelDB flushes that table only at the beginning of a write or of `compactRange`, and
 * both wait until `#visible` is current. A scan does not keep its snapshot open.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Level } from 'level'
import { compareBytes } from '../base/bytes.ts'
import { AetherError } from '../base/fault.ts'
import { discardedBuffer } from '../base/garbage-collector.process.ts'
import { Mutex } from '../base/mutex.ts'
import { errorMessage } from '../base/text.ts'
import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'
import { errorCode, type TimeSync, UNTIMED } from './file-system.ts'
import {
  forgetUnfinished,
  inspectDirectory,
  markChecked,
  newestLog,
} from './level-directory.disk.ts'
import type { LevelStore } from './level-store.ts'

/**
 * LevelDB's table in memory, twice at most: large enough that flushes are rare, small beside the
 * memory budget.
 */
const WRITE_BUFFER_BYTES = 8 * 1_024 * 1_024

/** Uncompressed blocks kept in memory by LevelDB. */
const BLOCK_CACHE_BYTES = 16 * 1_024 * 1_024

/**
 * Bytes that one step of a scan reads from LevelDB; the default of 16 KiB costs a thread hop per
 * few records.
 */
const SCAN_STEP_BYTES = 256 * 1_024

/**
 * The most entries that the first step of a scan asks for, and a later one. The binding takes
 * memory for all of them at once, and most scans find few: asking for 1,000 each time left hundreds
 * of megabytes in pieces too small to be given back. So each step only doubles.
 */
const FIRST_STEP_ENTRIES = 32
const STEP_ENTRIES_MAX = 256

/** A last step of more entries is dropped. A job may scan 50,000 times between two collections. */
const KEPT_ENTRIES_MAX = 4

/** What the two buffers of an entry take from `malloc` besides their bytes. */
const ENTRY_OVERHEAD_BYTES = 400

/** Writes wait while a compaction begins, which usually takes less than this. */
const FLUSH_POLL_MS = 1

/**
 * Opens LevelDB in `directory`, which it locks. Rejects with `data-directory-in-use` when another
 * process has it, with `data-damaged` when LevelDB cannot make sense of it, with `disk-failed`
 * otherwise.
 */
export async function openLevelStore(directory: string, time = UNTIMED): Promise<LevelStore> {
  let database: Database | undefined
  try {
    const { isChecked, isUnfinished, missingFile } = await inspectDirectory(directory)
    // Without `CURRENT`, LevelDB would create an empty database and delete all tables.
    if (missingFile !== undefined) throw damaged(`${directory}/${missingFile} is missing`)
    database = await openDatabase(directory).catch(async (error) => {
      // LevelDB 1.20 does not sync its first manifest, which a power loss can leave empty.
      if (!isUnfinished || errorCode(causeOf(error)) === 'LEVEL_LOCKED') throw error
      await forgetUnfinished(directory)
      return openDatabase(directory)
    })
    if (!isChecked) await repairMisplacedKeys(database)
    // A full disk must not prevent the start. The next start then checks again.
    await markChecked(directory).catch(ignore)
    return new ClassicLevelStore(database, time)
  } catch (error) {
    await database?.close()
    throw openFault(directory, error)
  }
}

/** The types of `level` leave out what only its binding for Node has. */
type Database = Level<Uint8Array, Uint8Array> & {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>
  getProperty(name: string): string
}

type Cursor = {
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>
  seek(key: Uint8Array): void
}

/** LevelDB's snapshot in the form its reads take it. */
type Snapshot = {
  readonly snapshot: ReturnType<Database['snapshot']>
  readonly keyEncoding: 'view'
  readonly valueEncoding: 'view'
}

async function openDatabase(directory: string): Promise<Database> {
  const database = new Level<Uint8Array, Uint8Array>(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    writeBufferSize: WRITE_BUFFER_BYTES,
    cacheSize: BLOCK_CACHE_BYTES,
  })
  await database.open()
  return database as Database
}

/** Call it before any other read or write. */
async function repairMisplacedKeys(database: Database): Promise<void> {
  // LevelDB may be compacting already. An iterator keeps the tables that it began with.
  const sstables = database.getProperty('leveldb.sstables')
  const iterator = database.iterator()
  const operations: EngineOperation[] = []
  try {
    if (database.getProperty('leveldb.sstables') !== sstables) {
      await iterator.close()
      return await repairMisplacedKeys(database)
    }
    const { findMisplacedKeys, parseLevels } = await import('./level-repair.disk.ts')
    for (const key of await findMisplacedKeys(parseLevels(database.location, sstables))) {
      iterator.seek(key)
      const [found, value] = (await iterator.next()) ?? []
      const exists = found !== undefined && value !== undefined && compareBytes(found, key) === 0
      operations.push(exists ? { kind: 'put', key, value } : { kind: 'delete', key })
    }
  } finally {
    await iterator.close()
  }
  await database.batch(operations.map(batchOperation), { sync: true })
}

class ClassicLevelStore implements LevelStore {
  readonly #database: Database
  readonly #time: TimeSync
  /** Orders the writes and the beginnings of compactions. */
  readonly #mutex = new Mutex()
  /** The state after the last finished write. LevelDB shows a write before its caller knows. */
  #visible: Snapshot
  /** LevelDB would append to a log with a partial record, and lose those writes at its next start. */
  #writeFailure: unknown

  constructor(database: Database, time: TimeSync) {
    this.#database = database
    this.#time = time
    this.#visible = takeSnapshot(database)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    try {
      return this.#database.getSync<Uint8Array, Uint8Array>(key, this.#visible)
    } catch (error) {
      throw readFault(error)
    }
  }

  async scan(range: EngineRange): Promise<EngineEntry[]> {
    const options = {
      ...range,
      // The limit is kept by `readEntries`, which takes one more step.
      limit: Number.POSITIVE_INFINITY,
      snapshot: this.#visible.snapshot,
      highWaterMarkBytes: SCAN_STEP_BYTES,
    }
    const iterator = this.#database.iterator(options)
    try {
      return await readEntries(iterator, range.limit)
    } catch (error) {
      throw readFault(error)
    } finally {
      await iterator.close()
    }
  }

  write(
    operations: readonly EngineOperation[],
    { sync }: { readonly sync: boolean },
  ): Promise<void> {
    return this.#mutex.run(() => this.#write(operations, sync))
  }

  async compact(start: Uint8Array, end: Uint8Array): Promise<void> {
    await this.#compactRange(start, end)
    // That has flushed the deletes into a file of the last level, which is only rewritten when a
    // newer file overlaps it.
    const bounds = [start, end].map((key) => ({ kind: 'delete', key }) as const)
    await this.write(bounds, { sync: true })
    await this.#compactRange(start, end)
  }

  close(): Promise<void> {
    return this.#database.close()
  }

  async #write(operations: readonly EngineOperation[], sync: boolean): Promise<void> {
    if (this.#writeFailure !== undefined) throw this.#writeFailure
    try {
      const writing = this.#database.batch(operations.map(batchOperation), { sync })
      await (sync ? this.#time(writing) : writing)
    } catch (error) {
      // After a compaction has met a damaged table, LevelDB refuses every write.
      this.#writeFailure = errorCode(error) === 'LEVEL_CORRUPTION' ? readFault(error) : error
      throw this.#writeFailure
    }
    const previous = this.#visible
    this.#visible = takeSnapshot(this.#database)
    // It is released before this call returns, and LevelDB's release cannot fail.
    void previous.snapshot.close()
  }

  /** Holds back writes until LevelDB has begun a new table in memory, but not for the compaction. */
  async #compactRange(start: Uint8Array, end: Uint8Array): Promise<void> {
    const { location } = this.#database
    const { compacting } = await this.#mutex.run(async () => {
      const log = await newestLog(location)
      const compacting = this.#database.compactRange(start, end)
      const ended = compacting.catch(ignore).then(() => true)
      while ((await newestLog(location).catch(() => log)) === log) {
        if (await Promise.race([ended, sleep(FLUSH_POLL_MS, false)])) break
      }
      return { compacting }
    })
    await compacting
  }
}

/**
 * Takes a snapshot that can be closed while scans continue. LevelDB's iterator needs it only when
 * it is created, and then holds its tables itself. With `ref`, `level` would keep the snapshot open
 * during each step, and reject the steps after `close`.
 */
function takeSnapshot(database: Database): Snapshot {
  const snapshot = Object.assign(database.snapshot(), { ref: ignore, unref: ignore })
  return { snapshot, keyEncoding: 'view', valueEncoding: 'view' }
}

function ignore(): void {}

async function readEntries(cursor: Cursor, limit: number): Promise<EngineEntry[]> {
  const entries: EngineEntry[] = []
  let lastCount = 0
  let sizeBytes = 0
  let size = FIRST_STEP_ENTRIES
  while (entries.length < limit) {
    const found = await cursor.nextv(Math.min(size, limit - entries.length))
    if (found.length === 0) break
    for (const [key, value] of found) {
      entries.push({ key, value })
      sizeBytes += key.length + value.length + ENTRY_OVERHEAD_BYTES
    }
    lastCount = found.length
    size = Math.min(2 * size, STEP_ENTRIES_MAX)
  }
  const [first] = entries
  if (first && lastCount > KEPT_ENTRIES_MAX) await dropLastStep(cursor, first.key)
  discardedBuffer(sizeBytes)
  return entries
}

/**
 * The binding keeps a copy of an iterator's last step even after `close`, until V8 next collects
 * the whole heap. Only a further step frees it.
 */
async function dropLastStep(cursor: Cursor, key: Uint8Array): Promise<void> {
  cursor.seek(key)
  await cursor.nextv(1)
}

function batchOperation(operation: EngineOperation) {
  return operation.kind === 'put'
    ? { type: 'put' as const, key: operation.key, value: operation.value }
    : { type: 'del' as const, key: operation.key }
}

function openFault(directory: string, error: unknown): AetherError {
  if (error instanceof AetherError) return error
  const cause = causeOf(error)
  if (errorCode(cause) === 'LEVEL_LOCKED') {
    return new AetherError(
      'data-directory-in-use',
      `another process is using ${directory}`,
      'stop the other process, or use a different data directory',
      cause,
    )
  }
  return readFault(cause)
}

function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? error.cause : error
}

function damaged(detail: string, cause?: unknown): AetherError {
  const next = 'check the disk; restore this node from the other nodes or from a backup'
  return new AetherError('data-damaged', `LevelDB cannot read its files: ${detail}`, next, cause)
}

function readFault(cause: unknown): AetherError {
  if (errorCode(cause) === 'LEVEL_CORRUPTION') return damaged(errorMessage(cause), cause)
  const message = `LevelDB cannot read its files: ${errorMessage(cause)}`
  const next =
    'check that the disk has free space and the files belong to this user and are readable'
  return new AetherError('disk-failed', message, next, cause)
}
