import { existsSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { makeDirectory } from '../../base/directory.disk.ts'
import { AetherError } from '../../base/fault.ts'

/**
 * Returns the directory for a runner's own files, inside the node's data directory or the runner's
 * home (see `runnerHome`).
 */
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

/** Lists the homes that runners have used. Homes are numbered consecutively, and never removed. */
export function usedRunnerHomes(data: string): string[] {
  const homes = [data]
  while (existsSync(runnerHome(data, homes.length))) homes.push(runnerHome(data, homes.length))
  return homes
}

/** Returns the directory that the task runner uses in place of the node's data directory. */
export function taskDirectory(data: string): string {
  return join(runnerDirectory(data), 'tasks')
}

/** Returns an instance's log directory, for `readLog`. It is kept for a while after a deletion. */
export function logDirectory(data: string, id: string): string {
  return join(data, 'instances', id, 'log')
}

/**
 * Returns the path of the runner's socket. Socket paths are limited to about 100 bytes. On Linux a
 * longer path is shortened through a directory descriptor, which this process keeps open.
 */
export function socketPath(data: string): string {
  const directory = runnerDirectory(data)
  const path = join(directory, SOCKET)
  if (Buffer.byteLength(path) <= PATH_BYTES_MAX) return path
  if (process.platform !== 'linux') {
    const excessBytes = Buffer.byteLength(path) - PATH_BYTES_MAX
    // A logged warning shows only the message, so the message includes the fix.
    throw new AetherError(
      'listen-refused',
      `the socket path ${path} is too long: the data directory needs a shorter path`,
      `the path is ${excessBytes} bytes too long; choose a data directory with a shorter path`,
    )
  }
  let descriptor = descriptors.get(directory)
  if (descriptor === undefined) {
    makeDirectory(directory)
    descriptor = openSync(directory, 'r')
    descriptors.set(directory, descriptor)
  }
  return `/proc/self/fd/${descriptor}/${SOCKET}`
}

const SOCKET = 'socket'

/** Size of `sun_path` (108 bytes on Linux, 104 on macOS), minus the terminating zero. */
const PATH_BYTES_MAX = process.platform === 'linux' ? 107 : 103

/** Open file descriptors of the directories whose socket path is too long, by directory. */
const descriptors = new Map<string, number>()
