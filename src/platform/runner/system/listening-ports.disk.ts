import { readdir, readFile, readlink } from 'node:fs/promises'
import type { User } from '../../isolation/index.ts'
import { runAs } from '../../isolation/user-namespace.process.ts'

/** Returns the TCP ports that the processes listen on, ascending. Empty except on Linux. */
export async function listeningPorts(
  pids: readonly number[],
  user?: User,
): Promise<readonly number[]> {
  const sockets = new Set(
    user?.isInNamespace
      ? await listSocketsAs(user, pids)
      : (await Promise.all(pids.map(listOpenFiles))).flat(),
  )
  const tables = ['tcp', 'tcp6'].map((name) =>
    readFile(`/proc/net/${name}`, 'latin1').catch(() => ''),
  )
  const ports = (await Promise.all(tables))
    .flatMap((table) => table.split('\n'))
    .flatMap((line) => {
      // See proc_net(5): the local address ends with the port in hex.
      const columns = line.trim().split(/\s+/)
      const local = columns[COLUMNS.localAddress] ?? ''
      const state = columns[COLUMNS.state]
      const inode = columns[COLUMNS.inode]
      if (state !== TCP_STATE_LISTEN || !sockets.has(`socket:[${inode}]`)) return []
      return Number.parseInt(local.slice(local.indexOf(':') + 1), 16)
    })
  return [...new Set(ports)].sort((a, b) => a - b)
}

/** Column indexes in /proc/net/tcp and /proc/net/tcp6. */
const COLUMNS = { localAddress: 1, state: 3, inode: 9 }

const TCP_STATE_LISTEN = '0A'

/** Lists the sockets of processes whose descriptors only their own user may see. */
async function listSocketsAs(user: User, pids: readonly number[]): Promise<readonly string[]> {
  // `ls` fails if one of the processes has exited.
  const args = ['-c', '/bin/ls -ln "$@" || true', 'sh', ...pids.map((pid) => `/proc/${pid}/fd`)]
  const listing = await runAs(user, { command: '/bin/sh', args }).catch(() => '')
  return listing.match(/socket:\[\d+\]/g) ?? []
}

async function listOpenFiles(pid: number): Promise<readonly string[]> {
  const names = await readdir(`/proc/${pid}/fd`).catch(() => [])
  return Promise.all(names.map((name) => readlink(`/proc/${pid}/fd/${name}`).catch(() => '')))
}
