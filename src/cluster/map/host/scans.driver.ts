import { isDamage } from '../../../base/fault.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import type { ReplicaHostOptions } from '../host-options.ts'
import type { ReplicaEffect, ReplicaInput } from '../replica/index.ts'
import type { Hosted } from './hosted.ts'

/**
 * Concurrent scans, of some 512 KiB each; a single one would leave the disk idle. Each partition
 * has at most one waiting per other replica.
 */
const SCANS_MAX = 4

export type ScanListener = {
  readonly isStopped: () => boolean
  /** The result, for the replica that has asked. */
  readonly step: (hosted: Hosted, input: ReplicaInput) => void
  /** The engine has failed. */
  readonly failed: (fault: unknown) => void
}

/** Performs the scans that replicas ask for, a few at a time. */
export class Scans {
  readonly #options: Pick<ReplicaHostOptions, 'engine' | 'damaged'>
  readonly #listener: ScanListener
  readonly #turns = new Semaphore(SCANS_MAX, Number.POSITIVE_INFINITY)

  constructor(options: Pick<ReplicaHostOptions, 'engine' | 'damaged'>, listener: ScanListener) {
    this.#options = options
    this.#listener = listener
  }

  async run(hosted: Hosted, { range, token }: Extract<ReplicaEffect, { kind: 'scan' }>) {
    const { engine, damaged } = this.#options
    const { isStopped, step, failed } = this.#listener
    try {
      await this.#turns.take(async () => {
        if (!isStopped())
          step(hosted, { kind: 'scanned', token, entries: await engine.scan(range) })
      })
    } catch (fault) {
      if (!isDamage(fault)) return failed(fault)
      damaged?.(hosted.partition, fault.message)
      step(hosted, { kind: 'unreadable', token, fault })
    }
  }
}
