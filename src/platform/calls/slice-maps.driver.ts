import type { RequestId } from '../../base/ids.ts'
import {
  type Condition,
  type Conflict,
  type DistributedMap,
  type MapSpace,
  type NoSpace,
  OPERATIONS_MAX,
  type OutcomeUnknown,
  type Page,
  type Unavailable,
  type Version,
  type Versioned,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanPages } from '../../base/scan.ts'

/** Error for a write to maps that have exceeded their owner's size limit. */
export type MapsFull = { readonly kind: 'full'; readonly detail: string }

type Write = {
  /** The new value, or undefined to delete the entry. */
  readonly value: Uint8Array | undefined
  readonly condition: Condition | undefined
  readonly requestId: RequestId
}

/**
 * The durable maps of slices. All maps of a blueprint share one partition key, so a single scan can
 * measure their size or delete them with the blueprint's data. Sort keys are `<map>/<key>`.
 */
export class SliceMaps {
  readonly #space: MapSpace
  readonly #newRequestId: () => RequestId
  readonly #usages = new Map<string, Usage>()

  constructor(map: DistributedMap, newRequestId: () => RequestId) {
    this.#space = map.space('slices')
    this.#newRequestId = newRequestId
  }

  get(owner: string, sortKey: string): Promise<Result<Versioned | undefined, Unavailable>> {
    return this.#space.get(owner, sortKey)
  }

  list(
    owner: string,
    prefix: string,
    options: { readonly after?: string; readonly limit?: number },
  ): Promise<Result<Page, Unavailable>> {
    return this.#space.scan(owner, prefix, options)
  }

  async write(
    owner: string,
    sortKey: string,
    { value, condition, requestId }: Write,
  ): Promise<Result<Version, Conflict | Unavailable | OutcomeUnknown | NoSpace | MapsFull>> {
    const hasRoom =
      value === undefined || (await this.#hasRoom(owner, sortKey.length + value.length))
    if (!hasRoom) {
      const detail = `The maps of ${owner} have reached the limit of ${BYTES_MAX / MB} MB. Delete entries, or keep large data in a database.`
      return err({ kind: 'full', detail })
    }
    const expected = condition === undefined ? {} : { condition }
    const operation =
      value === undefined
        ? { kind: 'delete' as const, sortKey, ...expected }
        : { kind: 'put' as const, sortKey, value, ...expected }
    const written = await this.#space.write(owner, [operation], { requestId })
    return written.ok ? ok(written.value.version) : written
  }

  /** Deletes all maps of an owner. */
  async clear(owner: string): Promise<Result<void, { readonly reason: string }>> {
    this.#usages.delete(owner)
    for (;;) {
      const page = await this.#space.scan(owner, '', { limit: OPERATIONS_MAX })
      if (!page.ok) return page
      const { entries } = page.value
      if (entries.length === 0) return ok(undefined)
      const deletions = entries.map(({ sortKey }) => ({ kind: 'delete' as const, sortKey }))
      const requestId = this.#newRequestId()
      const written = await this.#space.write(owner, deletions, { requestId })
      if (!written.ok) return err({ reason: written.error.kind })
    }
  }

  /**
   * Reports whether the owner was within its size limit when it was last measured. To keep scans
   * rare, this process measures only after every `MEASURE_AFTER_BYTES` that it is asked to write.
   * Each node can therefore exceed the limit by that amount, and again after each restart.
   */
  async #hasRoom(owner: string, bytes: number): Promise<boolean> {
    const usage = this.#usages.get(owner) ?? { bytes: 0, unmeasuredBytes: 0, measuredAtMs: 0 }
    this.#usages.set(owner, usage)
    usage.unmeasuredBytes += bytes
    const isFull = usage.bytes > BYTES_MAX
    const isDue = isFull
      ? performance.now() - usage.measuredAtMs > FULL_MEASURE_INTERVAL_MS
      : usage.unmeasuredBytes > MEASURE_AFTER_BYTES
    if (isDue) {
      usage.unmeasuredBytes = 0
      usage.measuredAtMs = performance.now()
      usage.bytes = await this.#measureBytes(owner)
    }
    return usage.bytes <= BYTES_MAX
  }

  async #measureBytes(owner: string): Promise<number> {
    let bytes = 0
    for await (const page of scanPages(this.#space, owner)) {
      // If the size cannot be measured, allow the write.
      if (!page.ok) return 0
      for (const { sortKey, value } of page.value) bytes += sortKey.length + value.length
    }
    return bytes
  }
}

/** The last measured size of an owner's maps, and what this node was asked to write since. */
type Usage = { bytes: number; unmeasuredBytes: number; measuredAtMs: number }

const MB = 1_000_000

/**
 * Size limit per blueprint, enough for a million small records. The records are replicated, and are
 * copied again after a node outage.
 */
const BYTES_MAX = 256 * MB
const MEASURE_AFTER_BYTES = 16 * MB
/** How often full maps are measured again, to notice that entries were deleted. */
const FULL_MEASURE_INTERVAL_MS = 5_000
