import { getHeapStatistics } from 'node:v8'
import type { CacheBudget } from '../cluster/cluster.driver.ts'
import { machineMemoryBytes } from '../platform/agent/memory-budget.process.ts'

const MiB = 1_024 ** 2

/**
 * Default share of the machine's memory. It fits within the quarter that `memoryForInstances` never
 * gives to applications.
 */
const DEFAULT_SHARE = 1 / 16

/** Cap on the default size, enough for several large projects. The OS page cache holds the rest. */
const DEFAULT_BYTES_MAX = 1_024 * MiB

/** Share of the budget for the record cache. The blob cache gets the rest. */
const ENTRY_SHARE = 1 / 4

/**
 * Cap on the record cache: about 35,000 records. They live on the V8 heap, so a larger cache would
 * slow down every full garbage collection.
 */
const ENTRY_BYTES_MAX = 48 * MiB

/**
 * Returns the size to which the heap may grow. V8 allows half of the memory, but overlooks a limit
 * on a parent cgroup, such as a systemd slice.
 */
export function heapLimitBytes(): number {
  return Math.min(getHeapStatistics().heap_size_limit, machineMemoryBytes() / 2)
}

/** Divides `cache_bytes_max`, or the default for this machine, between the caches. */
export function cacheBudgetOf(
  configuredBytes: number | undefined,
  memoryBytes = machineMemoryBytes(),
): CacheBudget {
  const defaultBytes = Math.min(Math.floor(memoryBytes * DEFAULT_SHARE), DEFAULT_BYTES_MAX)
  const totalBytes = configuredBytes ?? defaultBytes
  const entryBytes = Math.min(Math.floor(totalBytes * ENTRY_SHARE), ENTRY_BYTES_MAX)
  return { entryBytes, blobBytes: totalBytes - entryBytes }
}
