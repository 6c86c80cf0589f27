/**
 * The persistent engine on top of a LevelDB-like store. It adds group commit and checksummed
 * values, hides commits until they have resolved, rejects writes before the disk is full, and stops
 * at the first disk failure. `level.disk.ts` provides the real LevelDB.
 *
 * Large values are written to separate files before LevelDB gets a pointer to them. See
 * `value-files.ts`.
 *
 * LevelDB syncs its log for each group, but does not sync the directory when it rotates the log.
 * The supported file systems (ext4, XFS, btrfs) make a new file's name durable with the file's
 * first sync.
 */
import { assert } from '../base/assert.ts'
import { compareBytes } from '../base/bytes.ts'
import type { MonotonicClock, Timer } from '../base/clock.ts'
import { concurrently } from '../base/concurrently.ts'
import { isDamage } from '../base/fault.ts'
import type { NoSpace } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import { BeforeImages, type ImageSet } from './before-images.ts'
import { CommitQueue } from './commit-queue.ts'
import {
  ALL_KEYS,
  type Engine,
  type EngineEntry,
  type EngineOperation,
  type EngineRange,
  type EngineSnapshot,
  entriesBytes,
} from './engine.ts'
import type { FailStop } from './fail-stop.ts'
import { type Disk, isNoSpace } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'
import type { LevelStore } from './level-store.ts'
import { openSealed, pointerIn, sealValue, type ValuePointer } from './sealed-value.ts'
import { IDLE_CHECK_MS, type Move, ValueCollector } from './value-collector.ts'
import { openValueFiles, type ValueFiles } from './value-files.ts'

/**
 * Options of the engine. All writers to the data directory share `space` and `failStop`. Neither
 * directory may be removed.
 */
export type LevelEngineOptions = {
  readonly disk: Disk
  /** LevelDB's directory. The store locks it against other processes until `close`. */
  readonly directory: string
  /** Directory of the value files, which hold the large values. */
  readonly valueDirectory: string
  readonly valueFileBytes?: number
  readonly space: SpaceGuard
  readonly failStop: FailStop
  readonly openStore: (directory: string) => Promise<LevelStore>
  /**
   * Clock for idle garbage collection. Without it, only writes trigger the collection of deleted
   * values.
   */
  readonly clock?: Pick<MonotonicClock, 'every'> | undefined
}

/** Minimum size of a value that is stored outside LevelDB: well above a record, below most POMs. */
const LARGE_VALUE_BYTES = 1_024

/** Maximum size that a LevelDB compaction writes before it frees any space: 25 table files. */
const COMPACTION_BYTES = 50 * 1_024 * 1_024

/** Number of large values that one scan reads concurrently: half of the file I/O threads. */
const LOAD_CONCURRENCY = 8

const NO_SPACE = err({ kind: 'no-space' } as const)

/** Placeholder for a value that is skipped, damaged or not loaded yet. */
const EMPTY_VALUE = new Uint8Array()

export async function openLevelEngine(options: LevelEngineOptions): Promise<Engine> {
  const { disk, directory, valueDirectory, valueFileBytes } = options
  const store = await options.openStore(directory)
  // LevelDB creates its log, its manifest and CURRENT when it opens, without syncing the directory.
  await disk.syncDirectory(directory)
  const values = await openValueFiles({
    disk,
    directory: valueDirectory,
    ...(valueFileBytes === undefined ? {} : { fileBytes: valueFileBytes }),
  })
  return new LevelEngine(store, values, options)
}

