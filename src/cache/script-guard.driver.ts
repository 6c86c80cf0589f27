import { getHeapStatistics } from 'node:v8'
import { runCollector } from '../base/garbage-collector.process.ts'
import type { Guard } from './lua/index.ts'

export type ScriptLimits = {
  /**
   * Time of the processor, so that a busy machine stops no script that a quiet one would finish.
   */
  readonly cpuMs: number
  /** The memory of a script's variables and of its undo log. */
  readonly memoryBytes: number
}

export const SCRIPT_LIMITS: ScriptLimits = {
  // The process answers nothing meanwhile. BullMQ drains several hundred thousand jobs in it.
  cpuMs: 10_000,
  // The process has 512 MB beside its entries, and a table that grows is there twice for a moment.
  memoryBytes: 150 * 1_024 ** 2,
}

/**
 * Makes a guard for each script. Call it when the process has what it needs at rest: all memory
 * that it takes beyond that counts against a script, since clients and scripts share it.
 */
export function scriptGuards(limits = SCRIPT_LIMITS): () => Guard {
  const bytesMax = memoryBytes() + limits.memoryBytes
  return () => new ScriptGuard(limits, bytesMax)
}

/** Most scripts end before it has asked the system for anything. */
class ScriptGuard implements Guard {
  readonly #limits: ScriptLimits
  readonly #bytesMax: number
  #nextCheckMs = performance.now() + CHECK_MS
  /** What the process had used at the first check. */
  #startCpuMs: number | undefined

  constructor(limits: ScriptLimits, bytesMax: number) {
    this.#limits = limits
    this.#bytesMax = bytesMax
  }

  checkTime(): string | undefined {
    return performance.now() < this.#nextCheckMs ? undefined : this.checkAll()
  }

  checkAll(): string | undefined {
    const limits = this.#limits
    this.#nextCheckMs = performance.now() + CHECK_MS
    this.#startCpuMs ??= cpuMs()
    if (cpuMs() - this.#startCpuMs > limits.cpuMs) {
      return `the script exceeded its execution limit: the CPU time limit is ${limits.cpuMs / 1_000} s`
    }
    if (memoryBytes() <= this.#bytesMax + limits.memoryBytes * GARBAGE_SHARE) return undefined
    collectGarbage()
    if (memoryBytes() <= this.#bytesMax) return undefined
    return `the script exceeded the memory limit of ${limits.memoryBytes / 1_024 ** 2} MB`
  }
}

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

function memoryBytes(): number {
  const { used_heap_size, external_memory } = getHeapStatistics()
  return used_heap_size + external_memory
}

/** Only the collector knows how much of the heap a script still uses. */
export function collectGarbage(): void {
  runCollector('major')
  // Buffers are freed in the background, and a second run waits for that.
  runCollector('major')
}

const CHECK_MS = 10
/** So that a script near its limit does not run the collector at every check. */
const GARBAGE_SHARE = 1 / 16
