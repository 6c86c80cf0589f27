import { availableParallelism } from 'node:os'
import type { InstanceProcess } from './instance.process.ts'
import type { Usage } from './supervisor-messages.ts'
import type { ProcessEntry } from './system/family.ts'
import { Pressure } from './system/pressure.ts'
import { listProcesses } from './system/process-table.process.ts'

export type WatchEvents = {
  /** Called with the processes of all instances. */
  readonly onScanned: (family: readonly ProcessEntry[]) => void
  readonly onMeasured: (usages: readonly ({ readonly id: string } & Usage)[]) => void
  readonly onMemoryExceeded: (id: string) => void
}

/**
 * Monitors the processes and resource usage of the running instances, and lowers their CPU priority
 * while their usage is high.
 */
export class Watch {
  readonly #running: ReadonlyMap<string, InstanceProcess>
  readonly #events: WatchEvents
  readonly #pressure = new Pressure(availableParallelism())
  #timer: NodeJS.Timeout | undefined
  #pollCount = 0
  #isScanning = false

  constructor(running: ReadonlyMap<string, InstanceProcess>, events: WatchEvents) {
    this.#running = running
    this.#events = events
  }

  /**
   * Notes that a process has started or exited. The next poll scans the process table. There is no
   * immediate scan, which would slow down the starting program.
   */
  changed(): void {
    this.#pollCount = POLLS_PER_SCAN - 1
    this.#pressure.raise()
    if (this.#running.size > 0) this.#timer ??= setInterval(() => this.#poll(), POLL_INTERVAL_MS)
  }

  close(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #poll(): void {
    if (this.#running.size === 0) this.close()
    this.#pollCount++
    if (this.#pollCount % POLLS_PER_SCAN === 0) void this.#scan()
    else this.#enforceLimits()
  }

  #enforceLimits(): void {
    for (const [id, instance] of this.#running) {
      if (instance.hasOverrun) this.#events.onMemoryExceeded(id)
      instance.yield(this.#pressure.isHigh)
    }
  }

  async #scan(): Promise<void> {
    if (this.#isScanning) return
    this.#isScanning = true
    // The scan fails if no file descriptor is free. The next scan may succeed.
    const table = await listProcesses().catch(() => undefined)
    this.#isScanning = false
    if (table === undefined) return
    const processes: ProcessEntry[] = []
    for (const instance of this.#running.values()) processes.push(...instance.updateFamily(table))
    this.#events.onScanned(processes)
    const usages = [...this.#running].map(([id, { usage }]) => ({ id, ...usage }))
    this.#pressure.recordSample(
      new Map(usages.map(({ id, cpuMs }) => [id, cpuMs])),
      performance.now(),
    )
    this.#enforceLimits()
    this.#events.onMeasured(usages)
  }
}

/** Poll interval. A program can allocate at most a few hundred MB between two polls. */
const POLL_INTERVAL_MS = 100

/** Polls per scan of the process table, since a scan takes milliseconds. */
const POLLS_PER_SCAN = 10
