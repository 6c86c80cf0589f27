import { backOffMs } from '../../base/back-off.ts'
import type { After, Phase } from './instance-phase.ts'
import type { InstanceSpec, InstanceState, InstanceStatus } from './protocol.ts'
import type { Health, InstanceInput, RunnerEffect, Usage } from './supervisor-messages.ts'

/**
 * One input to the supervisor: its time, the last time a node has confirmed the list, and the
 * resulting effects.
 */
export type Turn = {
  readonly nowMs: number
  readonly aliveMs: number
  readonly effects: RunnerEffect[]
}

/** The state machine of one instance. */
export class Instance {
  #spec: InstanceSpec
  #phase: Phase = { kind: 'away' }
  /** The spec to start once the current process has ended. */
  #next: InstanceSpec | undefined
  #port = 0
  #ports: InstanceStatus['ports']
  #isWorker: boolean | undefined
  #pid: number | undefined
  #startedMs = 0
  #restarts = 0
  /** In a row, without a calm time between them. */
  #crashes = 0
  #reason: string | undefined
  #lastCrash: InstanceStatus['lastCrash']
  #usage: Usage = NO_USAGE
  /** When the others have heard its node last, if that has said so. */
  #heardMs = Number.NEGATIVE_INFINITY

  constructor(spec: InstanceSpec, turn: Turn) {
    this.#spec = spec
    this.#start(turn)
  }

  get isGone(): boolean {
    return this.#phase.kind === 'gone'
  }

  /** Whether it is stopped until a node sends another list. */
  get isAway(): boolean {
    return this.#phase.kind === 'away'
  }

  get status(): InstanceStatus {
    return {
      id: this.#spec.id,
      revision: this.#spec.revision,
      state: this.#state,
      port: this.#port,
      ports: this.#ports,
      isWorker: this.#isWorker,
      pid: this.#pid,
      startedMs: Math.round(this.#startedMs),
      restarts: this.#restarts,
      lastCrash: this.#lastCrash,
      healthyMs: this.#healthyMs,
      ...this.#usage,
      reason: this.#reason,
    }
  }

  get #state(): InstanceState {
    const phase = this.#phase
    if (phase.kind === 'up') return phase.misses < MISSES_MAX ? 'healthy' : 'unhealthy'
    if (phase.kind === 'stopping' || phase.kind === 'gone') return 'stopping'
    if (this.#crashes >= CRASHES_MAX) return 'failed'
    if (phase.kind === 'starting' && phase.complaint?.isHopeless) return 'failed'
    return phase.kind === 'starting' ? 'starting' : 'waiting'
  }

  get #healthyMs(): number {
    const phase = this.#phase
    if (phase.kind !== 'up' || phase.misses >= MISSES_MAX) return 0
    return Math.round(phase.passed.lastMs - phase.passed.firstMs)
  }

  /** When the next `tick` is needed, if a node was there at `aliveMs` last. */
  dueMs(aliveMs: number): number {
    const leaseMs = this.#hasLease ? this.#leaseEndMs(aliveMs) : NEVER
    const phase = this.#phase
    switch (phase.kind) {
      case 'starting':
        return Math.min(phase.untilMs, phase.probeMs, leaseMs)
      case 'up':
        return Math.min(phase.probeMs, leaseMs)
      case 'stopping':
        return Math.min(phase.killMs, leaseMs)
      case 'pausing':
        return Math.min(phase.untilMs, leaseMs)
      default:
        return NEVER
    }
  }

  /** Extends its deadlines by the time in which the runner itself did not run. */
  forgive(lateMs: number): void {
    const phase = this.#phase
    if (phase.kind === 'starting') this.#phase = { ...phase, untilMs: phase.untilMs + lateMs }
    if (phase.kind === 'up') this.#phase = { ...phase, answeredMs: phase.answeredMs + lateMs }
  }

