/** Finds and ends the processes of a data directory: its node, its runner and their instances. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { Runner } from '../runner/client.driver.ts'
import type { ProcessIdentity } from '../runner/index.ts'
import { usedRunnerHomes } from '../runner/paths.disk.ts'
import { readRecord } from '../runner/record.disk.ts'
import { killRunner } from '../runner/start.process.ts'
import { CgroupTree } from '../runner/system/cgroup-tree.process.ts'
import { listProcesses } from '../runner/system/process-table.process.ts'

export type { ProcessIdentity }

export type NodeProcess = ProcessIdentity & {
  readonly url: string
  /** The node has had a signal to stop; another one would end it without waiting for requests. */
  readonly isStopping: boolean
  /** How long the stop may take. Nodes of 0.6.0 and earlier omit it. */
  readonly stopMs?: number | undefined
}

/** The identity of this process, which a later one with the same number does not have. */
export async function ownIdentity(): Promise<ProcessIdentity> {
  const table = await listProcesses().catch(() => [])
  return { pid: process.pid, start: table.find(({ pid }) => pid === process.pid)?.start ?? '' }
}

/** Whether that process runs on this machine. */
export async function isRunning({ pid, start }: ProcessIdentity): Promise<boolean> {
  return (await listProcesses()).some((entry) => entry.pid === pid && entry.start === start)
}

/** Notes which process is the node of `data`. On a full disk the node runs without the note. */
export function recordNode(data: string, node: NodeProcess): void {
  try {
    const record = JSON.stringify({ ...node, inode: statSync(data).ino })
    writeFileSync(join(data, NODE_FILE), record, { mode: 0o600 })
  } catch {
    // `aether stop --server` still reaches it.
  }
}

/** The latest node of `data`, running or not. A copy of a data directory has none. */
export function readNode(data: string): NodeProcess | undefined {
  try {
    const { inode, ...node } = JSON.parse(readFileSync(join(data, NODE_FILE), 'utf8'))
    return inode === statSync(data).ino ? node : undefined
  } catch {
    return undefined
  }
}

/** Whether an instance that was started for `data`, or for the original of this copy, runs. */
export async function hasRunningInstances(data: string): Promise<boolean> {
  const instances = usedRunnerHomes(data).flatMap((home) => readRecord(home).instances)
  return (await Promise.all(instances.map(isRunning))).includes(true)
}

/** The last step of a node that leaves instances running: lets systemd start the next one. */
export function releaseCgroup(): void {
  CgroupTree.inUse()?.disableControllers()
}

/** Stops the runners of `data` and all instances, and resolves with whether there were any. */
export async function stopRunner(data: string): Promise<boolean> {
  const found = await Promise.all(usedRunnerHomes(data).map((home) => stopRunnerIn(data, home)))
  return found.includes(true)
}

async function stopRunnerIn(data: string, home: string): Promise<boolean> {
  const { runner, instances } = readRecord(home)
  if (runner === undefined) return false
  // Through its socket, which a copy of the directory does not have.
  if (await stopThroughSocket(data, home)) return true
  if (await isRunning(runner)) return false
  const leftovers = await Promise.all(instances.map(isRunning))
  await killRunner(home)
  return leftovers.includes(true)
}

/** Gives each instance its own grace period, which the runner would shorten when it quits. */
async function stopThroughSocket(data: string, home: string): Promise<boolean> {
  const reported = new ChangeSignal(systemClock)
  let count = 0
  let reports = 0
  const client = await Runner.connect({
    directory: data,
    home,
    isCurrent: () => false,
    heardAgoMs: () => Number.POSITIVE_INFINITY,
    mayOverlap: () => false,
    onState: (statuses) => {
      count = statuses.length
      reports++
      reported.notify()
    },
    onFailure: () => {},
  })
  const hadInstances = count > 0
  client.stopAll()
  while (count > 0) {
    const seen = reports
    if (!(await reported.until(() => reports > seen, REPORT_TIMEOUT_MS))) break
  }
  return (await client.quit()) || hadInstances
}

/** A runner reports at least every five seconds. One that is silent for much longer is frozen. */
const REPORT_TIMEOUT_MS = 20_000

const NODE_FILE = 'node-process.json'
