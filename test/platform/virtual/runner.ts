import type { InstanceSpec, InstanceStatus } from '../../../src/platform/runner/index.ts'
import type { RunnerInput } from '../../../src/platform/runner/supervisor.ts'
import { Supervisor } from '../../../src/platform/runner/supervisor.ts'
import type { RunnerEffect } from '../../../src/platform/runner/supervisor-messages.ts'
import { TASK_INTERRUPTED } from '../../../src/platform/runner/task-exit.ts'
import { ProcessClock, type VirtualClock } from '../../support/twin/clock.ts'

/** One process of an instance, from its start to its end. */
export type Run = {
  readonly id: string
  readonly node: string
  readonly revision: string
  readonly startedMs: number
  terminatedMs?: number
  endedMs?: number
  cpuMs?: number
  /** The age at which the process crashes, if `startProgram` sets it. */
  lifetimeMs?: number
  /** The code with which the process exits at that age. After SIGTERM it exits with 0. */
  exitCode?: number
  exitedWith?: number
}

/** A program answers its health check from this age on. */
export const START_MS = 300

/** From SIGKILL until a process is gone. */
export const KILL_MS = 200

/**
 * The real supervisor, with processes that are entries of `runs`. As the worst programs do, they
 * ignore SIGTERM, unless `startProgram` gives them a behavior.
 */
export class VirtualRunner {
  /** Set by the node that is connected. */
  onState: ((statuses: readonly InstanceStatus[]) => void) | undefined
  /** The tasks that runners have marked as started on this machine's disk. */
  startedTasks = new Set<string>()
  readonly #node: string
  readonly #runs: Run[]
  readonly #clock: ProcessClock
  readonly #running = new Map<string, Run>()
  readonly #startProgram
  #supervisor: Supervisor
  #tick: { cancel(): void } | undefined

  constructor(node: string, time: VirtualClock, runs: Run[], startProgram?) {
    this.#startProgram = startProgram
    this.#node = node
    this.#runs = runs
    this.#clock = new ProcessClock(time)
    this.#supervisor = new Supervisor(time.nowMs())
  }

  get statuses(): readonly InstanceStatus[] {
    return this.#supervisor.statuses
  }

  step(input: RunnerInput): void {
    const nowMs = this.#clock.nowMs()
    const effects = this.#supervisor.step(input, nowMs)
    for (const effect of effects) this.#perform(effect)
    // A real runner also reports once a second, which matters only for a worker's healthy time.
    const isWorkerProbe = input.kind === 'probed' && input.health.isWorker
    if (isWorkerProbe || effects.some(({ kind }) => kind === 'report'))
      this.onState?.(this.statuses)
    this.#tick?.cancel()
    const waitMs = Math.max(1, Math.ceil(this.#supervisor.dueMs - nowMs))
    if (Number.isFinite(waitMs)) this.#tick = this.#stepLater(waitMs, { kind: 'tick' })
  }

  /** Its instances end with it. */
  kill(): void {
    this.#clock.isKilled = true
    for (const run of this.#running.values()) run.endedMs = this.#clock.nowMs()
  }

  #perform(effect: RunnerEffect): void {
    const nowMs = this.#clock.nowMs()
    if (effect.kind === 'start') this.#start(effect.spec)
    else if (effect.kind === 'terminate') this.#terminate(effect.id)
    else if (effect.kind === 'kill') this.#kill(effect.id)
    else if (effect.kind === 'probe') {
      const { id, isWorker } = effect.spec
      const isHealthy = nowMs - this.#running.get(id).startedMs >= START_MS
      const health = isWorker
        ? { isHealthy: true, isWorker }
        : { isHealthy, isSilent: true, reason: 'nothing listens' }
      this.#stepLater(1, { kind: 'probed', id, health })
    } else if (effect.kind === 'end') {
      // A real runner ends when it is idle, and its node starts another one for the next list.
      this.#supervisor = new Supervisor(nowMs)
    }
  }

  #start(spec: InstanceSpec): void {
    const { id, revision } = spec
    if (this.startedTasks.has(id)) {
      this.#stepLater(0, { kind: 'ended', id, ...TASK_INTERRUPTED })
      return
    }
    if (spec.task !== undefined) this.startedTasks.add(id)
    const run: Run = { id, node: this.#node, revision, startedMs: this.#clock.nowMs() }
    this.#running.set(id, run)
    if (this.#startProgram?.(run, spec)) this.#kill(id)
    if (run.lifetimeMs !== undefined) {
      this.#clock.after(run.lifetimeMs, () => run.endedMs === undefined && this.#kill(id))
    }
    this.#stepLater(1, { kind: 'started', id, pid: this.#runs.push(run), port: 1 })
  }

  #terminate(id: string): void {
    if (!this.#running.has(id)) return
    this.#running.get(id).terminatedMs ??= this.#clock.nowMs()
    if (this.#startProgram !== undefined) this.#kill(id)
  }

  #kill(id: string): void {
    const run = this.#running.get(id)
    this.#clock.after(KILL_MS, () => {
      if (run.endedMs !== undefined) return
      run.endedMs = this.#clock.nowMs()
      this.#running.delete(id)
      run.exitedWith = run.terminatedMs === undefined ? run.exitCode : 0
      this.step({ kind: 'ended', id, reason: 'was killed', code: run.exitedWith })
    })
  }

  #stepLater(delayMs: number, input: RunnerInput) {
    return this.#clock.after(delayMs, () => this.step(input))
  }
}
