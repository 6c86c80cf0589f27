import { AsyncLocalStorage } from 'node:async_hooks'
import type { DiskTwin } from '../../../support/twin/disk.ts'
import { MILLISECOND, type World } from '../world.ts'
import type { SlowCpu } from './slow-cpu.ts'

const running = new AsyncLocalStorage<VirtualProcess>()

/** The process whose code runs now; undefined outside a simulation. */
export function currentProcess(): VirtualProcess | undefined {
  return running.getStore()
}

/** What a process knows of its machine. */
export type Host = {
  readonly address: string
  readonly wallOffsetMs: number
  readonly disk: DiskTwin
  /** Undefined for a CPU on which work takes no time. */
  readonly cpu?: SlowCpu | undefined
  /** Takes as long as a sync of its disk. */
  sync(): Promise<void>
}

/** A process in virtual time. Once it has ended, none of its timers fires and nothing reaches it. */
export class VirtualProcess {
  readonly world: World
  readonly host: Host
  readonly #startedUs: number
  readonly #end = Promise.withResolvers<undefined>()
  /** Callbacks of `soon`, which keep their order. */
  readonly #immediates: (() => void)[] = []
  /** What came due while it was paused. */
  #held: (() => void)[] | undefined
  /** What came due while it was waiting for the CPU. */
  #runnable: (() => void)[] | undefined
  #isInTurn = false
  hasEnded = false

  constructor(world: World, host: Host) {
    this.world = world
    this.host = host
    this.#startedUs = world.now
  }

  get uptimeMs(): number {
    return (this.world.now - this.#startedUs) / MILLISECOND
  }

  get isPaused(): boolean {
    return this.#held !== undefined
  }

  /** Runs `work` now as code of this process. */
  run<T>(work: () => T): T {
    return running.run(this, work)
  }

  /** Has this process do `work`; resolves with undefined if it ends first. */
  call<T>(work: () => Promise<T>): Promise<T | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<T>()
    this.soon(() => work().then(resolve, reject))
    return Promise.race([promise, this.#end.promise])
  }

  after(delayUs: number, callback: () => void): void {
    this.world.schedule(delayUs, () => this.#fire(callback))
  }

  /** In the next turn of its event loop. */
  soon(callback: () => void): void {
    this.#immediates.push(callback)
    this.after(TURN_US, () => this.#immediates.shift()!())
  }

  pause(): void {
    this.#held ??= []
  }

  resume(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const [place, callback] of held.entries()) this.after(place, callback)
  }

  end(): void {
    this.hasEnded = true
    this.#end.resolve(undefined)
  }

  #fire(callback: () => void): void {
    if (this.hasEnded) return
    const queue = this.#held ?? this.#runnable
    if (queue !== undefined) {
      queue.push(callback)
      return
    }
    this.#useCpu()
    this.run(callback)
  }

  /** Charges a callback to a slow CPU. The process pays for a whole turn when that turn is over. */
  #useCpu(): void {
    const { cpu } = this.host
    if (cpu === undefined) return
    cpu.chargeCallback()
    if (this.#isInTurn) return
    this.#isInTurn = true
    this.world.schedule(SLOW_TURN_US, () => this.#waitForCpu(cpu.takeStallUs(this.world.now)))
  }

  #waitForCpu(stallUs: number): void {
    const runnable: (() => void)[] = []
    this.#runnable = runnable
    this.world.schedule(stallUs, () => {
      this.#runnable = undefined
      this.#isInTurn = false
      for (const [place, callback] of runnable.entries()) this.after(place, callback)
    })
  }
}

const TURN_US = 50

/** Long enough for the overdue callbacks and their immediates, and shorter than any tick. */
const SLOW_TURN_US = 2 * MILLISECOND
