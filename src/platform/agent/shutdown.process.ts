/** Finds and stops the processes of a data directory: the node, its runners and their instances. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { Runner } from '../runner/client.driver.ts'
import type { ProcessIdentity } from '../runner/index.ts'
import { taskDirectory, usedRunnerHomes } from '../runner/paths.disk.ts'
import { readRecord } from '../runner/record.disk.ts'
import { killRunner } from '../runner/start.process.ts'
import { CgroupTree } from '../runner/system/cgroup-tree.process.ts'
import { listProcesses } from '../runner/system/process-table.process.ts'

export type { ProcessIdentity }

export type NodeProcess = ProcessIdentity & {
  readonly url: string
  /** The program's version. Absent up to 0.11.0. */
  readonly version?: string | undefined
  /** The port of `auto_https`. */
  readonly httpsPort?: number | undefined
  /**
   * Whether the node has received a stop signal. A second signal would make it exit without
   * draining requests.
   */
  readonly isStopping: boolean
  /** Maximum duration of the shutdown. Absent in files stored by 0.6.0 and earlier. */
  readonly stopMs?: number | undefined
}

/**
 * Returns this process's pid and start time. The start time distinguishes it from a later process
 * with the same pid.
 */
export async function ownIdentity(): Promise<ProcessIdentity> {
  const table = await listProcesses().catch(() => [])
  const entry = table.find(({ pid }) => pid === process.pid)
  return { pid: process.pid, start: entry?.start ?? '' }
}

/** Reports whether the process is running on this machine. */
export async function isRunning({ pid, start }: ProcessIdentity): Promise<boolean> {
  return (await listProcesses()).some((entry) => entry.pid === pid && entry.start === start)
}

/**
 * Records the node process of the data directory `data`. Ignores errors, so that a node can run on
 * a full disk.
 */
export function recordNode(data: string, node: NodeProcess): void {
  try {
    const record = JSON.stringify({ ...node, inode: statSync(data).ino })
    writeFileSync(join(data, NODE_FILE), record, { mode: 0o600 })
  } catch {
    // Without the record, `aether stop --server` can still stop the node.
  }
}

/**
 * Returns the last recorded node process of `data`, whether or not it is running. Returns undefined
 * if the record cannot be read, and for a copy of a data directory.
 */
export function readNode(data: string): NodeProcess | undefined {
  try {
    const { inode, ...node } = JSON.parse(readFileSync(join(data, NODE_FILE), 'utf8'))
    return inode === statSync(data).ino ? node : undefined
  } catch {
    return undefined
  }
}

/**
 * Reports whether any instance started for `data` is running. For a copied data directory, this
 * includes the instances of the original.
 */
export async function hasRunningInstances(data: string): Promise<boolean> {
  const instances = allRunnerHomes(data).flatMap((home) => readRecord(home).instances)
  return (await Promise.all(instances.map(isRunning))).includes(true)
}

/**
 * Releases the cgroup so that systemd can start the next node process. Must be the last step of a
 * node that exits with instances still running.
 */
export function releaseCgroup(): void {
  CgroupTree.inUse()?.disableControllers()
}

/** Stops the runners of `data` and their instances. Resolves with whether anything was running. */
export async function stopRunner(data: string): Promise<boolean> {
  const wereRunning = await Promise.all(
    allRunnerHomes(data).map((home) => stopRunnerIn(data, home)),
  )
  return wereRunning.includes(true)
}

function allRunnerHomes(data: string): readonly string[] {
  return [data, taskDirectory(data)].flatMap(usedRunnerHomes)
}

async function stopRunnerIn(data: string, home: string): Promise<boolean> {
  const { runner, instances } = readRecord(home)
  if (runner === undefined) return false
  // Use the socket rather than the pid: a copied directory has no live socket, so the original's
  // runner is not affected.
  if (await stopThroughSocket(data, home)) return true
  if (await isRunning(runner)) return false
  const areInstancesRunning = await Promise.all(instances.map(isRunning))
  await killRunner(home)
  return areInstancesRunning.includes(true)
}

/**
 * Stops the instances first, then the runner. This gives each instance its full grace period, which
 * a quitting runner would shorten.
 */
async function stopThroughSocket(data: string, home: string): Promise<boolean> {
  const reportSignal = new ChangeSignal(systemClock)
  let instanceCount = 0
  let reportCount = 0
  const client = await Runner.connect({
    directory: data,
    home,
    isCurrent: () => false,
    heardAgoMs: () => Number.POSITIVE_INFINITY,
    mayOverlap: () => false,
    onState: (statuses) => {
      instanceCount = statuses.length
      reportCount++
      reportSignal.notify()
    },
    onFailure: () => {},
  })
  const hadInstances = instanceCount > 0
  client.stopAll()
  while (instanceCount > 0) {
    const previousCount = reportCount
    const hasReported = await reportSignal.until(
      () => reportCount > previousCount,
      REPORT_TIMEOUT_MS,
    )
    if (!hasReported) break
  }
  const wasRunning = await client.quit()
  return wasRunning || hadInstances
}

/**
 * Silence after which a runner is considered hung. A runner reports at least every five seconds.
 */
const REPORT_TIMEOUT_MS = 20_000

const NODE_FILE = 'node-process.json'
