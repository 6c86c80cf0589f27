import type { CacheBudget } from '../cluster/cluster.driver.ts'
import { machineMemoryBytes } from '../platform/agent/host.process.ts'

const MiB = 1_024 ** 2

/** Fits into the quarter of the memory that `memoryForInstances` never gives to applications. */
const DEFAULT_SHARE = 1 / 16

/** Holds the libraries of several large projects. The page cache holds the rest. */
const DEFAULT_BYTES_MAX = 1_024 * MiB

const ENTRY_SHARE = 1 / 4

/** About 35,000 records. They are on the V8 heap, so more would lengthen each full collection. */
const ENTRY_BYTES_MAX = 48 * MiB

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
