/**
 * Estimates the garbage in each value file, and decides when freeing it is worth reading all keys.
 * The estimates only select files. A wrong estimate cannot lose a value.
 */
import type { ValuePointer } from './sealed-value.ts'

/** Byte counts by file number. */
export type FileBytes = ReadonlyMap<number, number>

/**
 * Minimum garbage, as a share of the file and in bytes, for which a file is rewritten. Less does
 * not justify rewriting the file's live values.
 */
const GARBAGE_SHARE_MIN = 0.1
export const GARBAGE_BYTES_MIN = 256 * 1_024

/**
 * Steps of a collection that each check allows. They take under 1% of a core at the minimum, and
 * under 10% at the maximum.
 */
export const STEPS_PER_CHECK_MIN = 20
const STEPS_PER_CHECK_MAX = 300

/** Garbage that justifies one step for each check. About 5 MB reach the maximum. */
const GARBAGE_BYTES_PER_STEP = 16 * 1_024

export class GarbageEstimate {
  readonly #garbageBytes = new Map<number, number>()

  /** Records a value that was replaced or deleted. */
  add({ file, sizeBytes }: ValuePointer): void {
    this.#garbageBytes.set(file, this.#bytesOf(file) + sizeBytes)
  }

  /** Raises the estimates to the garbage that a count of the live values has found. */
  addCounted(sizes: FileBytes, liveBytes: FileBytes): void {
    for (const [file, sizeBytes] of sizes) {
      const countedBytes = sizeBytes - (liveBytes.get(file) ?? 0)
      this.#garbageBytes.set(file, Math.max(countedBytes, this.#bytesOf(file)))
    }
  }

  forget(files: Iterable<number>): void {
    for (const file of files) this.#garbageBytes.delete(file)
  }

  /** Returns the files that are worth rewriting, emptiest first. */
  wastefulFiles(sizes: FileBytes): number[] {
    return [...sizes]
      .filter(([file, sizeBytes]) => {
        return this.#bytesOf(file) >= Math.max(GARBAGE_BYTES_MIN, GARBAGE_SHARE_MIN * sizeBytes)
      })
      .map(([file, sizeBytes]) => ({ file, liveBytes: sizeBytes - this.#bytesOf(file) }))
      .sort((a, b) => a.liveBytes - b.liveBytes)
      .map(({ file }) => file)
  }

  /** Returns the steps that each check allows for freeing these files. More garbage allows more. */
  stepsPerCheck(files: readonly number[]): number {
    const garbageBytes = files.reduce((sum, file) => sum + this.#bytesOf(file), 0)
    const steps = garbageBytes / GARBAGE_BYTES_PER_STEP
    return Math.min(STEPS_PER_CHECK_MAX, Math.max(STEPS_PER_CHECK_MIN, steps))
  }

  #bytesOf(file: number): number {
    return this.#garbageBytes.get(file) ?? 0
  }
}
