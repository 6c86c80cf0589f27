/**
 * Adapter for the real LevelDB, version 1.20. If a compaction begins while a snapshot is older than
 * a write in a table, a replaced value or a deleted key can reappear (google/leveldb#320).
 *
 * So the only snapshot is `#visible`. It lags by at most one write, which is still in the memtable.
 * LevelDB flushes the memtable only at the start of a write or of `compactRange`, and both wait
 * until `#visible` is current. Neither a scan nor a prefetch keeps its snapshot open.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { Level } from 'level'
import { compareBytes } from '../base/bytes.ts'
import { AetherError } from '../base/fault.ts'
import { noteDiscardedBuffer } from '../base/garbage-collector.process.ts'
import { Mutex } from '../base/mutex.ts'
import { errorMessage } from '../base/text.ts'
import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'
import { errorCode, type TimeSync, UNTIMED } from './file-system.ts'
import {
  discardUnfinished,
  inspectDirectory,
  markChecked,
  newestLog,
} from './level-directory.disk.ts'
import type { LevelStore } from './level-store.ts'
import { DiskReads } from './reads.disk.ts'

/**
 * Memtable size. LevelDB keeps at most two memtables. Large enough that flushes are rare, and small
 * compared to the memory budget.
 */
const WRITE_BUFFER_BYTES = 8 * 1_024 * 1_024

/**
 * Uncompressed size of a table's blocks. LevelDB keeps an index entry for each block in memory.
 * Compared with the default of 4 KiB, the index is half as large and the audit log takes 19% less
 * space. With still larger blocks, a bad sector would destroy too many entries.
 */
const BLOCK_BYTES = 8 * 1_024

/** Size of LevelDB's cache of uncompressed blocks. */
const BLOCK_CACHE_BYTES = 16 * 1_024 * 1_024

/**
 * Bytes that one scan step reads from LevelDB. The default of 16 KiB costs a round trip to the
 * thread pool for every few records.
 */
const SCAN_STEP_BYTES = 256 * 1_024

/**
 * Entry limits for the first step of a scan and for later steps. The step size doubles until it
 * reaches the second limit. The binding allocates memory for all requested entries up front, and
 * most scans find few: requesting 1,000 each time wastes hundreds of megabytes on fragmentation.
 */
const FIRST_STEP_ENTRIES = 32
const STEP_ENTRIES_MAX = 256

/**
 * Number of entries that a closed iterator may retain. A larger last step is freed explicitly,
 * since a job may run 50,000 scans between two garbage collections.
 */
const RETAINED_ENTRIES_MAX = 4

/** `malloc` overhead of an entry's key and value buffers. */
const ENTRY_OVERHEAD_BYTES = 400

/**
 * Threads that share the keys of one prefetch, and the fewest keys that are worth a thread. A
 * commit's keys belong to many partitions, so each may need its own read.
 */
const PREFETCH_THREADS_MAX = 3
const PREFETCH_KEYS_MIN = 8

/**
 * Poll interval while writes wait for a compaction to start. The wait is usually shorter than one
 * interval.
 */
const FLUSH_POLL_MS = 1

/**
 * Opens and locks the LevelDB in `directory`. Rejects with `data-directory-in-use` if another
 * process holds the lock, with `data-damaged` if the files are corrupt, and with `disk-failed`
 * otherwise.
 */
export async function openLevelStore(
  directory: string,
  time = UNTIMED,
  reads = new DiskReads(),
): Promise<LevelStore> {
  let database: Database | undefined
  try {
    const { isChecked, isUnfinished, missingFile } = await inspectDirectory(directory)
    // Without `CURRENT`, LevelDB would create an empty database and delete all tables.
    if (missingFile !== undefined) throw damageError(`${directory}/${missingFile} is missing`)
    database = await openDatabase(directory).catch(async (error) => {
      // LevelDB 1.20 does not sync its first manifest, which a power loss can leave empty.
      const mayRecreate = isUnfinished && errorCode(causeOf(error)) !== 'LEVEL_LOCKED'
      if (!mayRecreate) throw error
      await discardUnfinished(directory)
      return openDatabase(directory)
    })
    if (!isChecked) await repairMisplacedKeys(database)
    // A full disk must not prevent the start. Without the mark, the next start checks again.
    await markChecked(directory).catch(ignore)
    return new ClassicLevelStore(database, time, reads)
  } catch (error) {
    await database?.close()
    throw toOpenError(directory, error)
  }
}

