import { backOffMs } from '../../base/back-off.ts'
import type { AfterExit, Phase } from './instance-phase.ts'
import type { InstanceSpec, InstanceState, InstanceStatus, TaskExit } from './protocol.ts'
import type { Health, InstanceInput, RunnerEffect, Usage } from './supervisor-messages.ts'
import { TASK_INTERRUPTED, taskExitOf } from './task-exit.ts'

/**
 * Context of one supervisor step: the current time, the time of the node's last `alive` message,
 * and the list that collects the step's effects.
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
  /** The spec to start when the current process has exited. */
  #nextSpec: InstanceSpec | undefined
  #port = 0
  #ports: InstanceStatus['ports']
  #isWorker: boolean | undefined
  #pid: number | undefined
  #startedMs = 0
  #restarts = 0
  /** Consecutive crashes. The count restarts after `STABLE_MS` of uptime. */
  #crashes = 0
  #reason: string | undefined
  #lastCrash: InstanceStatus['lastCrash']
  #usage: Usage = NO_USAGE
  /** When a majority last acknowledged the node's heartbeat, according to its `late` messages. */
  #acknowledgedMs = Number.NEGATIVE_INFINITY

  constructor(spec: InstanceSpec, turn: Turn) {
    this.#spec = spec
    this.#start(turn)
  }

  get isGone(): boolean {
    return this.#phase.kind === 'gone'
  }

  /** Whether the lease has expired, so that the instance is stopped until the node sends a list. */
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
      exit: this.#phase.kind === 'finished' ? this.#phase.exit : undefined,
    }
  }

  get #state(): InstanceState {
    const phase = this.#phase
    if (phase.kind === 'up') return phase.misses < MISSES_MAX ? 'healthy' : 'unhealthy'
    if (['stopping', 'finished', 'gone'].includes(phase.kind)) return 'stopping'
    if (this.#crashes >= CRASHES_MAX) return 'failed'
    if (phase.kind === 'starting' && phase.lastFailure?.isHopeless) return 'failed'
    return phase.kind === 'starting' ? 'starting' : 'waiting'
  }

  get #healthyMs(): number {
    const phase = this.#phase
    if (phase.kind !== 'up' || phase.misses >= MISSES_MAX) return 0
    return Math.round(phase.passed.lastMs - phase.passed.firstMs)
  }

  /** Returns when the next `tick` is due, given the time of the node's last `alive` message. */
  dueMs(aliveMs: number): number {
    const expiryMs = this.#dependsOnLease ? this.#leaseEndMs(aliveMs) : NEVER
    const phase = this.#phase
    switch (phase.kind) {
      case 'starting':
        return Math.min(phase.untilMs, phase.probeMs, expiryMs)
      case 'up':
        return Math.min(phase.probeMs, expiryMs)
      case 'stopping':
        return Math.min(phase.killMs, expiryMs)
      case 'pausing':
        return Math.min(phase.untilMs, expiryMs)
      default:
        return NEVER
    }
  }

  /** Extends the health deadlines by the time for which the runner itself was paused. */
  extendDeadlines(lateMs: number): void {
    const phase = this.#phase
    if (phase.kind === 'starting') this.#phase = { ...phase, untilMs: phase.untilMs + lateMs }
    if (phase.kind === 'up') this.#phase = { ...phase, answeredMs: phase.answeredMs + lateMs }
  }

  tick(turn: Turn): void {
    const phase = this.#phase
    if (this.#dependsOnLease && this.#isLeaseExpired(turn)) {
      this.#stopForExpiredLease(turn)
    } else if (phase.kind === 'stopping' && turn.nowMs >= phase.killMs) {
      this.#phase = { ...phase, killMs: turn.nowMs + KILL_RETRY_MS }
      turn.effects.push({ kind: 'kill', id: this.#spec.id })
    } else if (phase.kind === 'pausing' && turn.nowMs >= phase.untilMs) {
      this.#restarts++
      this.#start(turn)
    } else if (phase.kind === 'starting' && turn.nowMs >= phase.untilMs) {
      const { reason = 'it has not responded', advice } = phase.lastFailure ?? {}
      const timedOut = `${reason} after ${seconds(this.#spec.startTimeoutMs)}`
      this.#fail(withAdvice(timedOut, advice), turn)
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
        this.#handleExit(input, turn)
        break
      case 'probed':
        if (!this.#handleProbe(input.health, turn)) return
        break
      case 'overran':
        if (this.#phase.kind !== 'starting' && this.#phase.kind !== 'up') return
        this.#fail(`used more than ${megabytes(this.#spec.memoryBytes)}`, turn)
        break
    }
    turn.effects.push({ kind: 'report' })
  }

  /** Renews the lease from `atMs`, the time given by a `late` message. */
  renewLease(atMs: number): void {
    this.#acknowledgedMs = Math.max(this.#acknowledgedMs, atMs)
  }

  recordUsage(usage: Usage): void {
    if (this.#pid !== undefined) this.#usage = usage
  }

  /** Applies a desired spec. A new revision replaces the running process. */
  applySpec(spec: InstanceSpec, turn: Turn): void {
    const phase = this.#phase
    const isSameRevision = spec.revision === this.#spec.revision
    // The new lease duration also applies to the running process.
    this.#spec = { ...this.#spec, outlivesNodeMs: spec.outlivesNodeMs }
    if (phase.kind === 'stopping') {
      // A crashed instance must still wait for its back-off, unless the revision has changed.
      const mustBackOff = phase.after === 'pause' && isSameRevision
      if (!mustBackOff) {
        this.#nextSpec = spec
        this.#phase = { ...phase, after: 'start' }
      }
    } else if (phase.kind === 'away' || (!isSameRevision && phase.kind === 'pausing')) {
      this.#replace(spec)
      this.#start(turn)
    } else if (!isSameRevision) {
      this.#nextSpec = spec
      this.#stop('start', turn)
    }
  }

  /** Stops the instance permanently. `graceMaxMs` caps its grace period. */
  remove(turn: Turn, graceMaxMs = NEVER): void {
    if (this.#phase.kind !== 'stopping' && this.#hasProcess) this.#stop('go', turn)
    const phase = this.#phase
    const killMaxMs = turn.nowMs + graceMaxMs
    if (phase.kind === 'stopping') {
      this.#phase = { ...phase, after: 'go', killMs: Math.min(phase.killMs, killMaxMs) }
    } else {
      this.#phase = { kind: 'gone' }
    }
    turn.effects.push({ kind: 'report' })
  }

  get #hasProcess(): boolean {
    return ['starting', 'up', 'stopping'].includes(this.#phase.kind)
  }

  get #leaseMs(): number {
    return this.#spec.outlivesNodeMs ?? NEVER
  }

  /** Whether the expiry of the lease would change the current phase. */
  get #dependsOnLease(): boolean {
    const phase = this.#phase
    if (phase.kind === 'stopping') return !phase.isHurried
    return !['away', 'finished', 'gone'].includes(phase.kind)
  }

  #isLeaseExpired({ nowMs, aliveMs }: Turn): boolean {
    return nowMs >= this.#leaseEndMs(aliveMs)
  }

  #leaseEndMs(aliveMs: number): number {
    return Math.max(aliveMs, this.#acknowledgedMs) + this.#leaseMs
  }

  #stopForExpiredLease(turn: Turn): void {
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
    const killMs = Math.min(stopping.killMs, turn.nowMs + EXPIRED_LEASE_GRACE_MS)
    const after = stopping.after === 'go' ? 'go' : 'away'
    this.#phase = { kind: 'stopping', killMs, after, isHurried: true }
  }

  #start(turn: Turn): void {
    turn.effects.push({ kind: 'report' })
    if (this.#spec.task?.mayStart === false) {
      this.#phase = { kind: 'finished', exit: TASK_INTERRUPTED }
      return
    }
    if (this.#isLeaseExpired(turn)) {
      this.#phase = { kind: 'away' }
      return
    }
    this.#startedMs = turn.nowMs
    // The first probe is scheduled when the process has started.
    const untilMs = turn.nowMs + this.#spec.startTimeoutMs
    this.#phase = { kind: 'starting', untilMs, probeMs: NEVER, lastFailure: undefined }
    turn.effects.push({ kind: 'start', spec: this.#spec, port: this.#port })
  }

  #replace(spec: InstanceSpec): void {
    if (spec.revision !== this.#spec.revision) {
      this.#crashes = 0
      this.#restarts = 0
      this.#lastCrash = undefined
    }
    this.#spec = spec
    this.#nextSpec = undefined
    this.#reason = undefined
  }

  #stop(after: AfterExit, turn: Turn): void {
    const killMs = turn.nowMs + this.#spec.graceMs
    this.#phase = { kind: 'stopping', killMs, after, isHurried: false }
    turn.effects.push({ kind: 'terminate', id: this.#spec.id }, { kind: 'report' })
  }

  /**
   * Records a crash and kills the process. SIGTERM is skipped, since a program that hangs or is out
   * of memory could not handle it.
   */
  #fail(reason: string, turn: Turn): void {
    this.#recordCrash(reason, turn)
    this.#phase = {
      kind: 'stopping',
      killMs: turn.nowMs + KILL_RETRY_MS,
      after: 'pause',
      isHurried: false,
    }
    turn.effects.push({ kind: 'kill', id: this.#spec.id }, { kind: 'report' })
  }

  #handleExit(exit: TaskExit, turn: Turn): void {
    const phase = this.#phase
    this.#pid = undefined
    this.#usage = NO_USAGE
    const isRemoved = phase.kind === 'stopping' && phase.after === 'go'
    if (this.#spec.task !== undefined && !isRemoved) {
      this.#phase = { kind: 'finished', exit: taskExitOf(exit, phase, this.#reason) }
    } else if (phase.kind === 'starting' || phase.kind === 'up') {
      this.#recordCrash(exit.reason, turn)
      this.#backOff(turn)
    } else if (phase.kind === 'stopping') {
      this.#finishStop(phase.after, turn)
    }
  }

  #finishStop(after: AfterExit, turn: Turn): void {
    switch (after) {
      case 'pause':
        this.#backOff(turn)
        break
      case 'away':
        this.#phase = { kind: 'away' }
        break
      case 'go':
        this.#phase = { kind: 'gone' }
        break
      case 'start':
        this.#replace(this.#nextSpec ?? this.#spec)
        this.#start(turn)
        break
    }
  }

  #recordCrash(reason: string, { nowMs }: Turn): void {
    const phase = this.#phase
    const wasStable = phase.kind === 'up' && nowMs - phase.sinceMs >= STABLE_MS
    this.#crashes = wasStable ? 1 : this.#crashes + 1
    this.#reason = reason
    this.#lastCrash = { atMs: Math.round(nowMs), reason }
  }

  #backOff({ nowMs }: Turn): void {
    this.#phase = { kind: 'pausing', untilMs: nowMs + backOffMs(BACK_OFF, this.#crashes) }
  }

  /** Handles a probe result. Returns whether the caller must report the instance's status. */
  #handleProbe(health: Health, turn: Turn): boolean {
    const phase = this.#phase
    if (health.isHealthy) this.#isWorker = health.isWorker
    if (phase.kind === 'starting') return this.#handleStartupProbe(phase, health, turn)
    if (phase.kind === 'up') return this.#handleLivenessProbe(phase, health, turn)
    return false
  }

  #handleStartupProbe(phase: StartingPhase, health: Health, { nowMs }: Turn): boolean {
    if (health.isHealthy) {
      this.#reason = undefined
      this.#phase = {
        kind: 'up',
        sinceMs: nowMs,
        answeredMs: nowMs,
        passed: { firstMs: nowMs, lastMs: nowMs },
        misses: 0,
        probeMs: nowMs + PROBE_FAST_INTERVAL_MS,
      }
      return true
    }
    const probeMs = nowMs + startupProbeIntervalMs(nowMs - this.#startedMs)
    this.#phase = { ...phase, lastFailure: health, probeMs }
    if (health.advice === undefined) return false
    this.#reason = withAdvice(health.reason, health.advice)
    return true
  }

  #handleLivenessProbe(phase: UpPhase, health: Health, turn: Turn): boolean {
    const previousState = this.#state
    const hasResponded = health.isHealthy || !health.isSilent
    const answeredMs = hasResponded ? turn.nowMs : phase.answeredMs
    const silentMs = turn.nowMs - answeredMs
    if (silentMs >= Math.max(this.#spec.startTimeoutMs, HANG_TIMEOUT_MS)) {
      this.#fail(`has not responded for ${seconds(silentMs)}`, turn)
      return false
    }
    const misses = health.isHealthy ? 0 : phase.misses + 1
    const firstMs = previousState === 'healthy' ? phase.passed.firstMs : turn.nowMs
    const passed = health.isHealthy ? { firstMs, lastMs: turn.nowMs } : phase.passed
    const isNewlyHealthy = turn.nowMs - firstMs < NEWLY_HEALTHY_MS
    const isSteady = health.isHealthy && !isNewlyHealthy
    const probeMs = turn.nowMs + (isSteady ? PROBE_INTERVAL_MS : PROBE_FAST_INTERVAL_MS)
    this.#phase = { ...phase, answeredMs, passed, misses, probeMs }
    this.#reason = health.isHealthy || misses < MISSES_MAX ? undefined : health.reason
    return isNewlyHealthy || this.#state !== previousState
  }
}