class LevelEngine implements Engine {
  readonly #store: LevelStore
  readonly #values: ValueFiles
  readonly #space: SpaceGuard
  readonly #failStop: FailStop
  readonly #queue = new CommitQueue<WriteOperation>((operations, sizeBytes) =>
    this.#write(operations, sizeBytes),
  )
  /**
   * Scans, prefetches, snapshots and compactions in progress. Files with moved or replaced values
   * are kept until these have finished.
   */
  readonly #readers = new Set<Promise<unknown>>()
  readonly #images: BeforeImages
  readonly #collector: ValueCollector
  readonly #idleTimer: Timer | undefined
  #isClosed = false

  constructor(store: LevelStore, values: ValueFiles, options: LevelEngineOptions) {
    const { space, failStop, clock } = options
    this.#store = store
    this.#values = values
    this.#space = space
    this.#failStop = failStop
    this.#images = new BeforeImages(store)
    this.#collector = new ValueCollector({
      values,
      space,
      failStop,
      scan: (range) => store.scan(range),
      move: (moves) => this.#queue.commit(moves),
      scansEnded: () => Promise.allSettled(this.#readers),
    })
    space.onNoSpace(() => this.#collector.onWriteRejected())
    this.#idleTimer = clock?.every(IDLE_CHECK_MS, () => this.#collector.check())
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    const sealed = this.#store.get(key)
    if (sealed === undefined) return undefined
    const value = openSealed(key, sealed)
    return value instanceof Uint8Array ? value : this.#values.read(value)
  }

  prefetch(keys: readonly Uint8Array[]): Promise<void> | undefined {
    if (this.#isClosed || keys.length === 0) return undefined
    const seeking = this.#store.prefetch(keys)
    return seeking && this.#track(seeking.then(() => this.#prefetchLargeValues(keys)))
  }

  scan(range: EngineRange): Promise<readonly EngineEntry[]> {
    this.#assertOpen()
    return this.#track(this.#scan(range))
  }

  snapshot(bounds = ALL_KEYS): EngineSnapshot {
    this.#assertOpen()
    const images = this.#images.open(bounds)
    const scans: Promise<unknown>[] = []
    // Resolves once the snapshot has been released and its scans have finished.
    const released = Promise.withResolvers<unknown>()
    void this.#track(released.promise.then(() => this.#images.close(images)))
    return {
      scan: (range) => {
        const scan = this.#scanSnapshot(images, range)
        scans.push(scan.then(ignore, ignore))
        return scan
      },
      release: () => released.resolve(Promise.all(scans)),
    }
  }

  async commit(operations: readonly EngineOperation[]): Promise<Result<void, NoSpace>> {
    this.#assertOpen()
    this.#failStop.check()
    return this.#queue.commit(operations)
  }

  async compact(start: Uint8Array, end: Uint8Array): Promise<void> {
    this.#assertOpen()
    const compacting = this.#space
      .admit(COMPACTION_BYTES, 'records')
      .then((hasRoom) => (hasRoom ? this.#store.compact(start, end) : undefined))
    await this.#track(compacting)
  }

  async close(): Promise<void> {
    this.#assertOpen()
    this.#isClosed = true
    this.#idleTimer?.cancel()
    await this.#collector.close()
    await this.#queue.drained()
    await Promise.allSettled(this.#readers)
    await this.#values.close()
    await this.#store.close()
  }

  #track<T>(reading: Promise<T>): Promise<T> {
    const tracked = reading.finally(() => this.#readers.delete(tracked))
    this.#readers.add(tracked)
    return tracked
  }

  #prefetchLargeValues(keys: readonly Uint8Array[]): Promise<void> | undefined {
    const pointers = keys.flatMap((key) => this.#storedPointer(key) ?? [])
    if (pointers.length === 0) return undefined
    return concurrently(pointers, Math.min(pointers.length, LOAD_CONCURRENCY), (pointer) =>
      this.#values.load(pointer).then(ignore, ignore),
    )
  }

  async #scan(range: EngineRange): Promise<readonly EngineEntry[]> {
    return this.#unsealEntries(await this.#store.scan(range), range)
  }

  async #scanSnapshot(images: ImageSet, range: EngineRange): Promise<EngineEntry[] | undefined> {
    const sealedEntries = await this.#images.scan(images, range)
    return sealedEntries && this.#unsealEntries(sealedEntries, range)
  }

  /**
   * Verifies sealed entries and loads their values. Stops after the entry that exceeds `bytesMax`.
   */
  async #unsealEntries(
    sealedEntries: readonly EngineEntry[],
    range: EngineRange,
  ): Promise<EngineEntry[]> {
    const { bytesMax = Number.POSITIVE_INFINITY, keysOnly = false } = range
    const entries: EngineEntry[] = []
    const large: PendingLoad[] = []
    let sizeBytes = 0
    // Small values are inline. Large values are pointers, and are loaded below.
    for (const { key, value: sealed } of sealedEntries) {
      const value = keysOnly ? EMPTY_VALUE : unsealForScan(range, key, sealed)
      if (value instanceof Uint8Array) {
        entries.push({ key, value })
        sizeBytes += key.length + value.length
      } else {
        large.push({ index: entries.length, key, pointer: value })
        entries.push({ key, value: EMPTY_VALUE })
        sizeBytes += key.length + value.sizeBytes
      }
      if (sizeBytes > bytesMax) break
    }
    if (large.length === 0) return entries
    await concurrently(large, LOAD_CONCURRENCY, async ({ index, key, pointer }) => {
      const value = await this.#values.load(pointer).catch((error) => emptyIfDamaged(range, error))
      entries[index] = { key, value }
    })
    // A damaged value is returned empty. Use its share of `bytesMax` for further entries, or
    // `isTruncated` would report the range as complete.
    const remainingBytes = bytesMax - entriesBytes(entries)
    if (entries.length === sealedEntries.length || remainingBytes < 0) return entries
    const rest = await this.#unsealEntries(sealedEntries.slice(entries.length), {
      ...range,
      bytesMax: remainingBytes,
    })
    return entries.concat(rest)
  }

  async #write(
    operations: readonly WriteOperation[],
    sizeBytes: number,
  ): Promise<Result<void, NoSpace>> {
    this.#failStop.check()
    try {
      // The values that the group replaces are read below.
      const keys = operations.map(({ key }) => key)
      const prefetching = this.#store.prefetch(keys, { isForWrite: true })
      const isAdmitted = await this.#space.admit(sizeBytes, spaceKindOf(operations))
      // Other reads can wait until the large values are synced, but those of moves come first.
      if (operations.some(({ kind }) => kind === 'move')) await prefetching
      const sealed = isAdmitted ? await this.#seal(this.#resolveMoves(operations)) : NO_SPACE
      if (prefetching !== undefined) await prefetching
      if (!sealed.ok) {
        this.#collector.collectWhenDue({ isFull: true })
        return sealed
      }
      const discarded = sealed.value.flatMap(({ key }) => this.#storedPointer(key) ?? [])
      await this.#images.write(sealed.value)
      for (const pointer of discarded) this.#collector.onValueDiscarded(pointer)
    } catch (error) {
      throw this.#failStop.fail(error)
    }
    this.#collector.onGroupWritten()
    return ok(undefined)
  }

  /**
   * Seals the values, and writes large values to a value file. That file is durable once the result
   * is ok.
   */
  async #seal(operations: readonly EngineOperation[]): Promise<Result<EngineOperation[], NoSpace>> {
    const large = operations.flatMap((operation) => (isLarge(operation) ? [operation.value] : []))
    let pointers: readonly ValuePointer[] = []
    try {
      if (large.length > 0) pointers = await this.#values.append(large)
    } catch (error) {
      if (isNoSpace(error)) return NO_SPACE
      throw error
    }
    let pointerIndex = 0
    const sealed = operations.map((operation) => {
      if (operation.kind === 'delete') return operation
      const { kind, key, value } = operation
      if (!isLarge(operation)) return { kind, key, value: sealValue(key, value) }
      const pointer = pointers[pointerIndex] as ValuePointer
      pointerIndex++
      return { kind, key, value: sealValue(key, pointer) }
    })
    return ok(sealed)
  }

  /**
   * Converts moves to puts, and drops outdated moves. Moves go first, so that other operations on
   * the same key in the group win.
   */
  #resolveMoves(operations: readonly WriteOperation[]): readonly EngineOperation[] {
    const moves: EngineOperation[] = []
    const others: EngineOperation[] = []
    for (const operation of operations) {
      if (operation.kind !== 'move') others.push(operation)
      else if (this.#isCurrent(operation)) moves.push({ ...operation, kind: 'put' })
    }
    return moves.length === 0 ? others : [...moves, ...others]
  }

  /** Returns the key's pointer, or undefined if its value is small, missing or unreadable. */
  #storedPointer(key: Uint8Array): ValuePointer | undefined {
    try {
      const sealed = this.#store.get(key)
      return sealed && pointerIn(key, sealed)
    } catch {
      // An unreadable value must not fail the write that replaces it.
      return undefined
    }
  }

  /** Reports whether the key still points to the value that is being moved. */
  #isCurrent({ key, sealed }: Move): boolean {
    const current = this.#store.get(key)
    return current !== undefined && compareBytes(current, sealed) === 0
  }

  #assertOpen(): void {
    assert(!this.#isClosed, 'the engine is closed')
  }
}

type WriteOperation = EngineOperation | Move

/** A large value to load, and the index of its entry in the scan result. */
type PendingLoad = {
  readonly index: number
  readonly key: Uint8Array
  readonly pointer: ValuePointer
}

function unsealForScan(range: EngineRange, key: Uint8Array, sealed: Uint8Array) {
  try {
    return openSealed(key, sealed)
  } catch (error) {
    return emptyIfDamaged(range, error)
  }
}

function emptyIfDamaged({ includesDamaged }: EngineRange, error: unknown): Uint8Array {
  if (includesDamaged && isDamage(error)) return EMPTY_VALUE
  throw error
}

function ignore(): void {}

/** Returns the free space limit that applies to a group. See `SpaceGuard.admit`. */
function spaceKindOf(operations: readonly WriteOperation[]): 'records' | 'moves' | 'notes' {
  if (operations.some(isLarge)) return 'records'
  return operations.some(({ kind }) => kind === 'move') ? 'moves' : 'notes'
}

function isLarge(operation: WriteOperation): operation is EngineOperation & { kind: 'put' } {
  return operation.kind === 'put' && operation.value.length >= LARGE_VALUE_BYTES
}
