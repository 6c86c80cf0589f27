import { showBytes } from '../../base/quantity.ts'
import { ok } from '../../base/result.ts'
import { refuse, type S3Result } from '../refusal.ts'
import type { Partition } from './partition.ts'
import type { Usage } from './records.ts'
import { addUsage, NO_USAGE, readUsage } from './usage.ts'

/**
 * Approximate record overhead per object or multipart upload. It is charged so that empty objects
 * cannot fill the disks.
 */
const RECORD_BYTES = 256

/** Maximum age of the cached usage, and so the longest delay in seeing other nodes' writes. */
const USAGE_AGE_MS_MAX = 1_000

/** Returns the number of bytes that count against the quota. */
export function chargedBytes({ objects, sizeBytes, uploads, uploadBytes }: Usage): number {
  return sizeBytes + uploadBytes + (objects + uploads) * RECORD_BYTES
}

/**
 * Enforces a blueprint's storage quota. It tracks this node's uploads immediately, and other nodes'
 * writes with a delay of up to a second.
 */
export class Quota {
  limitBytes = 0
  readonly #partition: Partition
  /** Usage at the last refresh. */
  #usedBytes = 0
  #reservedBytes = 0
  /** Bytes that this node has stored since the last refresh. */
  #storedBytes = 0
  #refreshedMs = Number.NEGATIVE_INFINITY
  #refreshing: Promise<S3Result> | undefined

  constructor(partition: Partition) {
    this.#partition = partition
  }

  /**
   * Runs `store` if the quota has room for `sizeBytes`. Otherwise checks only the growth over the
   * data that `store` replaces, so that objects can still be overwritten when the quota is used up.
   * `readReplacedBytes` resolves with the size of that data, or undefined if there is none.
   */
  async withReservation<Value>(
    sizeBytes: number,
    readReplacedBytes: () => Promise<S3Result<number | undefined>>,
    store: () => Promise<S3Result<Value>>,
  ): Promise<S3Result<Value>> {
    const isStale = Math.abs(this.#partition.host.nowMs() - this.#refreshedMs) > USAGE_AGE_MS_MAX
    if (isStale || !this.#hasRoom(sizeBytes)) {
      this.#refreshing ??= this.#refresh().finally(() => {
        this.#refreshing = undefined
      })
      const refreshed = await this.#refreshing
      if (!refreshed.ok) return refreshed
    }
    if (!this.#hasRoom(sizeBytes)) {
      const replaced = await readReplacedBytes()
      if (!replaced.ok) return replaced
      const growthBytes = sizeBytes - (replaced.value ?? 0)
      const needsRoom = replaced.value === undefined || growthBytes > 0
      if (needsRoom && !this.#hasRoom(growthBytes)) return this.#exceeded(sizeBytes)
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
    return this.#totalBytes + sizeBytes <= this.limitBytes
  }

  get #totalBytes(): number {
    return this.#usedBytes + this.#storedBytes + this.#reservedBytes
  }

  async #refresh(): Promise<S3Result> {
    const includedBytes = this.#storedBytes
    const buckets = await readUsage(this.#partition)
    if (!buckets.ok) return buckets
    this.#usedBytes = chargedBytes(buckets.value.reduce(addUsage, NO_USAGE))
    this.#storedBytes -= includedBytes
    this.#refreshedMs = this.#partition.host.nowMs()
    return ok(undefined)
  }

  #exceeded(sizeBytes: number): S3Result<never> {
    const [total, limit, size] = [this.#totalBytes, this.limitBytes, sizeBytes].map(showBytes)
    return refuse(
      'QuotaExceeded',
      `The buckets of ${this.#partition.blueprint} use ${total} of ${limit}, so another ` +
        `${size} would exceed the quota. Delete objects, or raise the quota setting in ` +
        "the blueprint's [services.files] table.",
    )
  }
}
