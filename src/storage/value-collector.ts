/**
 * Garbage collector for the value files (`value-files.ts`): frees the space of replaced and deleted
 * values.
 */

import { keyAfter } from '../base/bytes.ts'
import { isDamage } from '../base/fault.ts'
import type { NoSpace } from '../base/port.ts'
import type { Result } from '../base/result.ts'
import { ALL_KEYS, type EngineEntry, type EngineRange } from './engine.ts'
import type { FailStop } from './fail-stop.ts'
import type { SpaceGuard } from './free-space.ts'
import {
  type FileBytes,
  GARBAGE_BYTES_MIN,
  GarbageEstimate,
  STEPS_PER_CHECK_MIN,
} from './garbage-estimate.ts'
import { openSealed, type ValuePointer } from './sealed-value.ts'
import type { ValueFiles } from './value-files.ts'

export type ValueCollectorParts = {
  readonly values: ValueFiles
  readonly space: SpaceGuard
  readonly failStop: FailStop
  /** Scans the committed entries, whose values are still sealed. */
  readonly scan: (range: EngineRange) => Promise<readonly EngineEntry[]>
  /** Commits moves. Resolves after all earlier commits. */
  readonly move: (moves: readonly Move[]) => Promise<Result<void, NoSpace>>
  /**
   * Resolves when the engine's scans in progress have finished, and its open snapshots are
   * released.
   */
  readonly scansEnded: () => Promise<unknown>
}

/**
 * An operation that rewrites a key's value to the current value file, unless the key has changed
 * meanwhile.
 */
export type Move = {
  readonly kind: 'move'
  readonly key: Uint8Array
  /** The sealed pointer that the key must still have. */
  readonly sealed: Uint8Array
  readonly value: Uint8Array
}

type PointerEntry = {
  readonly key: Uint8Array
  readonly sealed: Uint8Array
  readonly pointer: ValuePointer
}

/** Entries read per step of a collection. A step takes a few milliseconds. */
const STEP_ENTRIES = 500

/**
 * Free space that a move requires, as a multiple of its size. Other writes continue meanwhile, and
 * a move must not stop halfway.
 */
const MOVE_SPACE_FACTOR = 1.5

/**
 * Bytes moved per sync: about a hundred POMs, which is too few to delay a deploy queued behind
 * them.
 */
const MOVE_BATCH_BYTES = 256 * 1_024

export const IDLE_CHECK_MS = 10_000

/**
 * Number of groups written since the last check below which the engine is idle. A build writes
 * more.
 */
const IDLE_GROUPS_MAX = 50

/** Minimum number of checks between two collections of a busy engine: two minutes. */
const BUSY_CHECKS_MIN = 12

/**
 * The key count is unknown after a start, so the steps of the first collection are estimated from
 * the size of the value files. Its delay keeps it from reading every key while the node warms up.
 * The first `START_BYTES_EXEMPT` cause no delay, and `START_STEPS_MAX` limits it to two minutes for
 * much garbage, or half an hour for little.
 */
const START_BYTES_PER_STEP = 100 * 1_024
const START_BYTES_EXEMPT = 32 * 1_024 * 1_024
const START_STEPS_MAX = 3_600

/**
 * Schedules and runs collections. A collection reads every key, in steps, so it runs only if there
 * is garbage to free, and after a delay that is proportional to its steps.
 */
export class ValueCollector {
  readonly #parts: ValueCollectorParts
  readonly #garbage = new GarbageEstimate()
  #collecting: Promise<void> | undefined
  /**
   * Steps that still delay `collectWhenDue`. Each written group subtracts one, and each check
   * subtracts `STEPS_PER_CHECK_MIN`.
   */
  #stepDebt = 0
  /** Groups written since the last check. */
  #recentGroups = 0
  /** False if no file was worth rewriting at the last check, and no value was discarded since. */
  #mayHaveGarbage = true
  /** Number of the newest value file from earlier runs. */
  readonly #newestAtStart: number
  /** Whether the estimate includes the garbage of earlier runs. */
  #hasCountedEarlier = false
  /** Steps of the latest scan of all keys. */
  #scanSteps: number | undefined
  /** Checks since the latest scan step, or since the start. */
  #checksSinceScan = 0
  #hasFoundDamage = false
  #isClosed = false

  constructor(parts: ValueCollectorParts) {
    this.#parts = parts
    this.#newestAtStart = parts.values.newest
  }

  /** Records a value that a write has replaced or deleted. */
  onValueDiscarded(pointer: ValuePointer): void {
    this.#garbage.add(pointer)
    this.#mayHaveGarbage = true
  }

