import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../base/concurrently.ts'
import type { PartitionId } from '../../base/ids.ts'
import { errorMessage, showCount } from '../../base/text.ts'
import type { ChunkMaintenance } from '../blob/chunk-maintenance.driver.ts'
import { type ChunkPlacement, PARTITIONS } from '../blob/index.ts'
import { describeFailure } from '../blob/offload/index.ts'
import type { RecordRepair } from '../map/repair/record-repair.driver.ts'
import type { Report } from '../report.ts'
import type { NodeCheck, RecordKey } from './verifier.ts'

export type LocalCheckOptions = {
  readonly maintenance: ChunkMaintenance
  readonly placement: ChunkPlacement
  readonly records: RecordRepair
  readonly report: Report
}

/**
 * Partitions checked concurrently on disk: one is hashed while another is read. More would take
 * disk bandwidth from clients.
 */
const PARTITION_CONCURRENCY = 2

/** Partitions checked concurrently in the object store. Each downloads one chunk at a time. */
const DOWNLOAD_CONCURRENCY = 4

/** Poll interval. The background jobs that a check waits for do not advance faster than this. */
const POLL_MS = 250

/** Time without a fetched chunk after which the check stops waiting for repairs or references. */
const STALLED_MS = 30_000

/** Maximum reported problems. They usually share one cause, so a few are enough. */
const PROBLEMS_MAX = 5

/** Maximum length of a reported problem, which keeps the progress report small. */
const PROBLEM_LENGTH_MAX = 1_000

type Progress = { -readonly [K in keyof NodeCheck]: NodeCheck[K] }

/** Reads all records and chunks of this node at full speed, and waits for their repair. */
export class LocalCheck {
  readonly #options: LocalCheckOptions
  #progress = newProgress('none')
  #damagedKeys: readonly RecordKey[] = []
  #running: Promise<void> | undefined

  constructor(options: LocalCheckOptions) {
    this.#options = options
  }

