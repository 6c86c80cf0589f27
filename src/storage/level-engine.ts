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
import { compareBytes, concat } from '../base/bytes.ts'
import { isDamage } from '../base/fault.ts'
import type { NoSpace } from '../base/port.ts'
import { err, ok, type Result } from '../base/result.ts'
import { CommitQueue } from './commit-queue.ts'
import type { Engine, EngineEntry, EngineOperation, EngineRange, EngineSnapshot } from './engine.ts'
import type { FailStop } from './fail-stop.ts'
import { type Disk, isNoSpace } from './file-system.ts'
import type { SpaceGuard } from './free-space.ts'
import type { LevelStore } from './level-store.ts'
import { openSealed, sealValue, type ValuePointer } from './sealed-value.ts'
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
}

/** Values of this size and more are kept outside LevelDB: well above a record, below most POMs. */
const LARGE_VALUE_BYTES = 1_024

/** Entries read at a time in search of garbage: a few milliseconds. */
const COLLECT_STEP = 500

/**
 * A move needs this many times its size as free space: others write meanwhile, and a move must not
 * stop half-way.
 */
const MOVE_ROOM = 1.5

/** What LevelDB writes in a compaction before it frees anything, at most: 25 of its files. */
const COMPACTION_BYTES = 50 * 1_024 * 1_024

const NO_SPACE = err({ kind: 'no-space' } as const)

/** The value of a scan for keys alone. */
const NOTHING = new Uint8Array()

