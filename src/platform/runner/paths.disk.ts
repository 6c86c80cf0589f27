import { existsSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory } from '../../base/directory.disk.ts'
import { AetherError } from '../../base/fault.ts'

/** Where a runner keeps what is its own, below the data directory of its node. */
export function runnerDirectory(data: string): string {
  return join(data, 'runner')
}

/**
 * Returns the directory that a runner uses in place of the data directory for its own files. The
 * first runner uses the data directory itself. See `Runners` for why there may be more.
 */
export function runnerHome(data: string, index: number): string {
  return index === 0 ? data : join(runnerDirectory(data), `${index}`)
}

/** Lists the homes that runners have used. They are taken in order, and never removed. */
export function usedRunnerHomes(data: string): string[] {
  const homes = [data]
  while (existsSync(runnerHome(data, homes.length))) homes.push(runnerHome(data, homes.length))
  return homes
}

/** Where the output of an instance is, for `readLog`; also for a while after it is gone. */
export function logDirectory(data: string, id: string): string {
  return join(data, 'instances', id, 'log')
}

/**
 * The address of the runner's socket. The system takes 107 bytes at most; where a path is longer,
 * Linux finds the directory by a descriptor, which stays open as long as this process.
 */
export function socketPath(data: string): string {
  const directory = runnerDirectory(data)
  const path = join(directory, SOCKET)
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return path
  if (process.platform !== 'linux') {
    const excessBytes = Buffer.byteLength(path) - PATH_BYTES_MAX
    // A warning in the log has the message alone, so that names the remedy too.
    throw new AetherError(
      'listen-refused',
      `the socket path ${path} is too long: the data directory needs a shorter path`,
      `the path is ${excessBytes} bytes too long; choose a data directory with a shorter path`,
    )
  }
  const known = descriptors.get(directory)
  if (known !== undefined) return `/proc/self/fd/${known}/${SOCKET}`
  makeDirectory(directory)
  descriptors.set(directory, openSync(directory, 'r'))
  return socketPath(data)
}

const SOCKET = 'socket'

/** The length of `sun_path`, without its last zero: macOS has 104 bytes, Linux 108. */
const PATH_BYTES_MAX = process.platform === 'linux' ? 107 : 103

const descriptors = new Map<string, number>()
