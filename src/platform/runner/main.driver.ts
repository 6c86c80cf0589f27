/**
 * Entry point of the runner: `main.driver.ts <data directory> [home]`. A node starts this process,
 * which then outlives the node. `home` holds the runner's own files, and defaults to the data
 * directory. Only one runner can use a home; a second runner exits immediately.
 */
import {
  chmodSync,
  closeSync,
  fstatSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { makeDirectory } from '../../base/directory.disk.ts'
import { releaseMemoryWhenIdle } from '../../base/garbage-collector.process.ts'
import { killFamily } from './instance.process.ts'
import { receiveMessages, sendMessage } from './messages.tcp.ts'
import { runnerDirectory, socketPath } from './paths.disk.ts'
import { isInstanceId, type NodeMessage, RUNNER_LEVEL } from './protocol.ts'
import { readRecord, writeRecord } from './record.disk.ts'
import { cgroupPrefix, InstanceHost } from './runner.driver.ts'
import { Cgroup } from './system/cgroup.disk.ts'
import { CgroupTree } from './system/cgroup-tree.process.ts'
import type { ProcessEntry } from './system/family.ts'
import { listProcesses } from './system/process-table.process.ts'

/** Interval at which the runner reports to its node, even if nothing has changed. */
const REPORT_INTERVAL_MS = 5_000

/** Value of O_CLOEXEC on Linux, on all architectures that Node supports. */
const CLOSE_ON_EXEC = 0o2000000

const STDERR_FD = 2

const [data = '.', home = data] = process.argv.slice(2)
process.title = 'aether-runner'
process.umask(0o022)
closeInheritedFiles()
releaseMemoryWhenIdle()
makeDirectory(runnerDirectory(home))
const lockPath = join(runnerDirectory(home), 'lock')
const lock = tryLock(lockPath)
if (lock === undefined) process.exit(0)
// Keep a reference to the lock, or garbage collection would release it.
process.on('exit', () => lock.close())
const lockInode = statSync(lockPath).ino
const cgroups = CgroupTree.find()
if (cgroups !== undefined) Cgroup.removeAll(cgroups, cgroupPrefix(home))
await killFamily(readRecord(home).instances)
const runner = (await listProcesses()).find(({ pid }) => pid === process.pid)
writeRecord(home, { runner, instances: [] })

let recordedKey = ''
const nodes = new Set<Socket>()
const host = new InstanceHost({ data, home }, cgroups, {
  onScanned: saveProcesses,
  onStatusChanged: report,
  onShutDown: () => process.exit(0),
})
const server = createServer((node) => {
  nodes.add(node)
  cgroups?.enableControllers()
  host.step({ kind: 'connected', hasNode: true })
  node.on('close', () => {
    nodes.delete(node)
    if (nodes.size === 0) cgroups?.disableControllers()
    host.step({ kind: 'connected', hasNode: nodes.size > 0 })
  })
  node.on('error', () => node.destroy())
  node.on('drain', () => sendState(node))
  receiveMessages(node, (message) => handleMessage(message as NodeMessage))
  sendState(node)
})
const path = socketPath(home)
rmSync(path, { force: true })
server.listen(path, () => chmodSync(path, 0o600))
setInterval(() => {
  report()
  // Another node in the same systemd unit may have disabled the controllers.
  if (nodes.size > 0) cgroups?.enableControllers()
  if (!isReachable()) host.step({ kind: 'quit' })
}, REPORT_INTERVAL_MS)
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
  process.on(signal, () => host.step({ kind: 'quit' }))
}

function handleMessage(message: NodeMessage): void {
  if (message.kind === 'run') {
    const instances = message.instances.filter(({ id }) => isInstanceId(id))
    host.step({ kind: 'run', instances })
  } else if (message.kind === 'alive' || message.kind === 'quit') {
    host.step({ kind: message.kind })
  } else if (message.kind === 'late') {
    host.step(message)
  }
}

/**
 * Reports whether nodes can still find this runner. If its data directory was removed, nothing
 * could stop its instances.
 */
function isReachable(): boolean {
  try {
    return statSync(lockPath, { throwIfNoEntry: false })?.ino === lockInode
  } catch {
    return true
  }
}

/** Saves the list of processes if it has changed. After a failed write, the next call retries. */
function saveProcesses(instances: readonly ProcessEntry[]): void {
  const key = instances.map(({ pid, start }) => `${pid} ${start}`).join()
  if (key === recordedKey) return
  const isWritten = writeRecord(home, { runner, instances })
  if (isWritten) recordedKey = key
}

function report(): void {
  for (const node of nodes) sendState(node)
}

/** Sends the state, unless the socket is backed up. The 'drain' handler then sends the latest. */
function sendState(node: Socket): void {
  if (node.writableNeedDrain) return
  sendMessage(node, { kind: 'state', instances: host.statuses, level: RUNNER_LEVEL })
}

/**
 * Closes the files inherited from the node: those that it inherited itself or opened in native
 * code, such as a build's pipe and LevelDB's files. If the runner kept them open, deleted files
 * would still take disk space, and the pipe would never close.
 */
function closeInheritedFiles(): void {
  for (const name of readdirSync(process.platform === 'linux' ? '/proc/self/fd' : '/dev/fd')) {
    const file = Number(name)
    try {
      if (file > STDERR_FD && isInherited(file)) closeSync(file)
    } catch {
      // The descriptor that listed the directory is already closed.
    }
  }
}

/**
 * Reports whether a descriptor was inherited. Node opens its own files with O_CLOEXEC, but only
 * Linux exposes that flag. Elsewhere any regular file counts as inherited, since Node has none
 * open.
 */
function isInherited(file: number): boolean {
  if (process.platform !== 'linux') return fstatSync(file).isFile()
  const flags = /^flags:\s+([0-7]+)$/m.exec(readFileSync(`/proc/self/fdinfo/${file}`, 'utf8'))?.[1]
  return flags !== undefined && (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0
}

/**
 * Locks `file` exclusively, or returns undefined if it is locked. This uses a SQLite lock, which
 * the OS releases however the process exits.
 */
function tryLock(file: string): DatabaseSync | undefined {
  const database = new DatabaseSync(file)
  try {
    database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
    return database
  } catch {
    return undefined
  }
}
