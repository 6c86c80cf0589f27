/**
 * The persistent engine over a LevelDB-like store: group commit, sealed values, exact visibility,
 * refusal instead of a full disk, and fail-stop. `level.disk.ts` brings the real LevelDB.
 *
 * Large values go to files of their own before LevelDB gets a pointer to them: see
 * `value-files.ts`.
 *
 * What is left to LevelDB: its log is synced by each group, but the directory is not synced when
 * the log is rotated. The file systems that we support (ext4, XFS, btrfs) make a new file's name
 * durable with the file's first sync.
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
import { openSealed, sealValue, type ValuePointer } from './sealed-value.ts'
import { IDLE_CHECK_MS, type Move, ValueCollector } from './value-collector.ts'
import { openValueFiles, type ValueFiles } from './value-files.ts'

/**
 * `space` and `failStop` are shared by all writers to the data directory. Both directories stay.
 */
export type LevelEngineOptions = {
  readonly disk: Disk
  /** The store locks it against a second process until `close`. */
  readonly directory: string
  /** Where the files with the large values are. */
  readonly valueDirectory: string
  readonly valueFileBytes?: number
  readonly space: SpaceGuard
  readonly failStop: FailStop
  readonly openStore: (directory: string) => Promise<LevelStore>
  /** Without it the space of deleted values comes back only while others are written. */
  readonly clock?: Pick<MonotonicClock, 'every'> | undefined
}

/** Values of this size and more are kept outside LevelDB: well above a record, below most POMs. */
const LARGE_VALUE_BYTES = 1_024

/** What LevelDB writes in a compaction before it frees anything, at most: 25 of its files. */
const COMPACTION_BYTES = 50 * 1_024 * 1_024

/** Large values that one scan reads at a time: half of the threads for files. */
const LOADS_AT_ONCE = 8

const NO_SPACE = err({ kind: 'no-space' } as const)

/** The value of a scan for keys alone. */
const NOTHING = new Uint8Array()