  tick(turn: Turn): void {
    const phase = this.#phase
    if (this.#hasLease && this.#isAlone(turn)) {
      this.#leave(turn)
    } else if (phase.kind === 'stopping' && turn.nowMs >= phase.killMs) {
      this.#phase = { ...phase, killMs: turn.nowMs + KILL_AGAIN_MS }
      turn.effects.push({ kind: 'kill', id: this.#spec.id })
    } else if (phase.kind === 'pausing' && turn.nowMs >= phase.untilMs) {
      this.#restarts++
      this.#start(turn)
    } else if (phase.kind === 'starting' && turn.nowMs >= phase.untilMs) {
      const { reason = 'it has not responded', advice } = phase.complaint ?? {}
      this.#fail(withAdvice(`${reason} after ${seconds(this.#spec.startTimeoutMs)}`, advice), turn)
    } else if ((phase.kind === 'starting' || phase.kind === 'up') && turn.nowMs >= phase.probeMs) {
      this.#phase = { ...phase, probeMs: NEVER }
      turn.effects.push({ kind: 'probe', spec: this.#spec })
    }
  }

  step(input: InstanceInput, turn: Turn): void {
    switch (input.kind) {
      case 'started':
        this.#pid = input.pid
        this.#port = input.port
        this.#ports = input.ports
        if (this.#phase.kind === 'starting') this.#phase = { ...this.#phase, probeMs: turn.nowMs }
        break
      case 'ended':
        this.#ended(input.reason, turn)
        break
      case 'probed':
        if (!this.#probed(input.health, turn)) return
        break
      case 'overran':
        if (this.#phase.kind !== 'starting' && this.#phase.kind !== 'up') return
        this.#fail(`used more than ${megabytes(this.#spec.memoryBytes)}`, turn)
        break
    }
    turn.effects.push({ kind: 'report' })
  }

  /** Takes what a node has said with `late`. */
  heard(atMs: number): void {
    this.#heardMs = Math.max(this.#heardMs, atMs)
  }

  measured(usage: Usage): void {
    if (this.#pid !== undefined) this.#usage = usage
  }

  /** Makes it the instance that `spec` describes. */
  want(spec: InstanceSpec, turn: Turn): void {
    const phase = this.#phase
    const isSame = spec.revision === this.#spec.revision
    // The new lease holds for the process that runs now, too.
    this.#spec = { ...this.#spec, outlivesNodeMs: spec.outlivesNodeMs }
    if (phase.kind === 'stopping') {
      // A crashed instance has to wait for its pause, unless it is replaced.
      const isFaulty = phase.after === 'pause' && isSame
      if (!isFaulty) {
        this.#next = spec
        this.#phase = { ...phase, after: 'start' }
      }
    } else if (phase.kind === 'away' || (!isSame && phase.kind === 'pausing')) {
      this.#replace(spec)
      this.#start(turn)
    } else if (!isSame) {
      this.#next = spec
      this.#stop('start', turn)
    }
  }

  remove(turn: Turn, graceMaxMs = NEVER): void {
    if (this.#phase.kind !== 'stopping' && this.#hasProcess) this.#stop('go', turn)
    const phase = this.#phase
    const killMaxMs = turn.nowMs + graceMaxMs
    if (phase.kind === 'stopping') {
      this.#phase = { ...phase, after: 'go', killMs: Math.min(phase.killMs, killMaxMs) }
    } else this.#phase = { kind: 'gone' }
    turn.effects.push({ kind: 'report' })
  }

  get #hasProcess(): boolean {
    return ['starting', 'up', 'stopping'].includes(this.#phase.kind)
  }

  get #leaseMs(): number {
    return this.#spec.outlivesNodeMs ?? NEVER
  }

  /** Whether something changes when its node is away for too long. */
  get #hasLease(): boolean {
    const phase = this.#phase
    if (phase.kind === 'stopping') return !phase.isHurried
    return phase.kind !== 'away' && phase.kind !== 'gone'
  }

  #isAlone({ nowMs, aliveMs }: Turn): boolean {
    return nowMs >= this.#leaseEndMs(aliveMs)
  }

  #leaseEndMs(aliveMs: number): number {
    return Math.max(aliveMs, this.#heardMs) + this.#leaseMs
  }

  #leave(turn: Turn): void {
    const phase = this.#phase
    this.#reason = `the node that runs the instance has not responded for ${seconds(this.#leaseMs)}`
    turn.effects.push({ kind: 'report' })
    if (phase.kind === 'pausing') {
      this.#phase = { kind: 'away' }
      return
    }
    if (phase.kind !== 'stopping') this.#stop('away', turn)
    const stopping = this.#phase
    if (stopping.kind !== 'stopping') return
    const killMs = Math.min(stopping.killMs, turn.nowMs + AWAY_GRACE_MS)
    const after = stopping.after === 'go' ? 'go' : 'away'
    this.#phase = { kind: 'stopping', killMs, after, isHurried: true }
  }

  #start(turn: Turn): void {
    turn.effects.push({ kind: 'report' })
    if (this.#isAlone(turn)) {
      this.#phase = { kind: 'away' }
      return
    }
    this.#startedMs = turn.nowMs
    // The first probe follows when there is a process.
    const untilMs = turn.nowMs + this.#spec.startTimeoutMs
    this.#phase = { kind: 'starting', untilMs, probeMs: NEVER, complaint: undefined }
    turn.effects.push({ kind: 'start', spec: this.#spec, port: this.#port })
  }

  #replace(spec: InstanceSpec): void {
    if (spec.revision !== this.#spec.revision) {
      this.#crashes = 0
      this.#restarts = 0
      this.#lastCrash = undefined
    }
    this.#spec = spec
    this.#next = undefined
    this.#reason = undefined
  }

  #stop(after: After, turn: Turn): void {
    const killMs = turn.nowMs + this.#spec.graceMs
    this.#phase = { kind: 'stopping', killMs, after, isHurried: false }
    turn.effects.push({ kind: 'terminate', id: this.#spec.id }, { kind: 'report' })
  }

  /**
   * Kills it for its own fault, without SIGTERM: a program that hangs or is out of memory could not
   * react.
   */
  #fail(reason: string, turn: Turn): void {
    this.#recordCrash(reason, turn)
    this.#phase = {
      kind: 'stopping',
      killMs: turn.nowMs + KILL_AGAIN_MS,
      after: 'pause',
      isHurried: false,
    }
    turn.effects.push({ kind: 'kill', id: this.#spec.id }, { kind: 'report' })
  }

  #ended(reason: string, turn: Turn): void {
    const phase = this.#phase
    this.#pid = undefined
    this.#usage = NO_USAGE
    if (phase.kind === 'starting' || phase.kind === 'up') {
      this.#recordCrash(reason, turn)
      this.#pause(turn)
    } else if (phase.kind === 'stopping') {
      if (phase.after === 'pause') this.#pause(turn)
      else if (phase.after === 'away') this.#phase = { kind: 'away' }
      else if (phase.after === 'go') this.#phase = { kind: 'gone' }
      else {
        this.#replace(this.#next ?? this.#spec)
        this.#start(turn)
      }
    }
  }

  #recordCrash(reason: string, { nowMs }: Turn): void {
    const phase = this.#phase
    const wasCalm = phase.kind === 'up' && nowMs - phase.sinceMs >= CALM_MS
    this.#crashes = wasCalm ? 1 : this.#crashes + 1
    this.#reason = reason
    this.#lastCrash = { atMs: Math.round(nowMs), reason }
  }

  #pause({ nowMs }: Turn): void {
    this.#phase = { kind: 'pausing', untilMs: nowMs + backOffMs(BACK_OFF, this.#crashes) }
  }

  /** Handles a probe; returns whether the status has changed. */
  #probed(health: Health, turn: Turn): boolean {
    const phase = this.#phase
    if (health.isHealthy) this.#isWorker = health.isWorker
    if (phase.kind === 'starting') {
      if (health.isHealthy) {
        this.#reason = undefined
        this.#phase = {
          kind: 'up',
          sinceMs: turn.nowMs,
          answeredMs: turn.nowMs,
          passed: { firstMs: turn.nowMs, lastMs: turn.nowMs },
          misses: 0,
          probeMs: turn.nowMs + PROBE_AGAIN_MS,
        }
        return true
      }
      const pauseMs = Math.min(
        Math.max((turn.nowMs - this.#startedMs) / 10, PROBE_FIRST_MS),
        PROBE_AGAIN_MS,
      )
      this.#phase = { ...phase, complaint: health, probeMs: turn.nowMs + pauseMs }
      if (health.advice === undefined) return false
      this.#reason = withAdvice(health.reason, health.advice)
      return true
    }
    if (phase.kind !== 'up') return false
    const before = this.#state
    const answeredMs = health.isHealthy || !health.isSilent ? turn.nowMs : phase.answeredMs
    if (turn.nowMs - answeredMs >= Math.max(this.#spec.startTimeoutMs, SILENCE_MS)) {
      this.#fail(`has not responded for ${seconds(turn.nowMs - answeredMs)}`, turn)
      return false
    }
    const misses = health.isHealthy ? 0 : phase.misses + 1
    const firstMs = before === 'healthy' ? phase.passed.firstMs : turn.nowMs
    const passed = health.isHealthy ? { firstMs, lastMs: turn.nowMs } : phase.passed
    const isYoung = turn.nowMs - firstMs < YOUNG_MS
    const probeMs = turn.nowMs + (health.isHealthy && !isYoung ? PROBE_MS : PROBE_AGAIN_MS)
    this.#phase = { ...phase, answeredMs, passed, misses, probeMs }
    this.#reason = health.isHealthy || misses < MISSES_MAX ? undefined : health.reason
    return isYoung || this.#state !== before
  }
}

const NEVER = Number.POSITIVE_INFINITY
const NO_USAGE: Usage = { memoryBytes: 0, cpuMs: 0 }

const BACK_OFF = { firstMs: 1_000, maxMs: 60_000 }

/**
 * The first restarts take 15 s plus the time of the starts; a program that still crashes will
 * hardly recover by itself.
 */
const CRASHES_MAX = 5

/** After this time the next crash counts as the first one. */
const CALM_MS = 5 * 60_000

/**
 * A small module listens after 60 ms; finding a closed port costs nothing. Later probes wait a
 * tenth of the time passed.
 */
const PROBE_FIRST_MS = 5
const PROBE_AGAIN_MS = 1_000
const PROBE_MS = 5_000

/** An instance is probed every second for this long: a rollout waits for its `healthyMs`. */
const YOUNG_MS = 10_000

/** A single slow answer, for instance during a garbage collection, is harmless. */
const MISSES_MAX = 3

/** A program counts as hanging only after this long. */
const SILENCE_MS = 30_000

/**
 * Without its node, an instance has so long to end: another node may start it 2 s after the time is
 * up, and killing takes a moment too.
 */
const AWAY_GRACE_MS = 1_500

const KILL_AGAIN_MS = 1_000

function withAdvice(reason: string, advice: string | undefined): string {
  return advice === undefined ? reason : `${reason}; ${advice}`
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}

/** In the unit that gives the round number its owner has written. */
function megabytes(bytes: number): string {
  const isBinary = bytes % 2 ** 20 === 0
  return `${Math.round(bytes / (isBinary ? 2 ** 20 : 1_000_000))} MB`
}
