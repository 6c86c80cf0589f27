import { availableParallelism } from 'node:os'
import type { InstanceProcess } from './instance.process.ts'
import type { Usage } from './supervisor-messages.ts'
import type { ProcessEntry } from './system/family.ts'
import { Pressure } from './system/pressure.ts'
import { listProcesses } from './system/process-table.process.ts'

export type WatchEvents = {
  /** All processes of all instances. */
  readonly found: (family: readonly ProcessEntry[]) => void
  readonly measured: (usages: readonly ({ readonly id: string } & Usage)[]) => void
  readonly overran: (id: string) => void
}

/**
 * Watches which processes there are in `running`, and what they take. Has them yield to the node
 * while that is much.
 */
export class Watch {
  readonly #running: ReadonlyMap<string, InstanceProcess>
  readonly #events: WatchEvents
  readonly #pressure = new Pressure(availableParallelism())
  #timer: NodeJS.Timeout | undefined
  #rounds = 0
  #isListing = false

  constructor(running: ReadonlyMap<string, InstanceProcess>, events: WatchEvents) {
    this.#running = running
    this.#events = events
  }

  /**
   * To be called when a process has started or ended. The next poll is a thorough one; until then
   * the program starts undisturbed.
   */
  changed(): void {
    this.#rounds = ROUNDS_A_LIST - 1
    this.#pressure.rise()
    if (this.#running.size > 0) this.#timer ??= setInterval(() => this.#poll(), POLL_INTERVAL_MS)
  }

  close(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #poll(): void {
    if (this.#running.size === 0) this.close()
    this.#rounds++
    if (this.#rounds % ROUNDS_A_LIST === 0) void this.#list()
    else this.#weigh()
  }

  #weigh(): void {
    for (const [id, instance] of this.#running) {
      if (instance.hasOverrun) this.#events.overran(id)
      instance.yield(this.#pressure.isHigh)
    }
  }

  async #list(): Promise<void> {
    if (this.#isListing) return
    this.#isListing = true
    // Without a free descriptor there is no list; the next round may have one.
    const table = await listProcesses().catch(() => undefined)
    this.#isListing = false
    if (table === undefined) return
    this.#events.found([...this.#running.values()].flatMap((instance) => instance.see(table)))
    const usages = [...this.#running].map(([id, { usage }]) => ({ id, ...usage }))
    this.#pressure.measured(new Map(usages.map(({ id, cpuMs }) => [id, cpuMs])), performance.now())
    this.#weigh()
    this.#events.measured(usages)
  }
}

/** A program that takes memory as fast as it can gets some hundred MB between two polls. */
const POLL_INTERVAL_MS = 100

/** Listing all processes of a machine takes milliseconds. */
const ROUNDS_A_LIST = 10
