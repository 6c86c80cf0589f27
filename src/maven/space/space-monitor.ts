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
import { registerSpaceMetrics } from './space-metrics.ts'
import { reportOf, sampleOf } from './space-report.ts'

type Parts = Omit<InventoryParts, 'searchSpace' | 'caches'> & {
  readonly hosting: Pick<Hosting, 'disks'>
  readonly metrics: Metrics
  readonly jobs: Jobs
}

/** Measurement interval. The history stores one sample per hour. */
const INTERVAL_MS = 60 * 60_000

/** Delay of the first measurement, which lets builds and the first index check go first. */
const FIRST_RUN_MS = 60_000

/**
 * Age at which a metrics scrape triggers a new measurement. Only monitored nodes measure this
 * often.
 */
const SCRAPED_INTERVAL_MS = 10 * 60_000

/**
 * Maximum age of the report in the metrics. It is long enough to outlast an index sweep or a failed
 * run. After that the metrics are absent instead of stale.
 */
const REPORT_AGE_MS_MAX = 3 * INTERVAL_MS

/** Measures space usage: hourly for the history, for metrics scrapes, and on request. */
export class SpaceMonitor {
  readonly #parts: Parts & InventoryParts
  readonly #refreshIndex: SearchParts['refresh']
  readonly #history: SpaceHistory
  readonly #job: Job
  readonly #measurements = new SingleFlight<Result<SpaceReport, Refusal>>()
  readonly #closing = new AbortController()
  /** Latest report that was measured with a complete index. */
  #latestCompleteReport: SpaceReport | undefined
  /** Start time of the latest measurement, or of this service before the first measurement. */
  #attemptedMs: number

  constructor(
    parts: Parts,
    search: Pick<SearchParts, 'space' | 'refresh'>,
    caches: InventoryParts['caches'],
  ) {
    this.#parts = {
      store: parts.store,
      tree: parts.tree,
      repositories: parts.repositories,
      stageStore: parts.stageStore,
      hosting: parts.hosting,
      metrics: parts.metrics,
      jobs: parts.jobs,
      pace: parts.pace,
      searchSpace: search.space,
      caches,
    }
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
    registerSpaceMetrics(parts.metrics, () => this.#reportForScrape())
  }

  open(): void {
    this.#job.start(FIRST_RUN_MS)
  }

  close(): void {
    this.#closing.abort()
  }

  /**
   * Measures the used space. Concurrent callers share a measurement, which includes every write
   * made before their call.
   */
  measure(): Promise<Result<SpaceReport, Refusal>> {
    return this.#measurements.run('', () => this.#measure())
  }

  async #measure(): Promise<Result<SpaceReport, Refusal>> {
    const { store, hosting, repositories } = this.#parts
    this.#attemptedMs = store.nowMs()
    const isIndexing = await this.#refreshIndex()
    const inventory = await takeInventory(this.#parts, this.#closing.signal)
    if (!inventory.ok) return inventory
    const history = await this.#history.read()
    if (!history.ok) return history
    const disks = await hosting.disks()
    const measurement = { ...inventory.value, timeMs: store.nowMs(), isIndexing, disks }
    await this.#history.add(sampleOf(measurement), history.value)
    const report = reportOf(measurement, history.value, repositories)
    if (!isIndexing) this.#latestCompleteReport = { ...report, history: [] }
    return ok(report)
  }

  /**
   * Returns the cached report, and starts a new measurement if one is due. A scrape never waits for
   * the measurement, which depends on other nodes.
   */
  #reportForScrape(): SpaceReport | undefined {
    const ageOf = (timeMs: number) => Math.abs(this.#parts.store.nowMs() - timeMs)
    if (ageOf(this.#attemptedMs) >= SCRAPED_INTERVAL_MS) {
      this.#attemptedMs = this.#parts.store.nowMs()
      this.#job.wake()
    }
    const report = this.#latestCompleteReport
    if (report === undefined) return undefined
    return ageOf(report.measuredMs) < REPORT_AGE_MS_MAX ? report : undefined
  }
}

/**
 * Defines the admin method for the space report. `monitor` is called for each request, because the
 * service may be restarted.
 */
export function spaceMethod(monitor: () => SpaceMonitor): AdminMethod {
  return defineAdminMethod(getSpace, () => monitor().measure())
}
