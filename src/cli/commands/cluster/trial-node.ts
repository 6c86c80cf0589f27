import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { EXIT_RESTART } from '../../../base/exit-code.ts'
import { successor } from '../../successor.ts'
import type { TrialNode } from './trial.ts'

/** The JSON that a node prints once it is serving requests. */
type Announcement = { readonly url: string; readonly token?: string }

/** How a process exited: with an exit code, or by a signal. */
export type ProcessExit = { readonly code: number | null; readonly signal: NodeJS.Signals | null }

/**
 * Runs one trial node as a child process, using the normal launcher, and relaunches it after a
 * requested restart. If this process exits, the IPC channel closes, which makes the child stop.
 */
export class TrialProcess {
  readonly node: TrialNode
  /** Resolves once the node is serving requests. Stays pending if the node exits first. */
  readonly announced: Promise<Announcement>
  readonly exited: Promise<ProcessExit>
  readonly #env: NodeJS.ProcessEnv
  readonly #onLine: (line: string) => void
  readonly #announced = Promise.withResolvers<Announcement>()
  #child: ChildProcess
  #isStopping = false

  /** Launches the node. `onLine` receives each line that the node logs. */
  constructor(
    node: TrialNode,
    env: Readonly<Record<string, string | undefined>>,
    onLine: (line: string) => void,
  ) {
    this.node = node
    this.#env = withoutPerNodeVariables(env)
    this.#onLine = onLine
    this.announced = this.#announced.promise
    this.#child = this.#launch()
    this.exited = this.#supervise()
  }

  /** Stops the node gracefully. A second call stops it without waiting for requests in flight. */
  stop(): void {
    this.#isStopping = true
    this.#child.kill('SIGTERM')
  }

  #launch(): ChildProcess {
    const { node, launcher } = successor()
    const args = [launcher, 'start', '--json', '--config', this.node.config]
    const child = spawn(node, args, {
      env: this.#env,
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    child.once('error', (cause) => this.#onLine(`it cannot be run: ${cause.message}`))
    const { stdout, stderr } = child
    if (stdout !== null) {
      createInterface(stdout).on('line', (line) => this.#announced.resolve(JSON.parse(line)))
    }
    if (stderr !== null) createInterface(stderr).on('line', this.#onLine)
    return child
  }

  async #supervise(): Promise<ProcessExit> {
    for (;;) {
      const exit = await waitForExit(this.#child)
      if (exit.code !== EXIT_RESTART || this.#isStopping) return exit
      this.#child = this.#launch()
    }
  }
}

/** Resolves when the child has exited and all of its output has been read. */
function waitForExit(child: ChildProcess): Promise<ProcessExit> {
  return new Promise((resolve) => {
    child.once('close', (code, signal) => resolve({ code, signal }))
  })
}

/**
 * Variables that are hidden from the nodes, since they would give every node the same data
 * directory or port. Other variables are passed on, as they may be intended for all nodes.
 */
const PER_NODE_VARIABLES = new Set(['AETHER_CONFIG', 'AETHER_DATA', 'AETHER_PORT'])

function withoutPerNodeVariables(
  env: Readonly<Record<string, string | undefined>>,
): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !PER_NODE_VARIABLES.has(name)))
}