  /** Records a written group, and starts a collection if one is due. */
  onGroupWritten(): void {
    this.#recentGroups++
    if (this.#stepDebt > 0) this.#stepDebt--
    this.collectWhenDue({ isFull: false })
  }

  /**
   * Records a write that was rejected for lack of space. It shortens the delay of the next
   * collection like a written group, since a full disk may reject every group.
   */
  onWriteRejected(): void {
    if (this.#stepDebt > 0) this.#stepDebt--
    this.collectWhenDue({ isFull: true })
  }

  /**
   * Starts a collection if half of the files may be garbage, or if the disk is full. Does nothing
   * while a collection is running, or the delay after the previous collection has not passed.
   */
  collectWhenDue({ isFull }: { readonly isFull: boolean }): void {
    const { values } = this.#parts
    if (!this.#mayCollect || this.#stepDebt > 0) return
    if (!isFull && !values.needsCollection) return
    this.#collecting = this.#collect(async () => {
      const isComplete = await this.#removeSparse()
      if (isComplete) values.markCollected()
    })
  }

  /**
   * Frees the files that are worth rewriting, if the engine is idle or has not collected for
   * minutes. Call it every `IDLE_CHECK_MS`.
   */
  check(): void {
    const isBusy = this.#recentGroups >= IDLE_GROUPS_MAX
    this.#recentGroups = 0
    this.#checksSinceScan++
    this.#stepDebt = Math.max(0, this.#stepDebt - STEPS_PER_CHECK_MIN)
    if (isBusy && this.#checksSinceScan < BUSY_CHECKS_MIN) return
    if (!this.#mayCollect || !this.#mayHaveGarbage) return
    this.#mayHaveGarbage = false
    this.#collecting = this.#collect(async () => {
      const isComplete = await this.#removeWasteful()
      if (!isComplete) this.#mayHaveGarbage = true
    })
  }

  /** Stops collecting, and waits for a running collection. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#collecting
  }

  get #mayCollect(): boolean {
    return !this.#isClosed && this.#collecting === undefined
  }

  async #collect(work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      // Damage is reported when the value is read, not here.
      if (isDamage(error)) {
        this.#hasFoundDamage = true
        this.#parts.values.markCollected()
      } else {
        this.#parts.failStop.fail(error)
      }
    } finally {
      this.#collecting = undefined
    }
  }

  /** Frees the files that are mostly garbage or unused. Returns false if it stopped early. */
  async #removeSparse(): Promise<boolean> {
    const { values } = this.#parts
    const { newest } = values
    const liveBytes = await this.#countLiveBytes()
    return this.#free(values.sparseBelow(newest, liveBytes), liveBytes)
  }

