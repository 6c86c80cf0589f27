import type { Clock, MonotonicClock } from '../../base/clock.ts'
import {
  CLOCK_TOLERANCE_MS,
  type DeletionClock,
  ExtrapolatedClock,
  type TimeReading,
} from '../../base/deletion-clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { quorum } from '../rabia/index.ts'
import { advanceGuard, type GuardState, type Jump } from './jump-guard.ts'
import { PeerClocks } from './peer-clocks.ts'

export type ClusterClockOptions = {
  readonly self: NodeId
  /** Returns the voters, or an empty list while they are unknown. */
  readonly voters: () => readonly NodeId[]
  readonly wall: Clock
  readonly monotonic: Pick<MonotonicClock, 'nowMs'>
  /**
   * The guard state saved by the node's previous process. Without it, the wall clock is trusted.
   */
  readonly guard?: GuardState | undefined
}

/** A node's view of the cluster's clocks. */
export type ClockStatus = {
  /** Whether enough voters report their time. While false, nothing is deleted based on its age. */
  readonly isKnown: boolean
  /**
   * The offset of each known clock from the time that a majority has reached. It is negative for a
   * clock that is behind. Sorted by node, and empty unless `isKnown`.
   */
  readonly offsets: readonly { readonly node: NodeId; readonly aheadMs: number }[]
  /** The clock jump that the only voter has detected and does not trust yet, if any. */
  readonly jump?: Jump
}

/** The `DeletionClock` of a node. It has no timer and no I/O: call `advance` every second. */
export class ClusterClock implements DeletionClock {
  readonly #options: ClusterClockOptions
  readonly #peers = new PeerClocks()
  readonly #current: ExtrapolatedClock
  #guard: GuardState

  constructor(options: ClusterClockOptions) {
    this.#options = options
    this.#current = new ExtrapolatedClock(options.wall, options.monotonic)
    this.#guard = options.guard ?? { trustedMs: options.wall.nowMs() }
  }

  /** The state to save for the node's next process. */
  get guard(): GuardState {
    return this.#guard
  }

  reachedMs(): number {
    return this.#current.reachedMs()
  }

  stampMs(): number {
    return this.#current.stampMs()
  }

  /** Records the wall clock time from a heartbeat of `peer`. */
  recordPeerClock(peer: NodeId, clockMs: number): void {
    this.#peers.record(peer, clockMs, this.#options.monotonic.nowMs())
    // While the cluster time is unknown, this report may complete the majority.
    if (this.reachedMs() === 0) this.advance(0)
  }

  /**
   * Updates the cluster time. `elapsedMs` is the time that is known to have passed since the last
   * call, or since the saved `guard` was current.
   */
  advance(elapsedMs: number): void {
    const wallMs = this.#options.wall.nowMs()
    const hasSeveralVoters = this.#options.voters().length > 1
    this.#guard = hasSeveralVoters
      ? { trustedMs: wallMs }
      : advanceGuard(this.#guard, elapsedMs, wallMs)
    if (this.#isOnlyVoter()) {
      const times = [wallMs, this.#guard.trustedMs]
      this.#current.set({ wallMs, reachedMs: Math.min(...times), stampMs: Math.max(...times) })
    } else {
      this.#current.set(this.#majorityReading(wallMs))
    }
  }

  status(members: readonly NodeId[]): ClockStatus {
    const wallMs = this.#options.wall.nowMs()
    const { jump } = this.#guard
    const reachedMs = this.#isOnlyVoter()
      ? wallMs - (jump?.byMs ?? 0)
      : this.#majorityReading(wallMs).reachedMs
    if (reachedMs === 0) return { isKnown: false, offsets: [] }
    const offsets = members.toSorted().flatMap((node) => {
      const clockMs = this.#clockOf(node, wallMs)
      return clockMs === undefined ? [] : [{ node, aheadMs: clockMs - reachedMs }]
    })
    return { isKnown: true, offsets, ...(jump && { jump }) }
  }

  /**
   * Returns a reading in which a majority of the voters has reached `reachedMs`, and a majority has
   * not passed `stampMs`. Both are the median, unless voters are silent or their number is even.
   * This node's clock replaces a `stampMs` that is close to it. Without reports from a majority,
   * `reachedMs` is 0.
   */
  #majorityReading(wallMs: number): TimeReading {
    const voters = this.#options.voters()
    const times = voters.flatMap((id) => this.#clockOf(id, wallMs) ?? []).sort((a, b) => a - b)
    const majority = quorum(Math.max(1, voters.length))
    if (times.length < majority) {
      return { wallMs, reachedMs: 0, stampMs: preferOwnClock(wallMs, Math.max(wallMs, ...times)) }
    }
    const reachedMs = Math.min(...times.slice(-majority))
    const latestMs = Math.max(...times.slice(0, majority))
    return { wallMs, reachedMs, stampMs: preferOwnClock(wallMs, latestMs) }
  }

  #clockOf(node: NodeId, wallMs: number): number | undefined {
    const { self, monotonic } = this.#options
    return node === self ? wallMs : this.#peers.clockOf(node, monotonic.nowMs())
  }

  #isOnlyVoter(): boolean {
    const voters = this.#options.voters()
    return voters.length === 1 && voters[0] === this.#options.self
  }
}

/** Returns `wallMs` if it is within the tolerance of `clusterMs`, and otherwise `clusterMs`. */
function preferOwnClock(wallMs: number, clusterMs: number): number {
  return Math.abs(clusterMs - wallMs) <= CLOCK_TOLERANCE_MS ? wallMs : clusterMs
}
