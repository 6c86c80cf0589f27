/**
 * Decides which instances to start and stop, and when. Sans-IO: `step(input) → effects`; time is
 * what the inputs say, in milliseconds that never go back.
 *
 * 1. The running instances follow the last list. One id never has two processes: a new revision
 *    starts when the old one has ended.
 * 2. An instance that ends by itself, uses too much memory, or does not become healthy in time has
 *    crashed, and restarts after a pause that doubles.
 * 3. An instance with `outlivesNodeMs` neither runs nor starts while no node has said `alive` for
 *    so long, or `late` for it. Then only another list starts it: by now the node may know that it
 *    runs elsewhere.
 * 4. Time in which the runner itself did not run is no silence of an instance; of the node it is,
 *    to be on the safe side.
 */

import { Instance, type Turn } from './instance-lifecycle.ts'
import type { InstanceSpec, InstanceStatus, Late } from './protocol.ts'
import type { InstanceInput, RunnerEffect, Usage } from './supervisor-messages.ts'

export class Supervisor {
  readonly #instances = new Map<string, Instance>()
  #aliveMs: number
  /** Since when there has been nothing to run. */
  #idleMs: number | undefined
  #isQuitting = false
  #hasNode = false

  constructor(nowMs: number) {
    this.#aliveMs = nowMs
    this.#idleMs = nowMs
  }

  step(input: RunnerInput, nowMs: number): readonly RunnerEffect[] {
    if (input.kind === 'alive') this.#aliveMs = nowMs
    const effects: RunnerEffect[] = []
    const turn = { nowMs, aliveMs: this.#aliveMs, effects }
    switch (input.kind) {
      case 'alive':
        break
      case 'late':
        for (const id of input.ids) this.#instances.get(id)?.heard(nowMs - input.agoMs)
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
        for (const { id, ...usage } of input.usages) this.#instances.get(id)?.measured(usage)
        effects.push({ kind: 'report' })
        break
      case 'tick':
        this.#tick(turn)
        break
      default:
        this.#instances.get(input.id)?.step(input, turn)
    }
    for (const [id, { isGone }] of this.#instances) if (isGone) this.#instances.delete(id)
    this.#considerEnd(nowMs, effects)
    return effects
  }

  /** When the next `tick` is needed. */
  get dueMs(): number {
    const idleMs = this.#idleMs === undefined ? Number.POSITIVE_INFINITY : this.#idleMs + IDLE_MS
    const dues = [...this.#instances.values()].map((instance) => instance.dueMs(this.#aliveMs))
    return Math.min(idleMs, ...dues)
  }

  get statuses(): readonly InstanceStatus[] {
    return [...this.#instances.values()].map(({ status }) => status)
  }

  #tick(turn: Turn): void {
    const lateMs = turn.nowMs - this.dueMs
    for (const instance of this.#instances.values()) {
      if (lateMs > LATE_MS) instance.forgive(lateMs)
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
      else instance.want(spec, turn)
    }
  }

  #considerEnd(nowMs: number, effects: RunnerEffect[]): void {
    // A node that is there but frozen would give its old list to the next runner.
    const isNeeded = [...this.#instances.values()].some(({ isAway }) => this.#hasNode || !isAway)
    if (isNeeded) {
      this.#idleMs = undefined
      return
    }
    this.#idleMs ??= nowMs
    if (this.#isQuitting || nowMs - this.#idleMs >= IDLE_MS) effects.push({ kind: 'end' })
  }
}

export type RunnerInput =
  | { readonly kind: 'run'; readonly instances: readonly InstanceSpec[] }
  | { readonly kind: 'alive' }
  | Late
  /** Whether a node has a connection to this runner, if it answers or not. */
  | { readonly kind: 'connected'; readonly hasNode: boolean }
  | { readonly kind: 'quit' }
  | { readonly kind: 'measured'; readonly usages: readonly ({ readonly id: string } & Usage)[] }
  | { readonly kind: 'tick' }
  | InstanceInput

/** A user waits in a terminal, or a machine is shutting down. */
const QUIT_GRACE_MS = 10_000

/** A node that replaces an instance may take a moment between two lists. */
const IDLE_MS = 5_000

/** A tick that comes later was held up: the runner or the whole machine stood still. */
const LATE_MS = 1_000