  /**
   * Frees the files with significant garbage, including the newest. Returns false if it is too
   * early for that, or if it stopped early.
   */
  async #removeWasteful(): Promise<boolean> {
    const { values, move } = this.#parts
    const sizes = await values.sizes()
    const earlier = new Map([...sizes].filter(([file]) => file <= this.#newestAtStart))
    const needsCount =
      !this.#hasCountedEarlier &&
      [...earlier.values()].some((sizeBytes) => sizeBytes >= GARBAGE_BYTES_MIN)
    let files = this.#garbage.wastefulFiles(sizes)
    if (files.length === 0 && !needsCount) return true
    const allowedSteps = this.#checksSinceScan * this.#garbage.stepsPerCheck(files)
    if (allowedSteps < (this.#scanSteps ?? estimateSteps(earlier))) return false
    if (needsCount) {
      this.#hasCountedEarlier = true
      this.#garbage.addCounted(earlier, await this.#countLiveBytes())
      files = this.#garbage.wastefulFiles(sizes)
      if (files.length === 0) return true
    }
    // Finish the newest file and wait for pending commits, so that the scan finds all pointers.
    if (files.includes(values.newest)) values.endFile()
    await move([])
    return this.#freeFinished(files)
  }

  /**
   * Frees files that accept no more values. Their sizes stand in for their live bytes, which saves
   * a scan. The live bytes are counted if space is short, or after damage: a scan stops at a
   * damaged entry, and must then not have copied any values.
   */
  async #freeFinished(files: readonly number[]): Promise<boolean> {
    const sizes = await this.#parts.values.sizes()
    const fitting = await this.#filesThatFit(files, sizes)
    if (fitting.length === files.length && !this.#hasFoundDamage) return this.#free(files, sizes)
    const liveBytes = await this.#countLiveBytes()
    const emptiestFirst = files.toSorted(
      (a, b) => (liveBytes.get(a) ?? 0) - (liveBytes.get(b) ?? 0),
    )
    return this.#free(emptiestFirst, liveBytes)
  }

  /** Returns the live bytes of each file, by file number. */
  async #countLiveBytes(): Promise<FileBytes> {
    const liveBytes = new Map<number, number>()
    for await (const { pointer } of this.#scanPointers()) {
      liveBytes.set(pointer.file, (liveBytes.get(pointer.file) ?? 0) + pointer.sizeBytes)
    }
    return liveBytes
  }

  /**
   * Removes the files that have no live values, then evacuates the others. `files` must be sorted
   * emptiest first. `liveBytes` may be too high, but never too low. Returns false if there is no
   * room, or the engine is closing.
   */
  async #free(files: readonly number[], liveBytes: FileBytes): Promise<boolean> {
    if (this.#isClosed) return false
    const dead = files.filter((file) => !liveBytes.has(file))
    await this.#remove(dead)
    let rest = files.slice(dead.length)
    while (rest.length > 0) {
      const fitting = await this.#filesThatFit(rest, liveBytes)
      if (fitting.length === 0) return false
      const isComplete = await this.#evacuate(fitting, liveBytes)
      if (!isComplete) return false
      // A file with a damaged value remains, and rewriting it again would free nothing.
      this.#garbage.forget(fitting)
      rest = rest.slice(fitting.length)
    }
    return true
  }

  /**
   * Returns a prefix of `files` whose live values fit in the free space. The files' own space is
   * only freed after the move.
   */
  async #filesThatFit(files: readonly number[], liveBytes: FileBytes): Promise<readonly number[]> {
    if (files.length === 0) return files
    const sizeBytes = files.reduce((sum, file) => sum + (liveBytes.get(file) ?? 0), 0)
    const neededBytes = MOVE_SPACE_FACTOR * sizeBytes
    if (await this.#parts.space.admit(neededBytes, 'moves')) return files
    const firstHalf = files.slice(0, Math.floor(files.length / 2))
    return this.#filesThatFit(firstHalf, liveBytes)
  }

  /**
   * Moves the live values out of the files, and removes each file once its `liveBytes` are moved,
   * or at the end. Returns false if it stopped early.
   */
  async #evacuate(files: readonly number[], liveBytes: FileBytes): Promise<boolean> {
    const remainingBytes = new Map(files.map((file) => [file, liveBytes.get(file) ?? 0]))
    const batch: Move[] = []
    let batchBytes = 0
    for await (const { key, sealed, pointer } of this.#scanPointers()) {
      const { file, sizeBytes } = pointer
      const bytesBefore = remainingBytes.get(file)
      if (bytesBefore === undefined) continue
      if (this.#isClosed) return false
      const value = await this.#loadForMove(pointer)
      if (value === undefined) {
        remainingBytes.delete(file)
        continue
      }
      batch.push({ kind: 'move', key, sealed, value })
      batchBytes += sizeBytes
      remainingBytes.set(file, bytesBefore - sizeBytes)
      const isLastOfFile = bytesBefore <= sizeBytes
      if (!isLastOfFile && batchBytes < MOVE_BATCH_BYTES) continue
      const moved = await this.#parts.move(batch.splice(0))
      if (!moved.ok) return false
      batchBytes = 0
      if (!isLastOfFile) continue
      remainingBytes.delete(file)
      await this.#remove([file])
    }
    if (this.#isClosed) return false
    if (batch.length > 0) {
      const moved = await this.#parts.move(batch)
      if (!moved.ok) return false
    }
    // The remaining values of these files were replaced or deleted meanwhile.
    await this.#remove([...remainingBytes.keys()])
    return true
  }

  /**
   * Loads a value, or returns undefined if it is damaged. Its file must then stay, and readers of
   * the value get the error.
   */
  async #loadForMove(pointer: ValuePointer): Promise<Uint8Array | undefined> {
    try {
      return await this.#parts.values.load(pointer)
    } catch (error) {
      if (isDamage(error)) return undefined
      throw error
    }
  }

  /**
   * Removes files that no durable pointer refers to. Waits for earlier scans and snapshots, which
   * may still read them.
   */
  async #remove(files: readonly number[]): Promise<void> {
    if (files.length === 0) return
    await this.#parts.scansEnded()
    await this.#parts.values.remove(files)
    this.#garbage.forget(files)
  }

  /**
   * Yields every key whose value is in a file, as stored at some moment during the iteration. Stops
   * at `close`.
   */
  async *#scanPointers(): AsyncGenerator<PointerEntry> {
    let gte: Uint8Array = new Uint8Array()
    for (let steps = 1; !this.#isClosed; steps++) {
      const range = { ...ALL_KEYS, gte, limit: STEP_ENTRIES }
      const entries = await this.#parts.scan(range)
      this.#stepDebt++
      this.#scanSteps = steps
      this.#checksSinceScan = 0
      for (const { key, value: sealed } of entries) {
        const value = openSealed(key, sealed)
        if (!(value instanceof Uint8Array)) yield { key, sealed, pointer: value }
      }
      const last = entries.at(-1)
      if (last === undefined || entries.length < STEP_ENTRIES) return
      gte = keyAfter(last.key)
    }
  }
}

/** Estimates the steps of a scan from the value files of earlier runs. */
function estimateSteps(sizes: FileBytes): number {
  const totalBytes = [...sizes.values()].reduce((sum, sizeBytes) => sum + sizeBytes, 0)
  return Math.min(START_STEPS_MAX, (totalBytes - START_BYTES_EXEMPT) / START_BYTES_PER_STEP)
}
