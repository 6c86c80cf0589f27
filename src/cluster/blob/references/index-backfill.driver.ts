import { randomUUID } from 'node:crypto'
import { concurrently } from '../../../base/concurrently.ts'
import type { Digest, PartitionId, RequestId } from '../../../base/ids.ts'
import type { ControlStore } from '../../../base/port.ts'
import type { Report } from '../../report.ts'
import type { BlobMap } from '../blob-map.ts'
import { decodeFirstPage, MANIFEST_SPACE, pageKey, REFERENCES_KEY } from '../manifest.ts'
import type { ChunkIndex } from './chunk-index.driver.ts'

/**
 * Control key that exists once every blob has its chunk references. A recovery removes it. Its
 * value is JSON with the field `unreferencedBytes`, the size of the blobs that can never be
 * deleted.
 */
export const INDEXED_KEY = 'cluster/chunks-indexed'

export type IndexBackfillOptions = {
  readonly map: BlobMap
  readonly index: ChunkIndex
  readonly control: Pick<ControlStore, 'get' | 'write'>
  /** Reports whether no member can still write a blob without chunk references. */
  readonly mayBackfill: () => boolean
  /** Reports whether this node runs the backfill. Two nodes can safely run it concurrently. */
  readonly isCoordinator: () => boolean
  /** Returns the partitions that may have manifests. */
  readonly partitions: () => Promise<readonly PartitionId[]>
  /** Callback that runs when `state` changes. */
  readonly changed: () => void
  readonly report: Report
}

/**
 * Number of partitions processed concurrently, with one call each. It is low so that deploys take
 * priority.
 */
const PARTITION_CONCURRENCY = 8

/**
 * Writes chunk references for the blobs of earlier releases, and tracks whether all blobs have
 * them.
 */
export class IndexBackfill {
  readonly #options: IndexBackfillOptions
  /**
   * The partitions that this node has finished, each with the size of its blobs that have no blob
   * references.
   */
  readonly #finishedPartitions = new Map<PartitionId, number>()
  #state: 'unknown' | 'pending' | 'complete' = 'unknown'
  #unreferencedBytes = 0

  constructor(options: IndexBackfillOptions) {
    this.#options = options
  }

  /** The backfill state. It is `unknown` until the control state has been read. */
  get state(): 'unknown' | 'pending' | 'complete' {
    return this.#state
  }

  /**
   * Total size of the chunked blobs that had no blob references during the backfill, such as the
   * blobs of earlier releases. They are kept permanently. Valid once the state is `complete`.
   */
  get unreferencedBytes(): number {
    return this.#unreferencedBytes
  }

  /** Reads the state, and runs the backfill if it is due. Call it regularly. */
  async advance(signal: AbortSignal): Promise<void> {
    const { control, mayBackfill, isCoordinator, changed } = this.#options
    if (this.#state === 'complete') return
    if (this.#state === 'pending' && !mayBackfill()) return
    const found = await untilAborted(control.get(INDEXED_KEY), signal)
    if (!found?.ok) return
    const state = found.value === undefined ? 'pending' : 'complete'
    if (found.value !== undefined) {
      this.#unreferencedBytes = JSON.parse(found.value.value).unreferencedBytes
    }
    const hasChanged = state !== this.#state
    this.#state = state
    if (hasChanged) changed()
    if (state === 'complete' || !mayBackfill() || !isCoordinator()) return
    const isFinished = await this.#backfill(signal)
    // Read the state again, which is now `complete`.
    if (isFinished) await this.advance(signal)
  }

  /**
   * Adds the missing chunk references for all manifests in a partition. Returns the size of the
   * partition's blobs that have no blob references, or undefined if the call must be retried.
   */
  async indexPartition(partition: PartitionId, signal: AbortSignal): Promise<number | undefined> {
    const blobs = await this.#listChunkedBlobs(partition)
    if (blobs === undefined) return undefined
    let unreferencedBytes = 0
    for (const [digest, { sizeBytes, isReferenced }] of blobs) {
      if (signal.aborted) return undefined
      const ensured = await this.#options.index.ensure(digest)
      if (!ensured.ok) return undefined
      if (!isReferenced) unreferencedBytes += sizeBytes
    }
    return unreferencedBytes
  }

  async #backfill(signal: AbortSignal): Promise<boolean> {
    const { control, partitions, report } = this.#options
    const remaining = (await partitions()).filter(
      (partition) => !this.#finishedPartitions.has(partition),
    )
    let hasFailed = false
    await concurrently(remaining, PARTITION_CONCURRENCY, async (partition) => {
      if (hasFailed || signal.aborted) return
      const bytes = await this.indexPartition(partition, signal)
      if (bytes === undefined) hasFailed = true
      else this.#finishedPartitions.set(partition, bytes)
    })
    if (hasFailed || signal.aborted) return false
    const unreferencedBytes = [...this.#finishedPartitions.values()].reduce(
      (sum, bytes) => sum + bytes,
      0,
    )
    const value = JSON.stringify({ unreferencedBytes })
    const requestId = `index-${randomUUID()}` as RequestId
    const writing = control.write([{ kind: 'put', key: INDEXED_KEY, value }], { requestId })
    const written = await untilAborted(writing, signal)
    if (!written?.ok) return false
    if (this.#finishedPartitions.size > 0) {
      report('info', 'finished recording chunk references', { unreferencedBytes })
    }
    return true
  }

  /**
   * Lists the partition's chunked blobs. Reads from the primary, so that no committed manifest is
   * missed.
   */
  async #listChunkedBlobs(partition: PartitionId) {
    const blobs = new Map<Digest, { readonly sizeBytes: number; isReferenced: boolean }>()
    const query = { spaces: [MANIFEST_SPACE], isInverted: false, since: undefined }
    let after: string | undefined
    do {
      const page = await this.#options.map.transfer.page(partition, { ...query, after })
      if (!page.ok || page.value === undefined) return undefined
      for (const { partitionKey, sortKey, value } of page.value.entries) {
        const digest = partitionKey as Digest
        // A blob's first page sorts before its references, so a chunked blob is already in `blobs`.
        const chunkedBlob = blobs.get(digest)
        if (sortKey === REFERENCES_KEY && chunkedBlob !== undefined) chunkedBlob.isReferenced = true
        if (sortKey !== pageKey(0)) continue
        const { blob, inline } = decodeFirstPage(digest, value)
        if (!inline) blobs.set(digest, { sizeBytes: blob.sizeBytes, isReferenced: false })
      }
      after = page.value.next
    } while (after !== undefined)
    return blobs
  }
}

/**
 * Waits for `work`, or returns undefined on abort. This lets a node without a quorum stop without
 * waiting for a timeout.
 */
function untilAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  if (signal.aborted) return Promise.resolve(undefined)
  const { promise, resolve, reject } = Promise.withResolvers<T | undefined>()
  const abort = () => resolve(undefined)
  signal.addEventListener('abort', abort)
  work.then(resolve, reject)
  return promise.finally(() => signal.removeEventListener('abort', abort))
}
