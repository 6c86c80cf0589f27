import { AsyncLocalStorage } from 'node:async_hooks'
import type { DiskTwin } from '../../../support/twin/disk.ts'
import { MILLISECOND, type World } from '../world.ts'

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
    if (this.#held === undefined) this.run(callback)
    else this.#held.push(callback)
  }
}

const TURN_US = 50
