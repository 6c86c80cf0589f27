/** The process `aether`: runs the command line with its own streams and settings. */
import { EXIT_RESTART } from '../base/exit-code.ts'
import { runCli } from './program.ts'
import { successor } from './successor.ts'

/** The time for the last output of a node that is closed. */
const EXIT_GRACE_MS = 1_000

const { stdin, stdout, stderr, env } = process

let isNode = false

// A reader that stops early (`aether versions … | head`) is no error. A node logs it and goes on.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE' || isNode) return
  stderr.write(`aether: cannot write output: ${error.message}\n`)
  process.exitCode ||= 1
})

// Failed output, on a full disk or a closed terminal, must not end the process; the exit code
// remains.
stderr.on('error', () => {})

// A node that another `aether` command has started ends with it.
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
  // Loaded on demand, since client commands need no node.
  startNode: async (options) => {
    isNode = true
    return (await import('../node/index.ts')).startNode({ ...options, successor })
  },
})

if (exitCode !== 0) process.exitCode = exitCode

// Requests that finish during a stop may open connections, to an instance for example. Those must
// not keep the process of a closed node alive.
if (isNode) setTimeout(() => process.exit(), EXIT_GRACE_MS).unref()

// Replaces the program in the same process, so that its supervisor notices nothing. That would cut
// a channel to another command, and not every system supports it.
if (process.exitCode === EXIT_RESTART && !process.connected && process.execve !== undefined) {
  const { node, launcher } = successor()
  // The new token has been shown: the next process keeps it.
  const args = process.argv.slice(2).filter((arg) => arg !== '--new-admin-token')
  try {
    process.execve(node, [node, ...process.execArgv, launcher, ...args], env)
  } catch {
    // The Node binary was removed with its version. The exit code asks the supervisor to restart.
  }
}