/** Above every key: none begins with this many bytes of 0xff. */
const ABOVE_ALL = new Uint8Array(8).fill(0xff)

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
   * LevelDB shows a group as soon as it is applied, before its sync. Until then reads go to this
   * older state.
   */
  #visible: unknown
  /**
   * Scans under way. Files whose values were moved or replaced stay until these scans have ended.
   */
  readonly #scans = new Set<Promise<unknown>>()
  /** States of the store that `snapshot` has handed out, and how often. */
  readonly #pinned = new Map<unknown, number>()
  #collecting: Promise<void> | undefined
  /**
   * Steps that collections have read, minus the groups written since. The next collection waits
   * until this is 0.
   */
  #readsOwed = 0
  #isClosed = false

  constructor(store: LevelStore, values: ValueFiles, { space, failStop }: LevelEngineOptions) {
    this.#store = store
    this.#values = values
    this.#space = space
    this.#failStop = failStop
    this.#visible = store.snapshot()
    space.whenRefused(() => {
      // No groups are written to a full disk, so each refusal counts as one; otherwise no
      // collection would ever be due again.
      if (this.#readsOwed > 0) this.#readsOwed--
      this.#collectWhenDue({ isFull: true })
    })
  }

  get(key: Uint8Array): Uint8Array | undefined {
    this.#assertOpen()
    const sealed = this.#store.get(key, this.#visible)
    if (sealed === undefined) return undefined
    const value = openSealed(key, sealed)
    return value instanceof Uint8Array ? value : this.#values.read(value)
  }

  scan(range: EngineRange): Promise<readonly EngineEntry[]> {
    this.#assertOpen()
    return this.#track(this.#scan(range, this.#visible))
  }

  snapshot(): EngineSnapshot {
    this.#assertOpen()
    const state = this.#visible
    this.#pinned.set(state, (this.#pinned.get(state) ?? 0) + 1)
    const scans: Promise<unknown>[] = []
    const released = Promise.withResolvers<unknown>()
    void this.#track(released.promise)
    return {
      scan: (range) => {
        const scan = this.#scan(range, state)
        scans.push(scan.then(ignore, ignore))
        return scan
      },
      release: () => {
        const holders = (this.#pinned.get(state) ?? 0) - 1
        if (holders > 0) this.#pinned.set(state, holders)
        else this.#pinned.delete(state)
        if (holders === 0 && state !== this.#visible) this.#store.release(state)
        released.resolve(Promise.all(scans))
      },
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
    await this.#collecting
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

  async #scan(range: EngineRange, state: unknown): Promise<readonly EngineEntry[]> {
    const { bytesMax = Number.POSITIVE_INFINITY, keysOnly = false } = range
    const entries: EngineEntry[] = []
    let sizeBytes = 0
    // The store itself holds only small values.
    for (const { key, value: sealed } of await this.#store.scan(range, state)) {
      const value = keysOnly ? NOTHING : await this.#opened(key, sealed, range)
      entries.push({ key, value })
      sizeBytes += key.length + value.length
      if (sizeBytes > bytesMax) break
    }
    return entries
  }

  async #opened(key: Uint8Array, sealed: Uint8Array, range: EngineRange): Promise<Uint8Array> {
    try {
      const found = openSealed(key, sealed)
      return found instanceof Uint8Array ? found : await this.#values.load(found)
    } catch (error) {
      if (range.includesDamaged && isDamage(error)) return NOTHING
      throw error
    }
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
        this.#collectWhenDue({ isFull: true })
        return sealed
      }
      await this.#store.write(sealed.value, { sync: true })
    } catch (error) {
      throw this.#failStop.fail(error)
    }
    const previous = this.#visible
    this.#visible = this.#store.snapshot()
    if (!this.#pinned.has(previous)) this.#store.release(previous)
    if (this.#readsOwed > 0) this.#readsOwed--
    this.#collectWhenDue({ isFull: false })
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
    const current = this.#store.get(key, this.#visible)
    return current !== undefined && compareBytes(current, sealed) === 0
  }

  /**
   * Frees the space of replaced and deleted values, when there may be enough of them or the disk is
   * full. Since this reads every key, it waits until as many groups were written as the last
   * collection took reads.
   */
  #collectWhenDue({ isFull }: { readonly isFull: boolean }): void {
    const isDue = this.#readsOwed <= 0 && (isFull || this.#values.needsCollection)
    if (isDue && !this.#isClosed) this.#collecting ??= this.#collect()
  }

  async #collect(): Promise<void> {
    try {
      if (await this.#removeGarbage()) this.#values.collected()
    } catch (error) {
      // Damage is reported to the reader of the value.
      if (isDamage(error)) this.#values.collected()
      else this.#failStop.fail(error)
    } finally {
      this.#collecting = undefined
    }
  }

  /**
   * Removes files without live values, then moves live values out of files that are mostly garbage.
   * False when it ended early: there was no room, or the engine closes.
   */
  async #removeGarbage(): Promise<boolean> {
    const { newest } = this.#values
    const liveBytes = new Map<number, number>()
    for await (const { pointer } of this.#pointers()) {
      liveBytes.set(pointer.file, (liveBytes.get(pointer.file) ?? 0) + pointer.sizeBytes)
    }
    if (this.#isClosed) return false
    const sparse = this.#values.sparseBelow(newest, liveBytes)
    const dead = sparse.filter((file) => !liveBytes.has(file))
    await this.#remove(dead)
    for (let rest = sparse.slice(dead.length); rest.length > 0; ) {
      const files = await this.#fitting(rest, liveBytes)
      if (files.length === 0 || !(await this.#empty(files, liveBytes))) return false
      rest = rest.slice(files.length)
    }
    return true
  }

  /**
   * The first of the files, as many as have room for their live values elsewhere: their own space
   * is freed only afterwards.
   */
  async #fitting(
    files: readonly number[],
    liveBytes: ReadonlyMap<number, number>,
  ): Promise<readonly number[]> {
    const sizeBytes = files.reduce((sum, file) => sum + (liveBytes.get(file) ?? 0), 0)
    const neededBytes = MOVE_ROOM * sizeBytes
    if (files.length === 0 || (await this.#space.admit(neededBytes, 'moves'))) return files
    return this.#fitting(files.slice(0, files.length >> 1), liveBytes)
  }

  /**
   * Moves the live values of the files and removes each file as soon as it is empty. False when it
   * ended early.
   */
  async #empty(files: readonly number[], liveBytes: ReadonlyMap<number, number>): Promise<boolean> {
    const left = new Map(files.map((file) => [file, liveBytes.get(file) ?? 0]))
    for await (const { key, sealed, pointer } of this.#pointers()) {
      const { file, sizeBytes } = pointer
      const before = left.get(file)
      if (before === undefined) continue
      if (this.#isClosed) return false
      const value = await this.#loadedForMove(pointer)
      if (value === undefined) {
        left.delete(file)
        continue
      }
      const moved = await this.#queue.commit([{ kind: 'move', key, sealed, value }])
      if (!moved.ok) return false
      left.set(file, before - sizeBytes)
      if (before > sizeBytes) continue
      left.delete(file)
      await this.#remove([file])
    }
    if (this.#isClosed) return false
    // The files' other values were replaced or deleted meanwhile.
    await this.#remove([...left.keys()])
    return true
  }

  /** Undefined when it is damaged: its file has to stay, and readers of the value get the error. */
  async #loadedForMove(pointer: ValuePointer): Promise<Uint8Array | undefined> {
    try {
      return await this.#values.load(pointer)
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  /** Nothing durable points to these files any more; scans that began before may. */
  async #remove(files: readonly number[]): Promise<void> {
    if (files.length === 0) return
    await Promise.allSettled(this.#scans)
    await this.#values.remove(files)
  }

  /**
   * Every key whose value is in a file, as the store has it at some moment during the iteration.
   * Ends at `close`.
   */
  async *#pointers(): AsyncGenerator<Pointed> {
    let gte: Uint8Array = new Uint8Array()
    while (!this.#isClosed) {
      const range = { gte, lt: ABOVE_ALL, limit: COLLECT_STEP }
      const entries = await this.#store.scan(range, this.#visible)
      this.#readsOwed++
      for (const { key, value: sealed } of entries) {
        const value = openSealed(key, sealed)
        if (!(value instanceof Uint8Array)) yield { key, sealed, pointer: value }
      }
      const last = entries.at(-1)
      if (last === undefined || entries.length < COLLECT_STEP) return
      gte = concat([last.key, Uint8Array.of(0)])
    }
  }

  #assertOpen(): void {
    assert(!this.#isClosed, 'the engine is closed')
  }
}

/** Stores the value of a key elsewhere, unless the key has another value by now. */
type Move = {
  readonly kind: 'move'
  readonly key: Uint8Array
  /** What the store has under the key. */
  readonly sealed: Uint8Array
  readonly value: Uint8Array
}

type WriteOperation = EngineOperation | Move

type Pointed = {
  readonly key: Uint8Array
  readonly sealed: Uint8Array
  readonly pointer: ValuePointer
}

function ignore(): void {}

function kindOf(operations: readonly WriteOperation[]): 'records' | 'moves' | 'notes' {
  if (operations.some(isLarge)) return 'records'
  return operations.some(({ kind }) => kind === 'move') ? 'moves' : 'notes'
}

function isLarge(operation: WriteOperation): operation is EngineOperation & { kind: 'put' } {
  return operation.kind === 'put' && operation.value.length >= LARGE_VALUE_BYTES
}
