import { type ChildProcess, spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { EXIT_RESTART } from '../../../base/exit-code.ts'
import { successor } from '../../successor.ts'
import type { TrialNode } from './trial.ts'

/** The JSON that a node prints when it serves. */
type Announcement = { readonly url: string; readonly token?: string }

/** How the process ended: with a code, or by a signal. */
export type End = { readonly code: number | null; readonly signal: NodeJS.Signals | null }

/**
 * One node of a trial in a process of its own, started by the usual launcher, and again after a
 * requested restart. It always ends with this process.
 */
export class TrialProcess {
  readonly node: TrialNode
  /** Resolves when the node serves; never when it ends before. */
  readonly announced: Promise<Announcement>
  readonly ended: Promise<End>
  readonly #env: NodeJS.ProcessEnv
  readonly #onLine: (line: string) => void
  readonly #announced = Promise.withResolvers<Announcement>()
  #child: ChildProcess
  #isStopping = false

  /** `onLine` gets what the node logs. */
  constructor(
    node: TrialNode,
    env: Readonly<Record<string, string | undefined>>,
    onLine: (line: string) => void,
  ) {
    this.node = node
    this.#env = environmentOf(env)
    this.#onLine = onLine
    this.announced = this.#announced.promise
    this.#child = this.#launch()
    this.ended = this.#untilEnded()
  }

  /** Asks the node to stop; after a second call it does not wait for requests in flight. */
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

  async #untilEnded(): Promise<End> {
    for (;;) {
      const end = await endOf(this.#child)
      if (end.code !== EXIT_RESTART || this.#isStopping) return end
      this.#child = this.#launch()
    }
  }
}

/** Resolves after the last line of the child's output. */
function endOf(child: ChildProcess): Promise<End> {
  return new Promise((resolve) => {
    child.once('close', (code, signal) => resolve({ code, signal }))
  })
}

/**
 * These would give all nodes the same data directory or port; the other settings may well be meant
 * for all.
 */
const OWN_SETTINGS = new Set(['AETHER_CONFIG', 'AETHER_DATA', 'AETHER_PORT'])

function environmentOf(env: Readonly<Record<string, string | undefined>>): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !OWN_SETTINGS.has(name)))
}
