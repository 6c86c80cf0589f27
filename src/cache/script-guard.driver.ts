import { getHeapStatistics } from 'node:v8'
import { runCollector } from '../base/garbage-collector.process.ts'
import type { Guard } from './lua/index.ts'

export type ScriptLimits = {
  /**
   * Time limit. It counts CPU time, so that machine load does not decide whether a script finishes.
   */
  readonly cpuMs: number
  /** Memory limit for a script's variables and its undo log. */
  readonly memoryBytes: number
}

export const SCRIPT_LIMITS: ScriptLimits = {
  // A script blocks all other requests, so its time is limited. This limit is enough for BullMQ to
  // drain several hundred thousand jobs.
  cpuMs: 10_000,
  // The process may use 512 MB besides its entries, and a Lua table briefly takes twice its size
  // while it grows.
  memoryBytes: 150 * 1_024 ** 2,
}

/**
 * Returns a factory that creates a guard for each script. Call it once the process has reached its
 * idle memory use: all memory beyond that counts against a script, since clients and scripts share
 * the heap.
 */
export function scriptGuards(limits = SCRIPT_LIMITS): () => Guard {
  const bytesMax = memoryBytes() + limits.memoryBytes
  return () => new ScriptGuard(limits, bytesMax)
}

/**
 * Enforces the limits of one script. Most scripts finish before it first measures CPU or memory.
 */
class ScriptGuard implements Guard {
  readonly #limits: ScriptLimits
  readonly #bytesMax: number
  #nextCheckMs = performance.now() + CHECK_INTERVAL_MS
  /** CPU time used by the thread at the first check. */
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
    this.#nextCheckMs = performance.now() + CHECK_INTERVAL_MS
    this.#startCpuMs ??= cpuMs()
    if (cpuMs() - this.#startCpuMs > limits.cpuMs) {
      return `the script exceeded its execution limit: the CPU time limit is ${limits.cpuMs / 1_000} s`
    }
    const toleranceBytes = limits.memoryBytes * GARBAGE_SHARE
    if (memoryBytes() <= this.#bytesMax + toleranceBytes) return undefined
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

/** Runs a full garbage collection, so that heap statistics count only live memory. */
export function collectGarbage(): void {
  runCollector('major')
  // Buffers are freed in the background, and a second collection waits for that.
  runCollector('major')
}

const CHECK_INTERVAL_MS = 10
/**
 * Tolerance above the memory limit, as a fraction of the limit. It keeps a script near the limit
 * from causing a GC at every check.
 */
const GARBAGE_SHARE = 1 / 16
