/** Frees the space of replaced and deleted values in the files of `value-files.ts`. */
import { concat } from '../base/bytes.ts'
import { isDamage } from '../base/fault.ts'
import type { NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'
import { ALL_KEYS, type EngineEntry, type EngineRange } from './engine.ts'
import type { FailStop } from './fail-stop.ts'
import type { SpaceGuard } from './free-space.ts'
import { openSealed, type ValuePointer } from './sealed-value.ts'
import type { ValueFiles } from './value-files.ts'

export type ValueCollectorParts = {
  readonly values: ValueFiles
  readonly space: SpaceGuard
  readonly failStop: FailStop
  /** Sealed values, as they are committed. */
  readonly scan: (range: EngineRange) => Promise<readonly EngineEntry[]>
  /** Resolves after all commits that were made before. */
  readonly move: (moves: readonly Move[]) => Promise<Result<void, NoSpace>>
  /** Resolves when the engine's scans that are under way have ended. */
  readonly scansEnded: () => Promise<unknown>
}

/** Stores the value of a key elsewhere, unless the key has another value by now. */
export type Move = {
  readonly kind: 'move'
  readonly key: Uint8Array
  /** What the store has under the key. */
  readonly sealed: Uint8Array
  readonly value: Uint8Array
}

type Pointed = {
  readonly key: Uint8Array
  readonly sealed: Uint8Array
  readonly pointer: ValuePointer
}

/** Entries read at a time in search of garbage: a few milliseconds. */
const COLLECT_STEP = 500

/**
 * A move needs this many times its size as free space: others write meanwhile, and a move must not
 * stop half-way.
 */
const MOVE_ROOM = 1.5

/** Values that share a sync: about a hundred POMs, and too few to delay a deploy behind them. */
const MOVE_BATCH_BYTES = 256 * 1_024

export const IDLE_CHECK_MS = 10_000

/** An engine that has written fewer groups since the last check is idle: a build writes more. */
const IDLE_GROUPS_MAX = 50

/** Each idle check allows this many steps, so collections take under 1% of an idle node's time. */
const IDLE_STEPS = 20

/** An engine that stays busy collects after this many checks, or more if its keys take longer. */
const BUSY_CHECKS_MIN = 12

/**
 * An idle engine rewrites a file for this share of garbage, and this many bytes. Less is not worth
 * writing all its other values again.
 */
const IDLE_GARBAGE_SHARE = 0.1
const IDLE_GARBAGE_BYTES = 256 * 1_024

/**
 * A start counts as a collection, or each would read every key while the node warms up. The keys
 * are not counted yet, so the wait goes by the value files: an idle check for so many bytes, which
 * come with about `IDLE_STEPS` steps of keys. A small engine does not wait.
 */
const START_BYTES_PER_CHECK = 2 * 1_024 * 1_024
const START_BYTES_FREE = 32 * 1_024 * 1_024

type LiveBytes = ReadonlyMap<number, number>

/**
 * A collection reads every key. So the next one waits until as many groups were written as it took
 * steps, or until the engine has been idle for a corresponding time.
 */
export class ValueCollector {
  readonly #parts: ValueCollectorParts
  #collecting: Promise<void> | undefined
  /** Steps that collections have read and that are not made up for yet. */
  #readsOwed = 0
  /** Groups written since the last idle check. */
  #recentGroups = 0
  /** There were writes since the last idle collection began, or it has ended early. */
  #mayHaveGarbage = true
  /** The newest value file of earlier runs. */
  readonly #newestAtStart: number
  #idleChecks = 0
  /** Consecutive checks that were skipped, since the engine was busy. */
  #busyChecks = 0
  /** The steps of the latest collection. */
  #collectionSteps = 0
  #isClosed = false

  constructor(parts: ValueCollectorParts) {
    this.#parts = parts
    this.#newestAtStart = parts.values.newest
  }

  /** A group was written. */
  written(): void {
    this.#recentGroups++
    this.#mayHaveGarbage = true
    if (this.#readsOwed > 0) this.#readsOwed--
    this.collectWhenDue({ isFull: false })
  }

  /** No groups are written to a full disk, so each refusal counts as one. */
  refused(): void {
    if (this.#readsOwed > 0) this.#readsOwed--
    this.collectWhenDue({ isFull: true })
  }

  /** Collects when half of the files may be garbage, or the disk is full. */
  collectWhenDue({ isFull }: { readonly isFull: boolean }): void {
    const { values } = this.#parts
    if (!this.#mayCollect || !(isFull || values.needsCollection)) return
    this.#collecting = this.#collect(async () => {
      if (await this.#removeSparse()) values.collected()
    })
  }

  /** Call it every `IDLE_CHECK_MS`. An engine that has been busy for minutes counts as idle once. */
  collectIfIdle(): void {
    const isIdle = this.#recentGroups < IDLE_GROUPS_MAX
    this.#recentGroups = 0
    const busyChecksMax = Math.max(BUSY_CHECKS_MIN, this.#collectionSteps / IDLE_STEPS)
    if (!isIdle && ++this.#busyChecks < busyChecksMax) return
    this.#idleChecks += Math.max(1, this.#busyChecks)
    this.#busyChecks = 0
    this.#readsOwed = Math.max(0, this.#readsOwed - IDLE_STEPS)
    if (!this.#mayCollect || !this.#mayHaveGarbage) return
    this.#mayHaveGarbage = false
    this.#collecting = this.#collect(async () => {
      if (!(await this.#removeWasteful())) this.#mayHaveGarbage = true
    })
  }

  /** Resolves when no collection runs. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#collecting
  }

  get #mayCollect(): boolean {
    return this.#readsOwed <= 0 && !this.#isClosed && this.#collecting === undefined
  }

  async #collect(work: () => Promise<void>): Promise<void> {
    this.#collectionSteps = 0
    try {
      await work()
    } catch (error) {
      // Damage is reported to the reader of the value.
      if (isDamage(error)) this.#parts.values.collected()
      else this.#parts.failStop.fail(error)
    } finally {
      this.#collecting = undefined
    }
  }

  /** Frees the files that are mostly garbage or unused. False when it ended early. */
  async #removeSparse(): Promise<boolean> {
    const { values } = this.#parts
    const { newest } = values
    const liveBytes = await this.#liveBytes()
    return this.#free(values.sparseBelow(newest, liveBytes), liveBytes)
  }

  /** Frees the files with garbage worth mentioning, the newest too. False when it ended early. */
  async #removeWasteful(): Promise<boolean> {
    const { values, move } = this.#parts
    const { newest } = values
    const sizes = await values.sizes()
    if (![...sizes.values()].some((sizeBytes) => sizeBytes >= IDLE_GARBAGE_BYTES)) return true
    if (this.#isSoonAfterStart(sizes)) return false
    let liveBytes = await this.#liveBytes()
    if (wastefulFiles(sizes, liveBytes).includes(newest)) {
      // Only once nothing more is on its way into the file is it known what lives there.
      values.endFile()
      await move([])
      liveBytes = await this.#liveBytes()
    }
    return this.#free(wastefulFiles(sizes, liveBytes), liveBytes)
  }

  #isSoonAfterStart(sizes: ReadonlyMap<number, number>): boolean {
    const earlier = [...sizes].filter(([file]) => file <= this.#newestAtStart)
    const earlierBytes = earlier.reduce((sum, [, sizeBytes]) => sum + sizeBytes, 0)
    return earlierBytes > START_BYTES_FREE + this.#idleChecks * START_BYTES_PER_CHECK
  }

  /** Keyed by the number of the file. */
  async #liveBytes(): Promise<LiveBytes> {
    const liveBytes = new Map<number, number>()
    for await (const { pointer } of this.#pointers()) {
      liveBytes.set(pointer.file, (liveBytes.get(pointer.file) ?? 0) + pointer.sizeBytes)
    }
    return liveBytes
  }

  /**
   * Removes those of the files that have no live values, then moves the live values out of the
   * others. `files` has the emptiest first. False when there was no room, or the engine closes.
   */
  async #free(files: readonly number[], liveBytes: LiveBytes): Promise<boolean> {
    if (this.#isClosed) return false
    const dead = files.filter((file) => !liveBytes.has(file))
    await this.#remove(dead)
    for (let rest = files.slice(dead.length); rest.length > 0; ) {
      const fitting = await this.#fitting(rest, liveBytes)
      if (fitting.length === 0 || !(await this.#empty(fitting, liveBytes))) return false
      rest = rest.slice(fitting.length)
    }
    return true
  }

  /**
   * The first of the files, as many as have room for their live values elsewhere: their own space
   * is freed only afterwards.
   */
  async #fitting(files: readonly number[], liveBytes: LiveBytes): Promise<readonly number[]> {
    const sizeBytes = files.reduce((sum, file) => sum + (liveBytes.get(file) ?? 0), 0)
    const neededBytes = MOVE_ROOM * sizeBytes
    if (files.length === 0 || (await this.#parts.space.admit(neededBytes, 'moves'))) return files
    return this.#fitting(files.slice(0, files.length >> 1), liveBytes)
  }

  /**
   * Moves the live values of the files and removes each file as soon as it is empty. False when it
   * ended early.
   */
  async #empty(files: readonly number[], liveBytes: LiveBytes): Promise<boolean> {
    const left = new Map(files.map((file) => [file, liveBytes.get(file) ?? 0]))
    const batch: Move[] = []
    let batchBytes = 0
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
      batch.push({ kind: 'move', key, sealed, value })
      batchBytes += sizeBytes
      left.set(file, before - sizeBytes)
      const isLastOfFile = before <= sizeBytes
      if (!isLastOfFile && batchBytes < MOVE_BATCH_BYTES) continue
      const moved = await this.#parts.move(batch.splice(0))
      if (!moved.ok) return false
      batchBytes = 0
      if (!isLastOfFile) continue
      left.delete(file)
      await this.#remove([file])
    }
    if (this.#isClosed) return false
    if (batch.length > 0 && !(await this.#parts.move(batch)).ok) return false
    // The files' other values were replaced or deleted meanwhile.
    await this.#remove([...left.keys()])
    return true
  }

  /** Undefined when it is damaged: its file has to stay, and readers of the value get the error. */
  async #loadedForMove(pointer: ValuePointer): Promise<Uint8Array | undefined> {
    try {
      return await this.#parts.values.load(pointer)
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  /** Nothing durable points to these files any more; scans that began before may. */
  async #remove(files: readonly number[]): Promise<void> {
    if (files.length === 0) return
    await this.#parts.scansEnded()
    await this.#parts.values.remove(files)
  }

  /**
   * Every key whose value is in a file, as the store has it at some moment during the iteration.
   * Ends at `close`.
   */
  async *#pointers(): AsyncGenerator<Pointed> {
    let gte: Uint8Array = new Uint8Array()
    while (!this.#isClosed) {
      const range = { ...ALL_KEYS, gte, limit: COLLECT_STEP }
      const entries = await this.#parts.scan(range)
      this.#readsOwed++
      this.#collectionSteps++
      for (const { key, value: sealed } of entries) {
        const value = openSealed(key, sealed)
        if (!(value instanceof Uint8Array)) yield { key, sealed, pointer: value }
      }
      const last = entries.at(-1)
      if (last === undefined || entries.length < COLLECT_STEP) return
      gte = concat([last.key, Uint8Array.of(0)])
    }
  }
}

/** The files that an idle engine frees, the emptiest first. */
function wastefulFiles(sizes: ReadonlyMap<number, number>, liveBytes: LiveBytes): number[] {
  const liveIn = (file: number) => liveBytes.get(file) ?? 0
  return [...sizes]
    .filter(([file, sizeBytes]) => {
      const garbageBytes = sizeBytes - liveIn(file)
      return garbageBytes >= Math.max(IDLE_GARBAGE_BYTES, IDLE_GARBAGE_SHARE * sizeBytes)
    })
    .map(([file]) => file)
    .sort((a, b) => liveIn(a) - liveIn(b))
}
