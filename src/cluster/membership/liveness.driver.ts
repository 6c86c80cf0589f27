/**
 * Drives this node's failure detector with network events and real time, and logs state changes.
 */

import { ChangeSignal } from '../../base/change-signal.ts'
import type { NodeId } from '../../base/ids.ts'
import { isStarved, STALL_WINDOW_MS, type Stalls } from '../../base/stalls.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import type { MemberSituation } from '../partition/directory.driver.ts'
import type { Report } from '../report.ts'
import { type Duplicate, decodeHeartbeat, encodeHeartbeat, type Vitals } from '../wire/index.ts'
import { Detector } from './detector.ts'
import type { DetectorEffect, DetectorInput } from './detector-step.ts'
import { Duplicates } from './duplicates.ts'
import { conditionsOf, progressOf } from './member-condition.ts'
import type { MemberHealth, MemberState } from './member-health.ts'
import { StallMeter } from './stall-meter.ts'

export class Liveness {
  /** Called with the wall clock that a heartbeat reports. */
  onClock: ((from: NodeId, clockMs: number) => void) | undefined
  /** Signaled when a member's state or the member list changes. */
  readonly changes = new ChangeSignal(systemClock)
  readonly #detector: Detector
  readonly #options: LivenessOptions
  /** Members that have announced a graceful stop, and have not been up since. */
  readonly #leavingMembers = new Set<NodeId>()
  readonly #duplicates: Duplicates
  readonly #stallMeter = new StallMeter()
  #vitals: Vitals | undefined
  #stallLoggedMs = Number.NEGATIVE_INFINITY
  #wasWithdrawn = false
  #lastTickMs = performance.now()

  constructor(options: LivenessOptions) {
    this.#detector = new Detector(options.self)
    this.#duplicates = new Duplicates(options.self, options.report)
    this.#options = options
  }

  health(): readonly MemberHealth[] {
    return this.#detector.health()
  }

  downMs(id: NodeId): number | undefined {
    return this.#detector.downMs(id)
  }

  /** Whether this node has withdrawn from the cluster because its disk has stalled. */
  get isWithdrawn(): boolean {
    return this.#detector.isWithdrawn
  }

  /** Passes an input to the detector. Ticks, heartbeats and vitals have their own methods. */
  take(input: Exclude<DetectorInput, { readonly kind: 'tick' | 'heartbeat' | 'vitals' }>): void {
    this.#step(input)
  }

  /** Publishes this node's vitals, with its stalls and the duplicate processes it has rejected. */
  setVitals(measured: Vitals): void {
    const duplicates = this.#duplicates.list(performance.now())
    this.#vitals = { ...measured, duplicates, stalls: this.#stallMeter.recent }
    this.#step({ kind: 'vitals', vitals: this.#vitals })
    this.#duplicates.warnIfCloned(this.health())
  }

  refusedDuplicate(duplicate: Duplicate): void {
    this.#duplicates.recordRejection(duplicate, performance.now())
  }

  /** Returns the members' current conditions and progress, together with `voters`. */
  situation(voters: readonly NodeId[]): MemberSituation {
    const health = this.health()
    return { conditions: conditionsOf(health), progress: progressOf(health), voters }
  }

  /** Reports whether the member has announced a graceful stop, and has not been up since. */
  isLeaving(member: NodeId): boolean {
    return this.#leavingMembers.has(member)
  }

  /** See `Detector.hasContactWith`. */
  hasContactWith(member: NodeId): boolean {
    return this.#detector.hasContactWith(member)
  }

  /** See `Detector.hears`. */
  hears(listener: NodeId, sender: NodeId): boolean | undefined {
    return this.#detector.hears(listener, sender)
  }

  /** See `Detector.isFitToVote`. */
  isFitToVote(learner: NodeId): boolean {
    return this.#detector.isFitToVote(learner)
  }

  /** See `Detector.relaysTo`. */
  relaysTo(member: NodeId): readonly NodeId[] {
    return this.#detector.relaysTo(member)
  }

  /** See `Detector.tunnelRelaysTo`. */
  tunnelRelaysTo(member: NodeId): readonly NodeId[] | undefined {
    return this.#detector.tunnelRelaysTo(member)
  }

  /** See `Detector.relayOf`. */
  relayOf(listener: NodeId, sender: NodeId): NodeId | undefined {
    return this.#detector.relayOf(listener, sender)
  }