type StartingPhase = Extract<Phase, { kind: 'starting' }>
type UpPhase = Extract<Phase, { kind: 'up' }>

const NEVER = Number.POSITIVE_INFINITY
const NO_USAGE: Usage = { memoryBytes: 0, cpuMs: 0 }

const BACK_OFF = { firstMs: 1_000, maxMs: 60_000 }

/**
 * Consecutive crashes after which an instance counts as failed. The back-offs until then add up to
 * 15 s, and a program that still crashes is unlikely to recover.
 */
const CRASHES_MAX = 5

/** Uptime after which the crash count is reset. */
const STABLE_MS = 5 * 60_000

/**
 * Shortest probe interval at startup. A small module listens after 60 ms, and probing a closed port
 * is cheap.
 */
const PROBE_MIN_INTERVAL_MS = 5
const PROBE_FAST_INTERVAL_MS = 1_000
const PROBE_INTERVAL_MS = 5_000

/**
 * Period in which a newly healthy instance is probed every second, since rollouts wait for its
 * `healthyMs`.
 */
const NEWLY_HEALTHY_MS = 10_000

/**
 * Consecutive failed probes that make an instance unhealthy. One slow response, as during a garbage
 * collection, is harmless.
 */
const MISSES_MAX = 3

/** Minimum time without a response before a program counts as hung. */
const HANG_TIMEOUT_MS = 30_000

/**
 * Grace period after the lease expires. The process must be gone 2 s after the expiry, before
 * another node may start the instance, and killing it takes a moment too.
 */
const EXPIRED_LEASE_GRACE_MS = 1_500

const KILL_RETRY_MS = 1_000

/** Returns a tenth of the time since the start, within the limits for the probe interval. */
function startupProbeIntervalMs(ageMs: number): number {
  return Math.min(Math.max(ageMs / 10, PROBE_MIN_INTERVAL_MS), PROBE_FAST_INTERVAL_MS)
}

function withAdvice(reason: string, advice: string | undefined): string {
  return advice === undefined ? reason : `${reason}; ${advice}`
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}

/**
 * Formats a size in binary or decimal megabytes, whichever gives the number that was configured.
 */
function megabytes(bytes: number): string {
  const isBinary = bytes % 2 ** 20 === 0
  return `${Math.round(bytes / (isBinary ? 2 ** 20 : 1_000_000))} MB`
}
