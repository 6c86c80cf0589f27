import { setImmediate as turn } from 'node:timers/promises'
import type { MonotonicClock, Timer } from '../../../src/base/clock.ts'

/** Time that passes only in `advance` and `until`. Promises settle between any two timers. */
export class VirtualClock implements MonotonicClock {
  #nowMs = 0
  /** The next one last. Of those that are due together, the older one runs first. */
  readonly #calls: { readonly dueMs: number; callback: (() => void) | undefined }[] = []
  readonly #realWork: Promise<unknown>[] = []

  nowMs(): number {
    return this.#nowMs
  }

  after(delayMs: number, callback: () => void): Timer {
    const call = { dueMs: this.#nowMs + delayMs, callback }
    const at = this.#calls.findLastIndex(({ dueMs }) => dueMs > call.dueMs)
    this.#calls.splice(at + 1, 0, call)
    return {
      cancel() {
        call.callback = undefined
      },
    }
  }

  every(intervalMs: number, callback: () => void): Timer {
    return repeat(this, intervalMs, callback)
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  /** Lets no time pass until real work, such as a read from the disk, has ended. */
  waitFor(work: Promise<unknown>): void {
    this.#realWork.push(work)
  }

  async advance(ms: number): Promise<void> {
    await this.#run(ms, () => false)
  }

  /** Advances until `isSo`, and resolves with the time that has passed. */
  async until(isSo: () => boolean, timeoutMs = 120_000): Promise<number> {
    const startMs = this.#nowMs
    await this.#run(timeoutMs, isSo)
    if (!isSo()) throw new Error(`not so after ${timeoutMs} virtual ms: ${isSo}`)
    return this.#nowMs - startMs
  }

  async #run(ms: number, isOver: () => boolean): Promise<void> {
    const endMs = this.#nowMs + ms
    await turn()
    while (!isOver()) {
      if (this.#realWork.length > 0) {
        await Promise.allSettled(this.#realWork.splice(0))
        await turn()
        continue
      }
      const next = this.#calls.at(-1)
      if (next === undefined || next.dueMs > endMs) {
        this.#nowMs = endMs
        return
      }
      this.#calls.pop()
      this.#nowMs = next.dueMs
      if (next.callback === undefined) continue
      next.callback()
      await turn()
    }
  }
}

/** The timers of one process, which can be frozen as by SIGSTOP, and killed. */
export class ProcessClock implements MonotonicClock {
  isKilled = false
  readonly #time: VirtualClock
  /** What has become due while the process is frozen. */
  #overdue: (() => void)[] | undefined

  constructor(time: VirtualClock) {
    this.#time = time
  }

  nowMs(): number {
    return this.#time.nowMs()
  }

  after(delayMs: number, callback: () => void): Timer {
    let isCancelled = false
    const run = () => {
      if (isCancelled || this.isKilled) return
      if (this.#overdue === undefined) callback()
      else this.#overdue.push(run)
    }
    const timer = this.#time.after(delayMs, run)
    return {
      cancel() {
        isCancelled = true
        timer.cancel()
      },
    }
  }

  every(intervalMs: number, callback: () => void): Timer {
    return repeat(this, intervalMs, callback)
  }

  freeze(): void {
    this.#overdue ??= []
  }

  resume(): void {
    for (const run of this.#overdue ?? []) this.#time.after(0, run)
    this.#overdue = undefined
  }
}

function repeat(clock: MonotonicClock, intervalMs: number, callback: () => void): Timer {
  const run = () => {
    timer = clock.after(intervalMs, run)
    callback()
  }
  let timer = clock.after(intervalMs, run)
  return { cancel: () => timer.cancel() }
}
