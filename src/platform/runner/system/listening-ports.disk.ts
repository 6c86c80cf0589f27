import { readdir, readFile, readlink } from 'node:fs/promises'

/** Returns the TCP ports that the processes listen on, ascending. Empty except on Linux. */
export async function listeningPorts(pids: readonly number[]): Promise<readonly number[]> {
  const sockets = new Set((await Promise.all(pids.map(openFilesOf))).flat())
  const tables = ['tcp', 'tcp6'].map((name) =>
    readFile(`/proc/net/${name}`, 'latin1').catch(() => ''),
  )
  const ports = (await Promise.all(tables))
    .flatMap((table) => table.split('\n'))
    .flatMap((line) => {
      // See proc_net(5): the local address ends with the port in hex.
      const [, local = '', , state, , , , , , inode] = line.trim().split(/\s+/)
      if (state !== TCP_STATE_LISTEN || !sockets.has(`socket:[${inode}]`)) return []
      return Number.parseInt(local.slice(local.indexOf(':') + 1), 16)
    })
  return [...new Set(ports)].sort((a, b) => a - b)
}

const TCP_STATE_LISTEN = '0A'

async function openFilesOf(pid: number): Promise<readonly string[]> {
  const names = await readdir(`/proc/${pid}/fd`).catch(() => [])
  return Promise.all(names.map((name) => readlink(`/proc/${pid}/fd/${name}`).catch(() => '')))
}
