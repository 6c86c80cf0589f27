import type { Job, Jobs } from '../base/jobs.ts'
import type { ReplicatedMap } from './map/map.driver.ts'
import type { ClusterMember } from './membership/member.driver.ts'
import type { NodeBlobs } from './node-blobs.driver.ts'
import type { Report } from './report.ts'
import { ClusterVerifier } from './verify/cluster-verifier.driver.ts'
import { WeeklyScrub } from './verify/weekly-scrub.driver.ts'

export type NodeChecksOptions = {
  readonly directory: string
  readonly isAlone: boolean
  readonly member: ClusterMember
  readonly map: ReplicatedMap
  readonly blobs: NodeBlobs
  readonly jobs: Jobs
  readonly report: Report
}

/**
 * Poll interval of the scrub. At this rate a node with little data catches up on a missed week of
 * scrubbing in 20 minutes.
 */
const SCRUB_POLL_MS = 1_000

/** Delay after a failed scrub. The causes, such as a damaged record, rarely clear up sooner. */
const SCRUB_BACK_OFF = { firstMs: 60_000, maxMs: 60_000 }

/** Verifies this node's stored data, both on request and in the weekly scrub. */
export class NodeChecks {
  readonly verifier: ClusterVerifier
  readonly #scrub: WeeklyScrub
  readonly #job: Job

  constructor({ directory, isAlone, member, map, blobs, jobs, report }: NodeChecksOptions) {
    const { maintenance, placement } = blobs
    this.verifier = new ClusterVerifier({
      maintenance,
      records: map.repair,
      map,
      placement,
      network: member.network,
      report,
    })
    this.#scrub = new WeeklyScrub({
      path: `${directory}/scrub.json`,
      async scrub(partition, afterChunk, signal) {
        await maintenance.scrubber.scrub(partition, { signal, afterChunk })
        if (!placement.leads(partition)) return
        await maintenance.objectScrubber.scrub(partition, { signal, readsContent: false })
      },
      async finish(afterPage, signal) {
        maintenance.sweeper.schedule()
        // In a cluster, the daily replica comparison already reads all records.
        if (isAlone) await map.repair.verify({ signal, afterPage })
      },
    })
    this.#job = jobs.add({
      name: 'weekly-scrub',
      intervalMs: SCRUB_POLL_MS,
      run: async (signal) => {
        if (maintenance.isIndexed) await this.#scrub.advance(signal)
      },
      backOff: SCRUB_BACK_OFF,
      failure: 'the weekly scrub could not read a partition',
    })
  }

  /** Time at which the weekly scrub last finished a round, in Unix milliseconds. */
  get scrubbedMs(): number | undefined {
    return this.#scrub.finishedMs
  }

  start(): void {
    this.#job.start()
  }

  async close(): Promise<void> {
    await Promise.all([this.#job.close(), this.verifier.close()])
  }
}
