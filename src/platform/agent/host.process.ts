import { existsSync, realpathSync, statSync } from 'node:fs'
import { totalmem } from 'node:os'
import { dirname } from 'node:path'
import { cgroupMemoryLimitBytes } from '../runner/system/cgroup-tree.process.ts'

/**
 * Returns the memory available to all instances on this machine. The rest is reserved for the
 * node's cache, its uploads and the OS page cache.
 */
export function memoryForInstances(): number {
  const total = machineMemoryBytes()
  const reserved = Math.max(NODE_RESERVE_BYTES_MIN, total * NODE_RESERVE_FRACTION)
  return Math.max(0, Math.floor(total - reserved))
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

/**
 * Returns the reason why instances cannot run as separate OS users on this node, or undefined if
 * they can. Only root can start a program as another user, and that user must be able to reach all
 * `paths`.
 */
export function reasonForNoUsers(paths: readonly string[]): string | undefined {
  if (process.platform !== 'linux') return 'running instances as separate OS users requires Linux'
  if (process.getuid?.() !== 0) return 'the node was not started by root'
  const realPaths = paths.filter(existsSync).map((path) => realpathSync(path))
  for (const path of [...paths, ...realPaths]) {
    for (let directory = dirname(path); ; directory = dirname(directory)) {
      if ((statSync(directory).mode & OTHERS_EXECUTE_BIT) === 0)
        return `other users cannot access ${directory}`
      if (directory === dirname(directory)) break
    }
  }
  return undefined
}

const OTHERS_EXECUTE_BIT = 0o001