  /** Returns the recent stalls of a member, which may be this node; undefined if none is known. */
  stallsOf(member: NodeId): Stalls | undefined {
    if (member === this.#options.self) return this.#stallMeter.recent
    const health = this.health().find(({ id }) => id === member)
    if (health === undefined || health.silentMs >= STALL_WINDOW_MS) return undefined
    return health.vitals?.stalls
  }

  /** Whether this node or a member that it has recently heard is starved of CPU. */
  get isAnyStarved(): boolean {
    return this.health().some(({ id }) => isStarved(this.stallsOf(id)))
  }

  /**
   * Reports whether a silent peer may be stalled instead of gone. A peer can report its first stall
   * only afterwards, so until then a stall of this node is the only evidence.
   */
  expectsStalls(peer: NodeId): boolean {
    const isEitherStarved = [this.#options.self, peer].some((id) => isStarved(this.stallsOf(id)))
    return isEitherStarved || this.#stallMeter.hasJustStalled
  }

  /** Whether the next call of `tick` is overdue, and should be made at the first opportunity. */
  get isTickLate(): boolean {
    return performance.now() - this.#lastTickMs > LATE_TICK_MS
  }

  /** Handles a frame of the heartbeat channel. Returns false if it is malformed. */
  receive(from: NodeId, payload: Uint8Array): boolean {
    const heartbeat = decodeHeartbeat(payload)
    if (!heartbeat.ok) return false
    const sinceTickMs = performance.now() - this.#lastTickMs
    this.#step({ kind: 'heartbeat', from, heartbeat: heartbeat.value, sinceTickMs })
    const clockMs = heartbeat.value.vitals?.clockMs
    if (clockMs !== undefined) this.onClock?.(from, clockMs)
    return true
  }

  /**
   * Advances the detector's time. Call it regularly: a late call counts as a stall of this node,
   * apart from the `restMs` for which it was put off.
   */
  tick(restMs = 0): void {
    const nowMs = performance.now()
    const elapsedMs = nowMs - this.#lastTickMs
    this.#lastTickMs = nowMs
    this.#measureStalls(nowMs, restMs)
    this.#step({ kind: 'tick', elapsedMs, isBeat: restMs > 0 })
    if (this.isWithdrawn === this.#wasWithdrawn) return
    this.#wasWithdrawn = this.isWithdrawn
    if (this.isWithdrawn) this.#options.report('warn', WITHDRAWN_MESSAGE, {})
    else this.#options.report('info', 'this node has rejoined the cluster', {})
  }

  /**
   * Updates the stall meter, and warns if this node is starved of CPU. A new stall goes into the
   * very next heartbeat, because another stall may follow.
   */
  #measureStalls(nowMs: number, restMs: number): void {
    const before = this.#stallMeter.recent
    this.#stallMeter.tick(nowMs, restMs)
    const stalls = this.#stallMeter.recent
    if (stalls === before) return
    if (this.#vitals !== undefined) this.setVitals(this.#vitals)
    if (!isStarved(stalls) || nowMs - this.#stallLoggedMs < STALL_WINDOW_MS) return
    this.#stallLoggedMs = nowMs
    this.#options.report('warn', STALLED_MESSAGE, { stalls })
  }

  #step(input: DetectorInput): void {
    for (const effect of this.#detector.step(input)) {
      if (effect.kind === 'send') {
        this.#options.send(effect.to, encodeHeartbeat(effect.heartbeat))
      } else {
        this.#handleStateChange(effect)
        this.changes.notify()
      }
    }
    if (input.kind === 'members') this.changes.notify()
  }

  #handleStateChange({
    id,
    state,
    was,
    without,
    silentMs,
  }: Extract<DetectorEffect, { kind: 'changed' }>): void {
    const { self, report } = this.#options
    // While this node is withdrawn it drops contact deliberately, so no state change is logged.
    if (this.isWithdrawn || this.#wasWithdrawn) return
    if (id === self) {
      if (state === 'down') report('warn', CUT_OFF_MESSAGE, { withoutContact: without })
      else if (was === 'down') report('info', 'this node has reconnected to the other nodes', {})
      return
    }
    const stalls = this.stallsOf(id)
    const fields = {
      member: id,
      silentMs: Math.round(silentMs),
      ...(stalls && { stalls }),
      withoutContact: without,
    }
    if (state === 'leaving') this.#leavingMembers.add(id)
    if (state === 'up') this.#leavingMembers.delete(id)
    if (this.#leavingMembers.has(id)) {
      this.#logLeaving(id, state)
    } else if (state !== 'up' && this.#hasWithdrawn(id)) {
      this.#logWithdrawn(id, state)
    } else if (state === 'down') {
      report('warn', isStarved(stalls) ? DOWN_AFTER_STALLS_MESSAGE : DOWN_MESSAGE, fields)
    } else if (state === 'suspected') {
      report('warn', SUSPECTED_MESSAGE, fields)
    } else {
      report('info', 'a member is reachable again', { member: id })
    }
  }

  #hasWithdrawn(member: NodeId): boolean {
    return this.health().some(({ id, vitals }) => id === member && vitals?.isWithdrawn)
  }

  #logWithdrawn(member: NodeId, state: MemberState): void {
    if (state === 'down') this.#options.report('warn', DISK_STALLED_MESSAGE, { member })
  }

  #logLeaving(member: NodeId, state: MemberState): void {
    const { report } = this.#options
    if (state === 'leaving') report('info', 'a member is about to stop', { member })
    else if (state === 'down') report('info', 'a member has stopped gracefully', { member })
  }
}

export type LivenessOptions = {
  readonly self: NodeId
  /** Sends a heartbeat on a best-effort basis. */
  readonly send: (to: readonly NodeId[], heartbeat: Uint8Array) => void
  readonly report: Report
}

/**
 * Time since the last tick after which the next tick is late. It equals the heartbeat interval,
 * which is several tick intervals.
 */
const LATE_TICK_MS = 200

export const STALLED_MESSAGE =
  'this node has stalled, so its responses and heartbeats were late; give it more CPU, unless its machine was paused or is swapping'
const DOWN_AFTER_STALLS_MESSAGE =
  'a member is down: it has stalled recently and is not responding, so other nodes are taking over its partitions'
const CUT_OFF_MESSAGE =
  'this node has lost contact with a majority of the voters, and the other members consider this node down'
const DOWN_MESSAGE =
  'a member is down: a majority of the voters cannot reach it, so other nodes are taking over its partitions'
const DISK_STALLED_MESSAGE =
  'a member is down: its disk has stalled, so other nodes are taking over its partitions'
const WITHDRAWN_MESSAGE = 'this node is withdrawing from the cluster until its disk recovers'
const SUSPECTED_MESSAGE =
  'this node has no contact with a member; that member will be marked down only if a majority of the voters cannot reach it'