/** The `level` database type, plus the methods that only its Node binding has. */
type Database = Level<Uint8Array, Uint8Array> & {
  compactRange(start: Uint8Array, end: Uint8Array): Promise<void>
  getProperty(name: string): string
}

type Cursor = {
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>
  seek(key: Uint8Array): void
}

/** A LevelDB snapshot, wrapped in the options object that reads take. */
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
    blockSize: BLOCK_BYTES,
    cacheSize: BLOCK_CACHE_BYTES,
  })
  await database.open()
  return database as Database
}

/**
 * Rewrites the keys that `level-repair.disk.ts` finds misplaced. Call it before any other read or
 * write.
 */
async function repairMisplacedKeys(database: Database): Promise<void> {
  // LevelDB may already be compacting. An open iterator keeps its tables from being deleted. Start
  // again if the tables changed before the iterator was open.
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
      const entry = await iterator.next()
      const exists = entry !== undefined && compareBytes(entry[0], key) === 0
      operations.push(exists ? { kind: 'put', key, value: entry[1] } : { kind: 'delete', key })
    }
  } finally {
    await iterator.close()
  }
  await database.batch(operations.map(batchOperation), { sync: true })
}

class ClassicLevelStore implements LevelStore {
  readonly #database: Database
  readonly #time: TimeSync
  readonly #reads: DiskReads
  /** Serializes writes and the start of compactions. */
  readonly #mutex = new Mutex()
  /**
   * State after the last completed write. LevelDB itself exposes a write before its promise
   * resolves.
   */
  #visible: Snapshot
  /**
   * First write error, which fails all later writes. Otherwise LevelDB would append to a log with a
   * partial record, and lose those writes at its next start.
   */
  #writeFailure: unknown

  constructor(database: Database, time: TimeSync, reads: DiskReads) {
    this.#database = database
    this.#time = time
    this.#reads = reads
    this.#visible = takeSnapshot(database)
  }

  get(key: Uint8Array): Uint8Array | undefined {
    try {
      return this.#reads.blocking(() =>
        this.#database.getSync<Uint8Array, Uint8Array>(key, this.#visible),
      )
    } catch (error) {
      throw toReadError(error)
    }
  }

  prefetch(keys: readonly Uint8Array[], { isForWrite } = { isForWrite: false }) {
    if (this.#reads.mayBlock) return undefined
    const sliceLength = Math.max(PREFETCH_KEYS_MIN, Math.ceil(keys.length / PREFETCH_THREADS_MAX))
    const slices: Promise<unknown>[] = []
    for (let start = 0; start < keys.length; start += sliceLength) {
      const slice = keys.slice(start, start + sliceLength)
      // `hasMany` seeks with an iterator. `getMany` would hold a snapshot until the disk responds.
      const seek = () => this.#database.hasMany<Uint8Array>(slice, this.#visible)
      slices.push(isForWrite ? this.#reads.urgent(seek) : this.#reads.pooled(seek))
    }
    return Promise.allSettled(slices).then(ignore)
  }

  async scan(range: EngineRange): Promise<EngineEntry[]> {
    const options = {
      ...range,
      // `readEntries` enforces the limit instead, because `dropLastStep` reads one entry more.
      limit: Number.POSITIVE_INFINITY,
      snapshot: this.#visible.snapshot,
      highWaterMarkBytes: SCAN_STEP_BYTES,
    }
    const iterator = this.#database.iterator(options)
    const cursor: Cursor = {
      nextv: (size) => this.#reads.pooled(() => iterator.nextv(size), SCAN_STEP_BYTES),
      seek: (key) => iterator.seek(key),
    }
    try {
      return await readEntries(cursor, range.limit)
    } catch (error) {
      throw toReadError(error)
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
    // The first compaction has flushed the deletes into a file of the last level. That file is only
    // rewritten when a newer file overlaps it, so write both bounds and compact again.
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
      // Once a compaction has hit a damaged table, LevelDB rejects every write.
      this.#writeFailure = errorCode(error) === 'LEVEL_CORRUPTION' ? toReadError(error) : error
      throw this.#writeFailure
    }
    const previous = this.#visible
    this.#visible = takeSnapshot(this.#database)
    // No need to wait: the snapshot is released synchronously, and the release cannot fail.
    void previous.snapshot.close()
  }

  /** Compacts a range. Writes are blocked only until LevelDB has started a new memtable. */
  async #compactRange(start: Uint8Array, end: Uint8Array): Promise<void> {
    const { location } = this.#database
    const { compacting } = await this.#mutex.run(async () => {
      const initialLog = await newestLog(location)
      const compacting = this.#database.compactRange(start, end)
      const finished = compacting.catch(ignore).then(() => true)
      const currentLog = () => newestLog(location).catch(() => initialLog)
      while ((await currentLog()) === initialLog) {
        const isFinished = await Promise.race([finished, sleep(FLUSH_POLL_MS, false)])
        if (isFinished) break
      }
      // The promise is wrapped, so that the mutex is released before the compaction ends.
      return { compacting }
    })
    await compacting
  }
}

