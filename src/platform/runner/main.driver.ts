/**
 * The runner's process: `main.driver.ts <data directory> [home]`. It is started by a node and
 * continues without it. Only one runner at a time uses a home; another one exits immediately.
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
import { endFamily } from './instance.process.ts'
import { receiveMessages, sendMessage } from './messages.tcp.ts'
import { runnerDirectory, socketPath } from './paths.disk.ts'
import { isInstanceId, type NodeMessage } from './protocol.ts'
import { readRecord, writeRecord } from './record.disk.ts'
import { cgroupPrefix, InstanceHost } from './runner.driver.ts'
import { Cgroup } from './system/cgroup.disk.ts'
import { CgroupTree } from './system/cgroup-tree.process.ts'
import type { ProcessEntry } from './system/family.ts'
import { listProcesses } from './system/process-table.process.ts'

/** So often a node hears of its runner, even if nothing changes. */
const PRESENCE_MS = 5_000

/** O_CLOEXEC of Linux, on all machines that Node runs on. */
const CLOSE_ON_EXEC = 0o2000000

const [data = '.', home = data] = process.argv.slice(2)
process.title = 'aether-runner'
process.umask(0o022)
closeInheritedFiles()
releaseMemoryWhenIdle()
makeDirectory(runnerDirectory(home))
const lockPath = join(runnerDirectory(home), 'lock')
const lock = claim(lockPath)
if (lock === undefined) process.exit(0)
// Without a use for it, the lock would go with the next collection of garbage.
process.on('exit', () => lock.close())
const lockNumber = statSync(lockPath).ino
const cgroups = CgroupTree.find()
if (cgroups !== undefined) Cgroup.removeAll(cgroups, cgroupPrefix(home))
await endFamily(readRecord(home).instances)
const runner = (await listProcesses()).find(({ pid }) => pid === process.pid)
writeRecord(home, { runner, instances: [] })

let recorded = ''
const nodes = new Set<Socket>()
const host = new InstanceHost({ data, home }, cgroups, {
  found: record,
  changed: report,
  ended: () => process.exit(0),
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
  receiveMessages(node, (message) => take(message as NodeMessage))
  sendState(node)
})
const path = socketPath(home)
rmSync(path, { force: true })
server.listen(path, () => chmodSync(path, 0o600))
setInterval(() => {
  report()
  // Another node of the same unit may have disabled them.
  if (nodes.size > 0) cgroups?.enableControllers()
  if (!isReachable()) host.step({ kind: 'quit' })
}, PRESENCE_MS)
for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) {
  process.on(signal, () => host.step({ kind: 'quit' }))
}

function take(message: NodeMessage): void {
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
 * Once its data directory was removed, no node will find this runner again, and nobody could end
 * what it runs.
 */
function isReachable(): boolean {
  try {
    return statSync(lockPath, { throwIfNoEntry: false })?.ino === lockNumber
  } catch {
    return true
  }
}

/** Written when it changes, and again while the disk is full. */
function record(instances: readonly ProcessEntry[]): void {
  const members = instances.map(({ pid, start }) => `${pid} ${start}`).join()
  if (members !== recorded && writeRecord(home, { runner, instances })) recorded = members
}

function report(): void {
  for (const node of nodes) sendState(node)
}

/** A node that does not read gets the newest state when it does. */
function sendState(node: Socket): void {
  if (node.writableNeedDrain) return
  sendMessage(node, { kind: 'state', instances: host.statuses })
}

/**
 * Child processes inherit files that the node inherited or that its native code opened, such as
 * LevelDB's files and the pipe of a build. If the runner kept them open, deleted files would still
 * take disk space, and the pipe would never end.
 */
function closeInheritedFiles(): void {
  for (const name of readdirSync(process.platform === 'linux' ? '/proc/self/fd' : '/dev/fd')) {
    const file = Number(name)
    try {
      if (file > 2 && isInherited(file)) closeSync(file)
    } catch {
      // This descriptor was opened to list the directory.
    }
  }
}

/**
 * All that Node opens itself is closed when a program starts (O_CLOEXEC); only Linux shows that
 * flag. Elsewhere it has no regular file open.
 */
function isInherited(file: number): boolean {
  if (process.platform !== 'linux') return fstatSync(file).isFile()
  const flags = /^flags:\s+([0-7]+)$/m.exec(readFileSync(`/proc/self/fdinfo/${file}`, 'utf8'))?.[1]
  return flags !== undefined && (Number.parseInt(flags, 8) & CLOSE_ON_EXEC) === 0
}

/**
 * SQLite's lock on a file of its own: the system frees it when this process is gone, however that
 * came about.
 */
function claim(file: string): DatabaseSync | undefined {
  const database = new DatabaseSync(file)
  try {
    database.exec('PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE')
    return database
  } catch {
    return undefined
  }
}
