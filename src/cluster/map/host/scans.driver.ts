import { isDamage } from '../../../base/fault.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import type { ReplicaEffect, ReplicaInput } from '../replica/index.ts'
import type { HostedReplica } from './hosted.ts'

/**
 * Maximum number of concurrent scans, each about 512 KiB. A single scan would leave the disk idle.
 * The queue is bounded too: a partition has at most one waiting scan per other replica.
 */
const SCANS_MAX = 4

export type ScanListener = {
  readonly isStopped: () => boolean
  /** Passes the scan result to the replica that requested it. */
  readonly step: (hosted: HostedReplica, input: ReplicaInput) => void
  /** Called when the engine has failed. */
  readonly failed: (error: unknown) => void
}

/** Runs the engine scans that replicas request, with limited concurrency. */
export class Scans {
  readonly #options: Pick<ReplicaHostOptions, 'engine' | 'damaged'>
  readonly #listener: ScanListener
  readonly #slots = new Semaphore(SCANS_MAX, Number.POSITIVE_INFINITY)

  constructor(options: Pick<ReplicaHostOptions, 'engine' | 'damaged'>, listener: ScanListener) {
    this.#options = options
    this.#listener = listener
  }

  async run(hosted: HostedReplica, { range, token }: Extract<ReplicaEffect, { kind: 'scan' }>) {
    const { engine, damaged } = this.#options
    const { isStopped, step, failed } = this.#listener
    try {
      await this.#slots.run(async () => {
        if (isStopped()) return
        const entries = await engine.scan(range)
        step(hosted, { kind: 'scanned', token, entries })
      })
    } catch (error) {
      if (!isDamage(error)) return failed(error)
      damaged?.(hosted.partition, error.message)
      step(hosted, { kind: 'unreadable', token, fault: error })
    }
  }
}
