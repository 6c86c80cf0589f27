import { onBeat } from '../../base/beat.driver.ts'
import type { Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { ClusterMember } from '../membership/member.driver.ts'
import type { Report } from '../report.ts'
import { readGuard, type SavedGuard, uptimeMs, writeGuard } from './clock-file.disk.ts'
import { ClockLog } from './clock-log.ts'
import { type ClockStatus, ClusterClock } from './cluster-clock.ts'

export type NodeClockOptions = {
  readonly self: NodeId
  /** Path of the data directory. */
  readonly directory: string
  readonly member: ClusterMember
  readonly report: Report
}

const TICK_MS = 1_000

/**
 * Save interval. After a power failure, the time since the last save counts as a clock jump, which
 * delays deletions by the same amount.
 */
const SAVE_INTERVAL_MS = 10 * 60_000

/** Runs the `ClusterClock` of this node with the machine's clocks and the members' heartbeats. */
export class NodeClock {
  readonly deletionClock: ClusterClock
  readonly #member: ClusterMember
  readonly #path: string
  readonly #log: ClockLog
  #uptimeMs: number
  #savedAtMs = Number.NEGATIVE_INFINITY
  #saving: Promise<void> | undefined
  #timer: Timer | undefined

  static async open(options: NodeClockOptions): Promise<NodeClock> {
    const path = `${options.directory}/clock.json`
    return new NodeClock(options, path, await readGuard(path))
  }

  private constructor(options: NodeClockOptions, path: string, saved: SavedGuard | undefined) {
    const { self, member, report } = options
    this.#member = member
    this.#path = path
    this.#log = new ClockLog(self, report)
    this.#uptimeMs = saved?.uptimeMs ?? uptimeMs()
    this.deletionClock = new ClusterClock({
      self,
      voters: () => member.voters,
      wall: { nowMs: () => Date.now() },
      monotonic: systemClock,
      guard: saved?.guard,
    })
    member.roles.liveness.onClock = (peer, clockMs) =>
      this.deletionClock.recordPeerClock(peer, clockMs)
  }

  start(): void {
    this.#tick()
    this.#timer = onBeat(TICK_MS, () => this.#tick())
  }

  status(): ClockStatus {
    return this.deletionClock.status(this.#member.roles.liveness.health().map(({ id }) => id))
  }

  async close(): Promise<void> {
    if (this.#timer === undefined) return
    this.#timer.cancel()
    await this.#saving
    await this.#save()
  }

  #tick(): void {
    const nowMs = uptimeMs()
    this.deletionClock.advance(Math.max(0, nowMs - this.#uptimeMs))
    this.#uptimeMs = nowMs
    this.#log.follow(this.status())
    if (nowMs - this.#savedAtMs >= SAVE_INTERVAL_MS) this.#saving ??= this.#save()
  }

  async #save(): Promise<void> {
    this.#savedAtMs = this.#uptimeMs
    const saved = { guard: this.deletionClock.guard, uptimeMs: this.#uptimeMs }
    // Ignore errors: a stale file only makes the next process wait longer, and other writers report
    // a failing disk.
    await writeGuard(this.#path, saved).catch(() => {})
    this.#saving = undefined
  }
}
