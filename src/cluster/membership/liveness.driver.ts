/**
 * Runs the failure detector of this node with its connections and the time, and logs what it finds.
 */
import type { NodeId } from '../../base/ids.ts'
import type { Situation } from '../partition/directory.driver.ts'
import type { Report } from '../report.ts'
import { decodeHeartbeat, encodeHeartbeat } from '../wire/index.ts'
import {
  Detector,
  type DetectorEffect,
  type DetectorInput,
  type MemberHealth,
  type MemberState,
} from './detector.ts'
import { progressOf, standingsOf } from './standing.ts'

export class Liveness {
  /** Called with the wall clock that a heartbeat reports. */
  onClock: ((from: NodeId, clockMs: number) => void) | undefined
  readonly #detector: Detector
  readonly #options: LivenessOptions
  /** Members that have stopped by plan and are not back. */
  readonly #leavers = new Set<NodeId>()
  #tickedMs = performance.now()

  constructor(options: LivenessOptions) {
    this.#detector = new Detector(options.self)
    this.#options = options
  }

  health(): readonly MemberHealth[] {
    return this.#detector.health()
  }

  /** Everything but ticks and heartbeats. */
  take(input: Exclude<DetectorInput, { readonly kind: 'tick' | 'heartbeat' }>): void {
    this.#step(input)
  }

  /** The current state of the members, of which `voters` vote. */
  situation(voters: readonly NodeId[]): Situation {
    const health = this.health()
    return { standings: standingsOf(health), progress: progressOf(health), voters }
  }

  /** Whether the member has stopped by plan and is not back. */
  isLeaving(member: NodeId): boolean {
    return this.#leavers.has(member)
  }

  /** As `Detector.isFitToVote`. */
  isFitToVote(learner: NodeId): boolean {
    return this.#detector.isFitToVote(learner)
  }

  /** As `Detector.relaysTo`. */
  relaysTo(member: NodeId): readonly NodeId[] {
    return this.#detector.relaysTo(member)
  }

  /** A frame of the heartbeat channel; false when it is none. */
  receive(from: NodeId, payload: Uint8Array): boolean {
    const heartbeat = decodeHeartbeat(payload)
    if (heartbeat.ok) this.#step({ kind: 'heartbeat', from, heartbeat: heartbeat.value })
    const clockMs = heartbeat.ok ? heartbeat.value.vitals?.clockMs : undefined
    if (clockMs !== undefined) this.onClock?.(from, clockMs)
    return heartbeat.ok
  }

  /** Call it often and regularly: a late call counts as a stall of this node. */
  tick(): void {
    const nowMs = performance.now()
    const elapsedMs = nowMs - this.#tickedMs
    this.#tickedMs = nowMs
    this.#step({ kind: 'tick', elapsedMs })
  }

  #step(input: DetectorInput): void {
    for (const effect of this.#detector.step(input)) {
      if (effect.kind === 'send') this.#options.send(effect.to, encodeHeartbeat(effect.heartbeat))
      else this.#log(effect)
    }
  }

  #log({ id, state, was, without, silentMs }: Extract<DetectorEffect, { kind: 'changed' }>): void {
    const { self, report } = this.#options
    if (id === self) {
      if (state === 'down') report('warn', CUT_OFF, { withoutContact: without })
      else if (was === 'down') report('info', 'this node is in contact with the others again', {})
      return
    }
    const member = { member: id, silentMs: Math.round(silentMs) }
    if (state === 'leaving') this.#leavers.add(id)
    if (state === 'up') this.#leavers.delete(id)
    if (this.#leavers.has(id)) this.#logLeaver(id, state)
    else if (state === 'down') report('warn', DOWN, { ...member, withoutContact: without })
    else if (state === 'suspected')
      report('warn', SUSPECTED, { ...member, withoutContact: without })
    else report('info', 'a member is in contact again', { member: id })
  }

  #logLeaver(member: NodeId, state: MemberState): void {
    const { report } = this.#options
    if (state === 'leaving') report('info', 'a member is about to stop', { member })
    else if (state === 'down') report('info', 'a member has stopped, as announced', { member })
  }
}

export type LivenessOptions = {
  readonly self: NodeId
  /** Best effort. */
  readonly send: (to: readonly NodeId[], heartbeat: Uint8Array) => void
  readonly report: Report
}

const CUT_OFF =
  'this node has lost contact with a majority of the voters, and the others consider it down'
const DOWN =
  'a member is down: a majority of the voters has no contact with it, and others take over its partitions'
const SUSPECTED =
  'this node has no contact with a member; it is down if a majority of the voters has none either'
