import { hash } from 'node:crypto'
import { InstanceProcess } from './instance.process.ts'
import { Listeners } from './listeners.tcp.ts'
import { removeOldLogs } from './logs/log-retention.disk.ts'
import { LogWriter } from './logs/log-writer.disk.ts'
import { logDirectory } from './paths.disk.ts'
import type { Ports } from './placeholders.ts'
import type { InstanceSpec, InstanceStatus } from './protocol.ts'
import { isOnlyRunner } from './runner-homes.process.ts'
import { type RunnerInput, Supervisor } from './supervisor.ts'
import type { RunnerEffect } from './supervisor-messages.ts'
import type { CgroupTree } from './system/cgroup-tree.process.ts'
import type { ProcessEntry } from './system/family.ts'
import { markTaskStarted } from './task-start.disk.ts'
import { Watch } from './watch.driver.ts'

/** Performs the `Supervisor`'s effects, and owns the processes, logs, ports and timers. */
export class InstanceHost {
  readonly #data: string
  readonly #home: string
  readonly #events: HostEvents
  readonly #cgroups: CgroupTree | undefined
  readonly #supervisor = new Supervisor(nowMs())
  readonly #running = new Map<string, InstanceProcess>()
  readonly #logs = new Map<string, LogWriter>()
  readonly #listeners = new Listeners()
  readonly #watch: Watch
  #timer: NodeJS.Timeout | undefined

  constructor({ data, home }: Directories, cgroups: CgroupTree | undefined, events: HostEvents) {
    this.#data = data
    this.#home = home
    this.#cgroups = cgroups
    this.#events = events
    this.#watch = new Watch(this.#running, {
      onScanned: events.onScanned,
      onMeasured: (usages) => this.step({ kind: 'measured', usages }),
      onMemoryExceeded: (id) => this.step({ kind: 'overran', id }),
    })
    this.#schedule()
  }

  get statuses(): readonly InstanceStatus[] {
    return this.#supervisor.statuses
  }

  step(input: RunnerInput): void {
    const effects = this.#supervisor.step(input, nowMs())
    for (const effect of effects) this.#perform(effect)
    if (input.kind === 'run') this.#releaseUnusedLogs()
    if (effects.some(({ kind }) => kind === 'report')) this.#events.onStatusChanged()
    this.#schedule()
  }

  #schedule(): void {
    clearTimeout(this.#timer)
    const waitMs = Math.min(Math.max(this.#supervisor.dueMs - nowMs(), 0), WAIT_MAX_MS)
    // Tick after pending I/O, so that a runner that was paused reads its node's heartbeats before
    // it checks the leases.
    this.#timer = setTimeout(() => setImmediate(() => this.step({ kind: 'tick' })), waitMs)
  }

  #perform(effect: RunnerEffect): void {
    switch (effect.kind) {
      case 'start':
        if (this.#claimStart(effect.spec)) void this.#start(effect.spec, effect.port)
        break
      case 'terminate':
        this.#running.get(effect.id)?.terminate()
        break
      case 'kill':
        this.#running.get(effect.id)?.kill()
        break
      case 'probe':
        void this.#probe(effect.spec.id)
        break
      case 'report':
        break
      case 'end':
        void this.#shutDown()
    }
  }

  /**
   * Reports whether an instance may start. For a task, records the start on disk first, and reports
   * an exit instead if the task must not start.
   */
  #claimStart({ id, task }: InstanceSpec): boolean {
    if (task === undefined) return true
    const exit = markTaskStarted(this.#data, id)
    if (exit === undefined) return true
    queueMicrotask(() => this.step({ kind: 'ended', id, ...exit }))
    return false
  }

  async #start(spec: InstanceSpec, previousPort: number): Promise<void> {
    const { id } = spec
    const log = this.#logs.get(id) ?? new LogWriter(logDirectory(this.#data, id))
    this.#logs.set(id, log)
    const name = cgroupPrefix(this.#home) + id
    const instance = new InstanceProcess(spec, log, name, this.#listeners, this.#cgroups)
    this.#running.set(id, instance)
    const others = this.statuses.filter((other) => other.id !== id)
    const takenPorts = new Set(
      others.flatMap(({ port, ports = {} }) => [port, ...Object.values(ports)]),
    )
    const onStarted = (pid: number, { port, named }: Ports) => {
      if (spec.task === undefined) log.note(`started as process ${pid} on port ${port}`)
      this.step({ kind: 'started', id, pid, port, ports: spec.ports && named })
      this.#watch.changed()
    }
    // An error in one instance must not crash the runner and the other instances.
    const reason = await instance
      .run(previousPort, takenPorts, onStarted)
      .catch((error: Error) => `cannot start: ${error.message}`)
    if (instance.hasOverrun) this.step({ kind: 'overran', id })
    log.flush()
    this.#running.delete(id)
    this.#watch.changed()
    if (spec.task !== undefined) {
      // Readers rely on the log being complete once the exit is reported.
      await log.close()
      const isOutputIncomplete = log.isIncomplete || undefined
      this.step({ kind: 'ended', id, reason, code: instance.exitCode, isOutputIncomplete })
      return this.#releaseLog(id)
    }
    this.step({ kind: 'ended', id, reason })
    const status = this.statuses.find((status) => status.id === id)
    // A program that was killed cannot log the reason itself.
    log.note(status?.reason ?? reason)
    if (status !== undefined) return
    await this.#releaseLog(id)
  }

  /** Releases the logs of instances that were removed while they had no process. */
  #releaseUnusedLogs(): void {
    const ids = new Set(this.statuses.map(({ id }) => id))
    for (const id of this.#logs.keys()) {
      if (!ids.has(id)) void this.#releaseLog(id)
    }
  }

  async #releaseLog(id: string): Promise<void> {
    const log = this.#logs.get(id)
    this.#logs.delete(id)
    await log?.close()
    const hasLog = (id: string) => this.#logs.has(id)
    // With several runners, the instances of the other runners would look deleted.
    if (await isOnlyRunner(this.#data, this.#home)) await removeOldLogs(this.#data, hasLog)
  }

  async #probe(id: string): Promise<void> {
    const instance = this.#running.get(id)
    const health = await instance?.checkHealth()
    const isSameProcess = instance === this.#running.get(id)
    if (health && isSameProcess) this.step({ kind: 'probed', id, health })
  }

  async #shutDown(): Promise<void> {
    clearTimeout(this.#timer)
    this.#watch.close()
    await Promise.all([...this.#logs.values()].map((log) => log.close()))
    this.#events.onShutDown()
  }
}

type Directories = { readonly data: string; readonly home: string }

export type HostEvents = {
  /** Called once a second with the processes of all instances. */
  readonly onScanned: (family: readonly ProcessEntry[]) => void
  /** Called when an instance's status has changed. */
  readonly onStatusChanged: () => void
  /** Called when nothing is left to run, so that the runner can exit. */
  readonly onShutDown: () => void
}

/** Returns the name prefix for the cgroups of a runner's instances. */
export function cgroupPrefix(home: string): string {
  return `aether-${hash('sha256', home).slice(0, 8)}-`
}

/** Returns a monotonic time in milliseconds since 1970, anchored at the runner's start. */
function nowMs(): number {
  return performance.timeOrigin + performance.now()
}

/** Cap on timer delays, since `setTimeout` accepts less than 2^31 ms. */
const WAIT_MAX_MS = 3_600_000
