import { getSpace, type SpaceReport } from '../../api-types/space.ts'
import type { Job, Jobs } from '../../base/jobs.ts'
import { ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import {
  type AdminMethod,
  defineAdminMethod,
  type Hosting,
  type Metrics,
} from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import type { SearchParts } from '../search/search.ts'
import { type InventoryParts, takeInventory } from './inventory.ts'
import { SpaceHistory } from './space-history.ts'
import { showSpace } from './space-metrics.ts'
import { reportOf, sampleOf } from './space-report.ts'

type Parts = Omit<InventoryParts, 'searchSpace' | 'caches'> & {
  readonly hosting: Pick<Hosting, 'disks'> | undefined
  readonly metrics: Metrics
  readonly jobs: Jobs
}

/** The history has a sample for each hour. */
const INTERVAL_MS = 60 * 60_000

/** Leaves the time after a start to builds, and to the index's first check. */
const FIRST_RUN_MS = 60_000

/** Scrapes renew an older measurement, so only a node that is monitored measures this often. */
const SCRAPED_INTERVAL_MS = 10 * 60_000

/** Metrics outlast a sweep of the index or a failed run, but then show nothing instead of old sizes. */
const SHOWN_MS_MAX = 3 * INTERVAL_MS

/** Measures what takes the space: hourly for the history, for the metrics, and on request. */
export class SpaceMonitor {
  readonly #parts: Parts & InventoryParts
  readonly #refreshIndex: SearchParts['refresh']
  readonly #history: SpaceHistory
  readonly #job: Job
  readonly #measurements = new SingleFlight<Result<SpaceReport, Refusal>>()
  readonly #closing = new AbortController()
  /** The latest report for which the index was complete. */
  #complete: SpaceReport | undefined
  /** When the latest measurement began. Until the first, when this service started. */
  #attemptedMs: number

  constructor(
    parts: Parts,
    search: Pick<SearchParts, 'space' | 'refresh'>,
    caches: InventoryParts['caches'],
  ) {
    this.#parts = { ...parts, searchSpace: search.space, caches }
    this.#refreshIndex = search.refresh
    this.#history = new SpaceHistory(parts.store, search.space)
    this.#attemptedMs = parts.store.nowMs()
    this.#job = parts.jobs.add({
      name: 'space-measurement',
      intervalMs: INTERVAL_MS,
      run: () => this.measure(),
      failure: 'the used space could not be measured',
      backOff: { firstMs: FIRST_RUN_MS, maxMs: SCRAPED_INTERVAL_MS },
    })
    showSpace(parts.metrics, () => this.#forScrape())
  }

  open(): void {
    this.#job.start(FIRST_RUN_MS)
  }

  close(): void {
    this.#closing.abort()
  }

  /** Concurrent callers share a measurement, which includes every write before their call. */
  measure(): Promise<Result<SpaceReport, Refusal>> {
    return this.#measurements.of('', () => this.#measure())
  }

  async #measure(): Promise<Result<SpaceReport, Refusal>> {
    const { store, hosting, repositories } = this.#parts
    this.#attemptedMs = store.nowMs()
    const isIndexing = await this.#refreshIndex()
    const inventory = await takeInventory(this.#parts, this.#closing.signal)
    if (!inventory.ok) return inventory
    const history = await this.#history.read()
    if (!history.ok) return history
    const disks = (await hosting?.disks?.()) ?? []
    const measurement = { ...inventory.value, timeMs: store.nowMs(), isIndexing, disks }
    await this.#history.add(sampleOf(measurement), history.value)
    const report = reportOf(measurement, history.value, repositories)
    if (!isIndexing) this.#complete = { ...report, history: [] }
    return ok(report)
  }

  /** A scrape never waits for a measurement, which needs other nodes. */
  #forScrape(): SpaceReport | undefined {
    const ageOf = (timeMs: number) => Math.abs(this.#parts.store.nowMs() - timeMs)
    if (ageOf(this.#attemptedMs) >= SCRAPED_INTERVAL_MS) {
      this.#attemptedMs = this.#parts.store.nowMs()
      this.#job.wake()
    }
    const report = this.#complete
    return report && ageOf(report.measuredMs) < SHOWN_MS_MAX ? report : undefined
  }
}

/** The getter is called for each request, since the service may be started again. */
export function spaceMethod(monitor: () => SpaceMonitor): AdminMethod {
  return defineAdminMethod(getSpace, () => monitor().measure())
}