export async function openLevelEngine(options: LevelEngineOptions): Promise<Engine> {
  const { disk, directory, valueDirectory, valueFileBytes } = options
  const store = await options.openStore(directory)
  // LevelDB names its log, its manifest and CURRENT while it opens, without syncing their
  // directory.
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
   * Scans under way. Files whose values were moved or replaced stay until these scans have ended.
   */
  readonly #scans = new Set<Promise<unknown>>()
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
      scansEnded: () => Promise.allSettled(this.#scans),
    })
    space.whenRefused(() => this.#collector.refused())
    this.#idleTimer = clock?.every(IDLE_CHECK_MS, () => this.#collector.collectIfIdle())
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    const sealed = this.#store.get(key)
    if (sealed === undefined) return undefined
    const value = openSealed(key, sealed)
    return value instanceof Uint8Array ? value : this.#values.read(value)
  }

  scan(range: EngineRange): Promise<readonly EngineEntry[]> {
    this.#assertOpen()
    return this.#track(this.#scan(range))
  }

  snapshot(bounds = ALL_KEYS): EngineSnapshot {
    this.#assertOpen()
    const images = this.#images.open(bounds)
    const scans: Promise<unknown>[] = []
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
    await Promise.allSettled(this.#scans)
    await this.#values.close()
    await this.#store.close()
  }

  #track<T>(reading: Promise<T>): Promise<T> {
    const scan = reading.finally(() => this.#scans.delete(scan))
    this.#scans.add(scan)
    return scan
  }

  async #scan(range: EngineRange): Promise<readonly EngineEntry[]> {
    return this.#opened(await this.#store.scan(range), range)
  }

  async #scanSnapshot(images: ImageSet, range: EngineRange): Promise<EngineEntry[] | undefined> {
    const found = await this.#images.scan(images, range)
    return found && this.#opened(found, range)
  }

  /** The first of the sealed entries with their values, up to the one that exceeds `bytesMax`. */
  async #opened(found: readonly EngineEntry[], range: EngineRange): Promise<EngineEntry[]> {
    const { bytesMax = Number.POSITIVE_INFINITY, keysOnly = false } = range
    const entries: EngineEntry[] = []
    const large: {
      readonly at: number
      readonly key: Uint8Array
      readonly pointer: ValuePointer
    }[] = []
    let sizeBytes = 0
    // The store itself holds only small values.
    for (const { key, value: sealed } of found) {
      const value = keysOnly ? NOTHING : openedIn(range, key, sealed)
      const isSmall = value instanceof Uint8Array
      if (!isSmall) large.push({ at: entries.length, key, pointer: value })
      entries.push({ key, value: isSmall ? value : NOTHING })
      sizeBytes += key.length + (isSmall ? value.length : value.sizeBytes)
      if (sizeBytes > bytesMax) break
    }
    if (large.length === 0) return entries
    await concurrently(large, LOADS_AT_ONCE, async ({ at, key, pointer }) => {
      const value = await this.#values.load(pointer).catch((error) => orEmpty(range, error))
      entries[at] = { key, value }
    })
    // A damaged value is empty. Its room is filled, or `isCut` would take the range for finished.
    const roomBytes = bytesMax - entriesBytes(entries)
    if (entries.length === found.length || roomBytes < 0) return entries
    const rest = await this.#opened(found.slice(entries.length), { ...range, bytesMax: roomBytes })
    return entries.concat(rest)
  }

  async #write(
    operations: readonly WriteOperation[],
    sizeBytes: number,
  ): Promise<Result<void, NoSpace>> {
    this.#failStop.check()
    try {
      const isAdmitted = await this.#space.admit(sizeBytes, kindOf(operations))
      const sealed = isAdmitted ? await this.#seal(this.#withMoves(operations)) : NO_SPACE
      if (!sealed.ok) {
        this.#collector.collectWhenDue({ isFull: true })
        return sealed
      }
      await this.#images.write(sealed.value)
    } catch (error) {
      throw this.#failStop.fail(error)
    }
    this.#collector.written()
    return ok(undefined)
  }

  /**
   * Seals the values. The large ones are durable in a file of their own when it resolves with ok.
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
    let next = 0
    const sealed = operations.map((operation) => {
      if (operation.kind === 'delete') return operation
      const { kind, key, value } = operation
      const pointer = isLarge(operation) ? pointers[next++] : undefined
      return { kind, key, value: sealValue(key, pointer ?? value) }
    })
    return ok(sealed)
  }

  /** Moves come first, as puts, so that other operations of the group on the same key win. */
  #withMoves(operations: readonly WriteOperation[]): readonly EngineOperation[] {
    const moves: EngineOperation[] = []
    const others: EngineOperation[] = []
    for (const operation of operations) {
      if (operation.kind !== 'move') others.push(operation)
      else if (this.#isCurrent(operation)) moves.push({ ...operation, kind: 'put' })
    }
    return moves.length === 0 ? others : [...moves, ...others]
  }

  #isCurrent({ key, sealed }: Move): boolean {
    const current = this.#store.get(key)
    return current !== undefined && compareBytes(current, sealed) === 0
  }

  #assertOpen(): void {
    assert(!this.#isClosed, 'the engine is closed')
  }
}

type WriteOperation = EngineOperation | Move

function openedIn(range: EngineRange, key: Uint8Array, sealed: Uint8Array) {
  try {
    return openSealed(key, sealed)
  } catch (error) {
    return orEmpty(range, error)
  }
}

function orEmpty({ includesDamaged }: EngineRange, error: unknown): Uint8Array {
  if (includesDamaged && isDamage(error)) return NOTHING
  throw error
}

function ignore(): void {}

function kindOf(operations: readonly WriteOperation[]): 'records' | 'moves' | 'notes' {
  if (operations.some(isLarge)) return 'records'
  return operations.some(({ kind }) => kind === 'move') ? 'moves' : 'notes'
}

function isLarge(operation: WriteOperation): operation is EngineOperation & { kind: 'put' } {
  return operation.kind === 'put' && operation.value.length >= LARGE_VALUE_BYTES
}
