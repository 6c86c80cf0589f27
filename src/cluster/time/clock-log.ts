import { CLOCK_OFFSET_MAX_MS } from '../../base/deletion-clock.ts'
import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import type { ClockStatus } from './cluster-clock.ts'

const JUMP_WARNING =
  'the clock has jumped, or this machine was off: check the date on this machine. For now, Aether ignores the jump when it calculates how old data is, so that nothing is deleted too early'
const OFFSET_WARNING =
  'the clock of this node differs from the cluster time: check time synchronization on all machines. The cluster time is the time on a majority of the voters. It decides when data is old enough to delete'
const TRUSTED_MESSAGE = 'the clock of this node is trusted again'

/** Logs when this node's clock becomes untrusted, and when it is trusted again. */
export class ClockLog {
  readonly #self: NodeId
  readonly #report: Report
  #isUntrusted = false

  constructor(self: NodeId, report: Report) {
    this.#self = self
    this.#report = report
  }

  follow({ offsets, jump }: ClockStatus): void {
    const aheadMs = offsets.find(({ node }) => node === this.#self)?.aheadMs
    if (aheadMs === undefined) return
    // Use hysteresis, so that an offset near the limit does not flood the log.
    const limitMs = this.#isUntrusted ? CLOCK_OFFSET_MAX_MS / 2 : CLOCK_OFFSET_MAX_MS
    const isUntrusted = Math.abs(aheadMs) > limitMs
    if (isUntrusted === this.#isUntrusted) return
    this.#isUntrusted = isUntrusted
    const aheadSeconds = Math.round(aheadMs / 1_000)
    if (!isUntrusted) {
      this.#report('info', TRUSTED_MESSAGE, {})
    } else if (jump === undefined) {
      this.#report('warn', OFFSET_WARNING, { aheadSeconds })
    } else {
      const waitSeconds = Math.ceil(jump.waitMs / 1_000)
      this.#report('warn', JUMP_WARNING, { aheadSeconds, waitSeconds })
    }
  }
}