/**
 * Takes a snapshot that can be closed while scans continue. A LevelDB iterator needs the snapshot
 * only on creation, and then holds its own references to the tables. `ref` is disabled because
 * `level` would otherwise keep the snapshot open during each step, and reject steps after `close`.
 */
function takeSnapshot(database: Database): Snapshot {
  const snapshot = Object.assign(database.snapshot(), { ref: ignore, unref: ignore })
  return { snapshot, keyEncoding: 'view', valueEncoding: 'view' }
}

function ignore(): void {}

async function readEntries(cursor: Cursor, limit: number): Promise<EngineEntry[]> {
  const entries: EngineEntry[] = []
  let lastStepEntries = 0
  let sizeBytes = 0
  let stepEntries = FIRST_STEP_ENTRIES
  while (entries.length < limit) {
    const step = await cursor.nextv(Math.min(stepEntries, limit - entries.length))
    if (step.length === 0) break
    for (const [key, value] of step) {
      entries.push({ key, value })
      sizeBytes += key.length + value.length + ENTRY_OVERHEAD_BYTES
    }
    lastStepEntries = step.length
    stepEntries = Math.min(2 * stepEntries, STEP_ENTRIES_MAX)
  }
  const [first] = entries
  if (first && lastStepEntries > RETAINED_ENTRIES_MAX) await dropLastStep(cursor, first.key)
  noteDiscardedBuffer(sizeBytes)
  return entries
}

/**
 * Frees the binding's copy of an iterator's last step by reading one more entry. Otherwise the copy
 * outlives `close`, until V8's next full garbage collection.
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

function toOpenError(directory: string, error: unknown): AetherError {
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
  return toReadError(cause)
}

function causeOf(error: unknown): unknown {
  return error instanceof Error && error.cause !== undefined ? error.cause : error
}

function damageError(detail: string, cause?: unknown): AetherError {
  const advice = 'check the disk; restore this node from the other nodes or from a backup'
  return new AetherError('data-damaged', `LevelDB cannot read its files: ${detail}`, advice, cause)
}

function toReadError(cause: unknown): AetherError {
  if (errorCode(cause) === 'LEVEL_CORRUPTION') return damageError(errorMessage(cause), cause)
  const message = `LevelDB cannot read its files: ${errorMessage(cause)}`
  const advice =
    'check that the disk has free space and the files belong to this user and are readable'
  return new AetherError('disk-failed', message, advice, cause)
}
