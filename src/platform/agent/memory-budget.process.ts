import { totalmem } from 'node:os'
import { cgroupMemoryLimitBytes } from '../runner/system/cgroup-tree.process.ts'

/**
 * Returns the memory available to all instances on this machine. The rest is reserved for the
 * node's cache, its uploads and the OS page cache.
 */
export function memoryForInstances(): number {
  const totalBytes = machineMemoryBytes()
  const reservedBytes = Math.max(NODE_RESERVE_BYTES_MIN, totalBytes * NODE_RESERVE_FRACTION)
  return Math.max(0, Math.floor(totalBytes - reservedBytes))
}

/** Returns the memory of this machine, or the limit of its container or systemd unit. */
export function machineMemoryBytes(): number {
  // Node.js reads only the limit of the process's own cgroup, but a systemd unit's limit is set on
  // the parent cgroup.
  const limits = [totalmem(), process.constrainedMemory(), cgroupMemoryLimitBytes()]
  return Math.min(...limits.filter((bytes) => bytes > 0))
}

const NODE_RESERVE_BYTES_MIN = 768 * 1_024 * 1_024
const NODE_RESERVE_FRACTION = 0.25
