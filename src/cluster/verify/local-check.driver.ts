import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../../base/concurrently.ts'
import type { PartitionId } from '../../base/ids.ts'
import { errorMessage, showCount } from '../../base/text.ts'
import type { ChunkMaintenance } from '../blob/chunk-maintenance.driver.ts'
import { type ChunkPlacement, PARTITIONS } from '../blob/index.ts'
import { describeFailure } from '../blob/offload/chunk-objects.driver.ts'
import type { RecordRepair } from '../map/repair/record-repair.driver.ts'
import type { Report } from '../report.ts'
import type { NodeCheck, RecordKey } from './verifier.ts'

export type LocalCheckOptions = {
  readonly maintenance: ChunkMaintenance
  readonly placement: ChunkPlacement
  readonly records: RecordRepair
  readonly report: Report
}

/** One is hashed while the other is read; more would take the disk from clients. */
const PARTITIONS_AT_ONCE = 2

/** Each downloads one chunk at a time. */
const DOWNLOADS_AT_ONCE = 4

/** The jobs that a check waits for take their steps no faster. */
const POLL_MS = 250

/** How long the check waits for repairs or references without seeing any progress. */
const STALLED_MS = 30_000

/** Problems mostly have one cause, so a few are enough. */
const PROBLEMS_MAX = 5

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
    return { ...this.#progress, chunkBytes, missingChunks: repair.totals.missing }
  }

  /** The first records of which the latest check found no good copy, unless all were replaced. */
  get damagedKeys(): readonly RecordKey[] {
    return this.#options.records.health().damaged === 0 ? [] : this.#damagedKeys
  }

  /** Does nothing while a check runs. */
  start(signal: AbortSignal): void {
    if (this.#running !== undefined) return
    this.#progress = newProgress('records')
    this.#running = this.#run(signal)
      .catch((cause) => this.#addProblem(cause))
      .finally(() => {
        this.#progress.state = 'done'
        this.#running = undefined
        if (!signal.aborted) this.#log()
      })
  }

  /** Resolves when no check runs; the signal ends it. */
  async ended(): Promise<void> {
    await this.#running
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { maintenance, placement } = this.#options
    const progress = this.#progress
    // All nodes begin at the same time, so a later change of primaries leaves no partition out.
    const led = new Set(PARTITIONS.filter((partition) => placement.leads(partition)))
    const fetchedBefore = maintenance.fetcher.fetched
    await this.#checkRecords(signal)
    progress.state = 'chunks'
    if (!(await this.#waitUntil(() => maintenance.isIndexed, signal))) {
      return this.#addProblem(
        'chunks cannot be checked yet, because older chunks are still being indexed',
      )
    }
    await this.#checkObjects(led, signal)
    await this.#checkChunks(signal)
    progress.state = 'repair'
    if (!(await this.#waitUntil(() => !maintenance.repair.totals.isCatchingUp, signal))) {
      this.#addProblem('chunk repair is not making progress')
    }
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

  /** Ends with the first refusal of the store, since each further one could take minutes. */
  async #checkObjects(led: ReadonlySet<PartitionId>, signal: AbortSignal): Promise<void> {
    const { maintenance } = this.#options
    const afterChunk = (sizeBytes: number) => this.#countChunk(sizeBytes)
    // A node without the store cannot serve the content of any partition that it holds.
    const used = [...(await maintenance.usedPartitions())]
    const partitions = used.filter((partition) => led.has(partition) || !maintenance.offload)
    try {
      await maintenance.offload?.checkStore()
      await concurrently(partitions, DOWNLOADS_AT_ONCE, (partition) =>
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
      PARTITIONS_AT_ONCE,
      async (partition) => {
        signal.throwIfAborted()
        try {
          if (await maintenance.scrubber.scrub(partition, { signal, afterChunk })) return
          this.#addProblem('some chunk references could not be checked')
        } catch (cause) {
          this.#addProblem(cause)
        }
      },
    )
  }

  /** False if it gives up, because no chunk was fetched for a long time. */
  async #waitUntil(isDone: () => boolean, signal: AbortSignal): Promise<boolean> {
    const { fetcher } = this.#options.maintenance
    let fetched = fetcher.fetched
    for (let sinceMs = performance.now(); !isDone(); ) {
      if (fetcher.fetched > fetched) sinceMs = performance.now()
      fetched = fetcher.fetched
      if (performance.now() - sinceMs > STALLED_MS) return false
      await sleep(POLL_MS, undefined, { signal })
    }
    return true
  }

  #addProblem(cause: unknown): void {
    const reason = errorMessage(cause).slice(0, 1_000)
    const problems = new Set([...this.#progress.problems, reason])
    this.#progress.problems = [...problems].slice(0, PROBLEMS_MAX)
  }

  #log(): void {
    const { state: _, ...result } = this.progress
    const faults = result.damagedRecords + result.missingChunks + result.problems.length
    this.#options.report(
      faults > 0 ? 'warn' : 'info',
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
