/**
 * Entry point of the `aether` process. Runs the command line with the process's streams and
 * environment.
 */
import { EXIT_RESTART } from '../base/exit-code.ts'
import { runCli } from './program.ts'
import { successor } from './successor.ts'

/** Time allowed for a stopped node to flush its output. */
const EXIT_GRACE_MS = 1_000

const { stdin, stdout, stderr, env } = process

let isNode = false

// A reader that closes the pipe early (`aether versions … | head`) is not an error. A node logs
// output errors itself and keeps running.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE' || isNode) return
  stderr.write(`aether: cannot write output: ${error.message}\n`)
  process.exitCode ||= 1
})

// A write error, such as a full disk or a closed terminal, must not crash the process or change its
// exit code.
stderr.on('error', () => {})

// A node that was started by another `aether` command stops when that command exits.
if (process.connected) {
  process.once('disconnect', () => process.kill(process.pid, 'SIGTERM'))
  process.channel?.unref()
}

const exitCode = await runCli(process.argv.slice(2), {
  stdin,
  stdout,
  stderr,
  env,
  cwd: process.cwd(),
  // Loaded on demand, because client commands do not need the node code.
  startNode: async (options) => {
    isNode = true
    return (await import('../node/index.ts')).startNode({ ...options, successor })
  },
})

if (exitCode !== 0) process.exitCode = exitCode

// Requests that finish during shutdown may open connections, for example to an instance. Those
// connections must not keep the process alive.
if (isNode) setTimeout(() => process.exit(), EXIT_GRACE_MS).unref()

// Only a node restarts. Other commands may pass on the same exit code from a task or a build, and
// must not be repeated.
const mustRestart = isNode && process.exitCode === EXIT_RESTART
// Restart in place, so that the supervisor does not see an exit. This is skipped if it would close
// the IPC channel to a parent command, or if the system has no `execve`.
if (mustRestart && !process.connected && process.execve !== undefined) {
  const { node, launcher } = successor()
  // The new admin token was already created, so the restarted process must not replace it again.
  const args = process.argv.slice(2).filter((arg) => arg !== '--new-admin-token')
  try {
    process.execve(node, [node, ...process.execArgv, launcher, ...args], env)
  } catch {
    // The Node binary may have been removed with the old version. The exit code makes the
    // supervisor restart the node.
  }
}