  get progress(): NodeCheck {
    const { repair, offload } = this.#options.maintenance
    const localBytes = repair.inventories.reduce((sum, { tally }) => sum + tally.bytes, 0)
    const chunkBytes = localBytes + (offload?.status.offloadedBytes ?? 0)
    // After the check, the live count includes new chunks that the node has not tried to fetch yet.
    const isDone = this.#progress.state === 'done'
    const missingChunks = isDone ? this.#progress.missingChunks : repair.totals.missing
    return { ...this.#progress, chunkBytes, missingChunks }
  }

  /**
   * The first few keys for which the latest check found no good copy. Empty once no record is
   * damaged.
   */
  get damagedKeys(): readonly RecordKey[] {
    return this.#options.records.health().damaged === 0 ? [] : this.#damagedKeys
  }

  /** Starts a check, unless a check is already running. */
  start(signal: AbortSignal): void {
    if (this.#running !== undefined) return
    this.#progress = newProgress('records')
    this.#running = this.#run(signal)
      .catch((cause) => this.#addProblem(cause))
      .finally(() => {
        this.#progress.missingChunks = this.progress.missingChunks
        this.#progress.state = 'done'
        this.#running = undefined
        if (!signal.aborted) this.#log()
      })
  }

  /** Resolves when no check is running. To stop a check, abort the signal passed to `start`. */
  async ended(): Promise<void> {
    await this.#running
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { maintenance, placement } = this.#options
    const progress = this.#progress
    // Every node notes the partitions that it leads at the start, so that a later failover leaves
    // no partition unchecked.
    const ledPartitions = new Set(PARTITIONS.filter((partition) => placement.leads(partition)))
    const fetchedBefore = maintenance.fetcher.fetched
    await this.#checkRecords(signal)
    progress.state = 'chunks'
    const isIndexed = await this.#waitUntil(() => maintenance.isIndexed, signal)
    if (!isIndexed) {
      return this.#addProblem(
        'chunks cannot be checked yet, because older chunks are still being indexed',
      )
    }
    await this.#checkObjects(ledPartitions, signal)
    await this.#checkChunks(signal)
    progress.state = 'repair'
    const isStillExpecting = maintenance.repair.watchExpected()
    const hasRepairFinished = await this.#waitUntil(
      () => !isStillExpecting() && !maintenance.repair.totals.isCatchingUp,
      signal,
    )
    if (!hasRepairFinished) this.#addProblem('chunk repair is not making progress')
    progress.repairedChunks = maintenance.fetcher.fetched - fetchedBefore
    maintenance.sweeper.schedule()
  }

  async #checkRecords(signal: AbortSignal): Promise<void> {
    const progress = this.#progress
    const afterPage = async (sizeBytes: number) => {
      progress.bytes += sizeBytes
    }
    const result = await this.#options.records.verify({ signal, afterPage })
    progress.records = result.checked
    progress.repairedRecords = result.repaired
    progress.damagedRecords = result.damaged
    this.#damagedKeys = result.damagedKeys
    if (result.uncompared > 0) {
      this.#addProblem(
        `${showCount(result.uncompared, 'partition was', 'partitions were')} not compared with all replicas`,
      )
    }
  }

  /**
   * Checks the offloaded chunks. Stops at the first error, since each failure could take minutes.
   */
  async #checkObjects(ledPartitions: ReadonlySet<PartitionId>, signal: AbortSignal): Promise<void> {
    const { maintenance } = this.#options
    const afterChunk = (sizeBytes: number) => this.#countChunk(sizeBytes)
    // A node without an object store checks all its partitions, since it cannot serve any of their
    // offloaded chunks.
    const used = [...(await maintenance.usedPartitions())]
    const partitions = used.filter(
      (partition) => ledPartitions.has(partition) || !maintenance.offload,
    )
    try {
      await maintenance.offload?.checkStore()
      await concurrently(partitions, DOWNLOAD_CONCURRENCY, (partition) =>
        maintenance.objectScrubber.scrub(partition, { signal, readsContent: true, afterChunk }),
      )
    } catch (cause) {
      this.#addProblem(describeFailure(cause).replace(/\.$/, ''))
    }
  }

  async #countChunk(sizeBytes: number): Promise<void> {
    this.#progress.chunks++
    this.#progress.bytes += sizeBytes
  }

  async #checkChunks(signal: AbortSignal): Promise<void> {
    const { maintenance } = this.#options
    const afterChunk = (sizeBytes: number) => this.#countChunk(sizeBytes)
    await concurrently(
      await maintenance.usedPartitions(),
      PARTITION_CONCURRENCY,
      async (partition) => {
        signal.throwIfAborted()
        try {
          const isComplete = await maintenance.scrubber.scrub(partition, { signal, afterChunk })
          if (!isComplete) this.#addProblem('some chunk references could not be checked')
        } catch (cause) {
          this.#addProblem(cause)
        }
      },
    )
  }

  /** Waits for `isDone`. Resolves with false if no chunk was fetched for `STALLED_MS`. */
  async #waitUntil(isDone: () => boolean, signal: AbortSignal): Promise<boolean> {
    const { fetcher } = this.#options.maintenance
    let fetched = fetcher.fetched
    let lastProgressMs = performance.now()
    while (!isDone()) {
      if (fetcher.fetched > fetched) lastProgressMs = performance.now()
      fetched = fetcher.fetched
      if (performance.now() - lastProgressMs > STALLED_MS) return false
      await sleep(POLL_MS, undefined, { signal })
    }
    return true
  }

  #addProblem(cause: unknown): void {
    const reason = errorMessage(cause).slice(0, PROBLEM_LENGTH_MAX)
    const problems = new Set([...this.#progress.problems, reason])
    this.#progress.problems = [...problems].slice(0, PROBLEMS_MAX)
  }

  #log(): void {
    const { state: _, ...result } = this.progress
    const errorCount = result.damagedRecords + result.missingChunks + result.problems.length
    this.#options.report(
      errorCount > 0 ? 'warn' : 'info',
      'data verification finished on this node',
      result,
    )
  }
}

function newProgress(state: NodeCheck['state']): Progress {
  return {
    state,
    records: 0,
    chunks: 0,
    bytes: 0,
    chunkBytes: 0,
    repairedRecords: 0,
    repairedChunks: 0,
    damagedRecords: 0,
    missingChunks: 0,
    problems: [],
  }
}
