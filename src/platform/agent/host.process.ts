import { existsSync, realpathSync, statSync } from 'node:fs'
import { totalmem } from 'node:os'
import { dirname } from 'node:path'
import { cgroupMemoryLimitBytes } from '../runner/system/cgroup-tree.process.ts'

/**
 * The memory for all instances on this machine. The node keeps its share: its cache, its uploads
 * and the page cache that makes it fast.
 */
export function memoryForInstances(): number {
  const total = machineMemoryBytes()
  return Math.max(0, Math.floor(total - Math.max(OWN_BYTES_MIN, total * OWN_PART)))
}

/** Returns the memory of this machine, or the limit of its container or systemd unit. */
export function machineMemoryBytes(): number {
  // Node reads the limit of this process's own group alone, and that of a unit is one level up.
  const limits = [totalmem(), process.constrainedMemory(), cgroupMemoryLimitBytes()]
  return Math.min(...limits.filter((bytes) => bytes > 0))
}

const OWN_BYTES_MIN = 768 * 1_024 * 1_024
const OWN_PART = 0.25

/**
 * Why instances cannot run as users of their own on this node, in words; undefined when they can.
 * Only root may start a program as another user, and that user has to reach the program: `paths`
 * are what it needs.
 */
export function reasonForNoUsers(paths: readonly string[]): string | undefined {
  if (process.platform !== 'linux') return 'running instances as separate OS users requires Linux'
  if (process.getuid?.() !== 0) return 'the node was not started by root'
  const real = paths.filter(existsSync).map((path) => realpathSync(path))
  for (const path of [...paths, ...real]) {
    for (let directory = dirname(path); ; directory = dirname(directory)) {
      if ((statSync(directory).mode & OTHERS_MAY_PASS) === 0)
        return `other users cannot access ${directory}`
      if (directory === dirname(directory)) break
    }
  }
  return undefined
}

const OTHERS_MAY_PASS = 0o001
