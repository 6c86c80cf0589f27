import { Level } from 'level'
import { AetherError } from '../base/fault.ts'
import { discardedBuffer } from '../base/garbage-collector.process.ts'
import { errorMessage } from '../base/text.ts'
import type { EngineEntry, EngineOperation, EngineRange } from './engine.ts'
import { errorCode, type TimeSync, UNTIMED } from './file-system.ts'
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

/**
 * Opens LevelDB in `directory`, which it locks. Rejects with `data-directory-in-use` when another
 * process has it, with `data-damaged` when LevelDB cannot make sense of it, with `disk-failed`
 * otherwise.
 */
export async function openLevelStore(
  directory: string,
  time = UNTIMED,
): Promise<LevelStore<Snapshot>> {
  const database: Database = new Level(directory, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    writeBufferSize: WRITE_BUFFER_BYTES,
    cacheSize: BLOCK_CACHE_BYTES,
  })
  try {
    await database.open()
  } catch (error) {
    throw openFault(directory, error)
  }
  return new ClassicLevelStore(database, time)
}

type Database = Level<Uint8Array, Uint8Array>

type Cursor = {
  nextv(size: number): Promise<[Uint8Array, Uint8Array][]>
  seek(key: Uint8Array): void
}

/** The types of `level` leave out what only its binding for Node has. */
type Compacting = { compactRange(start: Uint8Array, end: Uint8Array): Promise<void> }

/** LevelDB's snapshot in the form its reads take it. */
type Snapshot = {
  readonly snapshot: ReturnType<Database['snapshot']>
  readonly keyEncoding: 'view'
  readonly valueEncoding: 'view'
  /** Scans that use it. The binding takes no further step on a closed snapshot. */
  scans: number
  isReleased: boolean
}

class ClassicLevelStore implements LevelStore<Snapshot> {
  readonly #database: Database
  readonly #time: TimeSync

  constructor(database: Database, time: TimeSync) {
    this.#database = database
    this.#time = time
  }

  get(key: Uint8Array, snapshot: Snapshot): Uint8Array | undefined {
    try {
      return this.#database.getSync<Uint8Array, Uint8Array>(key, snapshot)
    } catch (error) {
      throw readFault(error)
    }
  }

  async scan(range: EngineRange, snapshot: Snapshot): Promise<EngineEntry[]> {
    snapshot.scans++
    const options = {
      ...range,
      // The limit is kept by `readEntries`, which takes one more step.
      limit: Number.POSITIVE_INFINITY,
      snapshot: snapshot.snapshot,
      highWaterMarkBytes: SCAN_STEP_BYTES,
    }
    const iterator = this.#database.iterator(options)
    try {
      return await readEntries(iterator, range.limit)
    } catch (error) {
      throw readFault(error)
    } finally {
      await iterator.close()
      snapshot.scans--
      closeUnused(snapshot)
    }
  }

  async write(
    operations: readonly EngineOperation[],
    { sync }: { readonly sync: boolean },
  ): Promise<void> {
    try {
      const writing = this.#database.batch(operations.map(batchOperation), { sync })
      await (sync ? this.#time(writing) : writing)
    } catch (error) {
      // After a compaction has met a damaged table, LevelDB refuses every write.
      throw errorCode(error) === 'LEVEL_CORRUPTION' ? readFault(error) : error
    }
  }

  async compact(start: Uint8Array, end: Uint8Array): Promise<void> {
    const database = this.#database as Database & Compacting
    await database.compactRange(start, end)
    // That has flushed the deletes into a file of the last level, which is only rewritten when a
    // newer file overlaps it.
    await database.batch([start, end].map((key) => ({ type: 'del', key })))
    await database.compactRange(start, end)
  }

  snapshot(): Snapshot {
    const snapshot = this.#database.snapshot()
    return { snapshot, keyEncoding: 'view', valueEncoding: 'view', scans: 0, isReleased: false }
  }

  release(snapshot: Snapshot): void {
    snapshot.isReleased = true
    closeUnused(snapshot)
  }

  close(): Promise<void> {
    return this.#database.close()
  }
}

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

function closeUnused({ snapshot, scans, isReleased }: Snapshot): void {
  // LevelDB's release cannot fail.
  if (isReleased && scans === 0) void snapshot.close()
}

function batchOperation(operation: EngineOperation) {
  return operation.kind === 'put'
    ? { type: 'put' as const, key: operation.key, value: operation.value }
    : { type: 'del' as const, key: operation.key }
}

function openFault(directory: string, error: unknown): AetherError {
  const cause = error instanceof Error && error.cause !== undefined ? error.cause : error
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

function readFault(cause: unknown): AetherError {
  const message = `LevelDB cannot read its files: ${errorMessage(cause)}`
  if (errorCode(cause) === 'LEVEL_CORRUPTION') {
    const next = 'check the disk; restore this node from the other nodes or from a backup'
    return new AetherError('data-damaged', message, next, cause)
  }
  const next =
    'check that the disk has free space and the files belong to this user and are readable'
  return new AetherError('disk-failed', message, next, cause)
}
