import { showBytes } from '../../base/quantity.ts'
import { ok } from '../../base/result.ts'
import { type Outcome, refuse } from '../refusal.ts'
import type { Partition } from './partition.ts'
import type { Usage } from './records.ts'
import { addUsage, NO_USAGE, readUsage } from './usage.ts'

/** About what the records of an object take. Without it empty objects could fill the disks. */
const RECORD_BYTES = 256

/** How long the writes of other nodes may go unnoticed. */
const USAGE_AGE_MS_MAX = 1_000

/** What counts against the quota. */
export function chargedBytes({ objects, sizeBytes, uploads, uploadBytes }: Usage): number {
  return sizeBytes + uploadBytes + (objects + uploads) * RECORD_BYTES
}

/**
 * Keeps the buckets of a blueprint within its quota. It knows the uploads of this node, and what
 * other nodes had stored a second ago.
 */
export class Quota {
  limitBytes = 0
  readonly #partition: Partition
  /** The bytes in use at the last read. */
  #usedBytes = 0
  #reservedBytes = 0
  /** The bytes that this node has stored since the last read. */
  #storedBytes = 0
  #readMs = Number.NEGATIVE_INFINITY
  #reading: Promise<Outcome> | undefined

  constructor(partition: Partition) {
    this.#partition = partition
  }

  /**
   * Runs `store` if there is room for `sizeBytes`. `replacedBytes` is asked only when there is
   * none, so that a full bucket can still be overwritten.
   */
  async within<Value>(
    sizeBytes: number,
    replacedBytes: () => Promise<Outcome<number | undefined>>,
    store: () => Promise<Outcome<Value>>,
  ): Promise<Outcome<Value>> {
    const isOld = Math.abs(this.#partition.host.nowMs() - this.#readMs) > USAGE_AGE_MS_MAX
    if (isOld || !this.#hasRoom(sizeBytes)) {
      this.#reading ??= this.#read().finally(() => {
        this.#reading = undefined
      })
      const read = await this.#reading
      if (!read.ok) return read
    }
    if (!this.#hasRoom(sizeBytes)) {
      const replaced = await replacedBytes()
      if (!replaced.ok) return replaced
      const growthBytes = sizeBytes - (replaced.value ?? 0)
      const isNoLarger = replaced.value !== undefined && growthBytes <= 0
      if (!isNoLarger && !this.#hasRoom(growthBytes)) return this.#exceeded(sizeBytes)
    }
    this.#reservedBytes += sizeBytes
    try {
      const stored = await store()
      if (stored.ok) this.#storedBytes += sizeBytes + RECORD_BYTES
      return stored
    } finally {
      this.#reservedBytes -= sizeBytes
    }
  }

  #hasRoom(sizeBytes: number): boolean {
    return this.#takenBytes + sizeBytes <= this.limitBytes
  }

  get #takenBytes(): number {
    return this.#usedBytes + this.#storedBytes + this.#reservedBytes
  }

  async #read(): Promise<Outcome> {
    const includedBytes = this.#storedBytes
    const buckets = await readUsage(this.#partition)
    if (!buckets.ok) return buckets
    this.#usedBytes = chargedBytes(buckets.value.reduce(addUsage, NO_USAGE))
    this.#storedBytes -= includedBytes
    this.#readMs = this.#partition.host.nowMs()
    return ok(undefined)
  }

  #exceeded(sizeBytes: number): Outcome<never> {
    const [taken, limit, size] = [this.#takenBytes, this.limitBytes, sizeBytes].map(showBytes)
    return refuse(
      'QuotaExceeded',
      `The buckets of ${this.#partition.blueprint} use ${taken} of ${limit}, so another ` +
        `${size} would exceed the quota. Delete objects, or raise the quota setting in ` +
        "the blueprint's [services.files] table.",
    )
  }
}
