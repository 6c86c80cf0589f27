/**
 * Decides which instances to start and stop, and when. Sans-IO: `step(input) → effects`. The caller
 * supplies the time, in monotonic milliseconds.
 *
 * 1. The running instances follow the latest list. An id never has two processes: a new revision
 *    starts only after the old process has exited.
 * 2. An instance has crashed if it exits unexpectedly, exceeds its memory limit, or does not become
 *    healthy in time. It restarts with exponential back-off, unless it is a task.
 * 3. An instance with `outlivesNodeMs` is stopped if no `alive` or `late` message renews it for
 *    that long. Only a new list restarts it, since it may have moved to another node.
 * 4. Time for which the runner itself was paused does not count against health deadlines. For
 *    safety, it does count against leases.
 */

import { Instance, type Turn } from './instance-lifecycle.ts'
import type { InstanceSpec, InstanceStatus, LateHeartbeat } from './protocol.ts'
import type { InstanceInput, RunnerEffect, Usage } from './supervisor-messages.ts'

export class Supervisor {
  readonly #instances = new Map<string, Instance>()
  #aliveMs: number
  /** Time since which there has been nothing to run. */
  #idleSinceMs: number | undefined
  #isQuitting = false
  #hasNode = false

  constructor(nowMs: number) {
    this.#aliveMs = nowMs
    this.#idleSinceMs = nowMs
  }

  step(input: RunnerInput, nowMs: number): readonly RunnerEffect[] {
    if (input.kind === 'alive') this.#aliveMs = nowMs
    const effects: RunnerEffect[] = []
    const turn = { nowMs, aliveMs: this.#aliveMs, effects }
    switch (input.kind) {
      case 'alive':
        break
      case 'late':
        for (const id of input.ids) this.#instances.get(id)?.renewLease(nowMs - input.agoMs)
        break
      case 'run':
        if (!this.#isQuitting) this.#run(input.instances, turn)
        break
      case 'connected':
        this.#hasNode = input.hasNode
        break
      case 'quit':
        this.#isQuitting = true
        for (const instance of this.#instances.values()) instance.remove(turn, QUIT_GRACE_MS)
        break
      case 'measured':
        for (const { id, ...usage } of input.usages) this.#instances.get(id)?.recordUsage(usage)
        effects.push({ kind: 'report' })
        break
      case 'tick':
        this.#tick(turn)
        break
      default:
        this.#instances.get(input.id)?.step(input, turn)
    }
    for (const [id, { isGone }] of this.#instances) if (isGone) this.#instances.delete(id)
    this.#exitIfIdle(nowMs, effects)
    return effects
  }

  /** Time at which the next `tick` is due. */
  get dueMs(): number {
    const exitMs = (this.#idleSinceMs ?? Number.POSITIVE_INFINITY) + IDLE_TIMEOUT_MS
    const dueTimes = [...this.#instances.values()].map((instance) => instance.dueMs(this.#aliveMs))
    return Math.min(exitMs, ...dueTimes)
  }

  get statuses(): readonly InstanceStatus[] {
    return [...this.#instances.values()].map(({ status }) => status)
  }

  #tick(turn: Turn): void {
    const lateMs = turn.nowMs - this.dueMs
    for (const instance of this.#instances.values()) {
      if (lateMs > PAUSE_THRESHOLD_MS) instance.extendDeadlines(lateMs)
      instance.tick(turn)
    }
  }

  #run(specs: readonly InstanceSpec[], turn: Turn): void {
    const wanted = new Map(specs.map((spec) => [spec.id, spec]))
    for (const [id, instance] of this.#instances) {
      if (!wanted.has(id)) instance.remove(turn)
    }
    for (const [id, spec] of wanted) {
      const instance = this.#instances.get(id)
      if (instance === undefined) this.#instances.set(id, new Instance(spec, turn))
      else instance.applySpec(spec, turn)
    }
  }

  #exitIfIdle(nowMs: number, effects: RunnerEffect[]): void {
    // Instances whose lease has expired keep the runner alive while a node is connected. If the
    // runner exited, a frozen node would later send its stale list to a new runner.
    const isNeeded = [...this.#instances.values()].some(({ isAway }) => this.#hasNode || !isAway)
    if (isNeeded) {
      this.#idleSinceMs = undefined
      return
    }
    this.#idleSinceMs ??= nowMs
    const hasTimedOut = nowMs - this.#idleSinceMs >= IDLE_TIMEOUT_MS
    if (this.#isQuitting || hasTimedOut) effects.push({ kind: 'end' })
  }
}

export type RunnerInput =
  | { readonly kind: 'run'; readonly instances: readonly InstanceSpec[] }
  | { readonly kind: 'alive' }
  | LateHeartbeat
  /** Whether a node is connected to this runner, responsive or not. */
  | { readonly kind: 'connected'; readonly hasNode: boolean }
  | { readonly kind: 'quit' }
  | { readonly kind: 'measured'; readonly usages: readonly ({ readonly id: string } & Usage)[] }
  | { readonly kind: 'tick' }
  | InstanceInput

/** Cap on grace periods after `quit`, when a user is waiting or the machine is shutting down. */
const QUIT_GRACE_MS = 10_000

/** Idle time before the runner exits. It bridges the gap between two lists during a replacement. */
const IDLE_TIMEOUT_MS = 5_000

/** A tick that is later than this means that the runner or the whole machine was paused. */
const PAUSE_THRESHOLD_MS = 1_000
