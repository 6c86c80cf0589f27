/** Finds and ends the processes of a data directory: its node, its runner and their instances. */
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Runner } from '../runner/client.driver.ts'
import type { ProcessIdentity } from '../runner/index.ts'
import { readRecord } from '../runner/record.disk.ts'
import { killRunner } from '../runner/start.process.ts'
import { CgroupTree } from '../runner/system/cgroup-tree.process.ts'
import { listProcesses } from '../runner/system/process-table.process.ts'

export type { ProcessIdentity }

export type NodeProcess = ProcessIdentity & {
  readonly url: string
  /** The node has had a signal to stop; another one would end it without waiting for requests. */
  readonly isStopping: boolean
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
  return (await Promise.all(readRecord(data).instances.map(isRunning))).includes(true)
}

/** The last step of a node that leaves instances running: lets systemd start the next one. */
export function releaseCgroup(): void {
  CgroupTree.inUse()?.disableControllers()
}

/** Ends the runner of `data` and all instances, and resolves with whether there were any. */
export async function stopRunner(data: string): Promise<boolean> {
  const { runner, instances } = readRecord(data)
  if (runner === undefined) return false
  if (!(await isRunning(runner))) {
    const leftovers = await Promise.all(instances.map(isRunning))
    await killRunner(data)
    return leftovers.includes(true)
  }
  // Through its socket, which a copy of the directory does not have.
  const client = await Runner.connect({
    directory: data,
    isCurrent: () => false,
    heardAgoMs: () => Number.POSITIVE_INFINITY,
    mayOverlap: () => false,
    onState: () => {},
    onFailure: () => {},
  })
  return client.quit()
}

const NODE_FILE = 'node-process.json'
