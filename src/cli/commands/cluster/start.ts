import { createServer } from 'node:net'
import { relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { errorMessage } from '../../../base/text.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { readableLine } from '../../output/log-line.ts'
import { ownCommand } from '../../output/own-command.ts'
import { adminTokenFiles, saveToken } from '../../session/kept-tokens.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { openTrial, type Trial } from './trial.ts'
import { type ProcessExit, TrialProcess } from './trial-node.ts'

export type ClusterStartFlags = {
  readonly data?: string
  readonly nodes?: number
  readonly port?: number
}

/**
 * Runs `aether cluster start`, which runs a trial cluster until a signal arrives or all nodes have
 * exited. Returns the exit code. A node that exits is reported but not restarted, so that users can
 * experiment with failures.
 */
export async function clusterStart(
  flags: ClusterStartFlags,
  json: boolean,
  environment: CliEnvironment,
): Promise<Result<number, Failure>> {
  const { data = 'data', ...requested } = flags
  const trial = openTrial(data, requested)
  if (!trial.ok) return trial
  const portFailure = await checkPorts(trial.value)
  if (portFailure !== undefined) return err(portFailure)
  return ok(await new TrialRun(trial.value, json, environment).untilStopped())
}

class TrialRun {
  readonly #environment: CliEnvironment
  readonly #json: boolean
  readonly #processes: readonly TrialProcess[]
  #isStopping = false

  constructor({ nodes }: Trial, json: boolean, environment: CliEnvironment) {
    this.#environment = environment
    this.#json = json
    const { env, stderr } = environment
    const isColoured = stderr.isTTY === true && !env['NO_COLOR']
    this.#processes = nodes.map((node, index) => {
      const label = isColoured ? colourize(`${node.id} |`, index) : `${node.id} |`
      return new TrialProcess(node, env, (line) => stderr.write(`${label} ${readableLine(line)}\n`))
    })
  }

  async untilStopped(): Promise<number> {
    const stop = () => {
      this.#isStopping = true
      for (const child of this.#processes) child.stop()
    }
    // Handle every signal, not only the first, so that a second Ctrl-C stops the nodes immediately.
    for (const signal of SIGNALS) process.on(signal, stop)
    void this.#printWelcome()
    const results = await Promise.all(this.#processes.map((child) => this.#watch(child)))
    for (const signal of SIGNALS) process.off(signal, stop)
    const isCleanShutdown = this.#isStopping && results.every(Boolean)
    return isCleanShutdown ? 0 : 1
  }

  /** Waits for a node to exit. Returns false if it exited with an error during the shutdown. */
  async #watch({ node, exited }: TrialProcess): Promise<boolean> {
    const exit = await exited
    if (this.#isStopping) return exit.code === 0
    this.#environment.stderr.write(
      `aether: ${node.id} exited with ${describeExit(exit)}; the other nodes keep running\n` +
        `  Start it again: ${ownCommand()} start --config ${shellWord(displayPath(node.config))}\n`,
    )
    return true
  }

  /** Prints the welcome message once every node is either serving or has exited. */
  async #printWelcome(): Promise<void> {
    const settled = this.#processes.map(async ({ node, announced, exited }) => {
      const first = await Promise.race([announced, exited])
      return 'url' in first ? [{ id: node.id, ...first }] : []
    })
    const serving = (await Promise.all(settled)).flat()
    if (this.#isStopping || serving.length === 0) return
    const nodes = serving.map(({ id, url }) => ({ id, url }))
    const token = serving.find((node) => node.token !== undefined)?.token
    const isSaved = token !== undefined && this.#saveToken(token, nodes)
    const { stdout } = this.#environment
    const isTerminal = stdout.isTTY === true
    const text = this.#json
      ? JSON.stringify({ nodes, token }, null, 2)
      : welcomeMessage(
          nodes,
          isSaved || isTerminal ? token : undefined,
          this.#processes.length,
          isTerminal,
        )
    stdout.write(`${text}\n`)
  }

  /** Saves the token for later commands at every node. Returns false if that fails. */
  #saveToken(token: string, nodes: readonly { readonly url: string }[]): boolean {
    const { env, stderr } = this.#environment
    try {
      adminTokenFiles(env).save(token)
      for (const { url } of nodes) saveToken(url, token, env)
      return true
    } catch (cause) {
      stderr.write(
        `aether: the token could not be saved: ${errorMessage(cause)}. To get a new one, start a node in a terminal with --new-admin-token.\n`,
      )
      return false
    }
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** ANSI colour codes for the node labels: cyan, yellow, magenta, green and blue. */
const COLOURS = [36, 33, 35, 32, 34]

function colourize(text: string, nodeIndex: number): string {
  const colour = COLOURS[nodeIndex % COLOURS.length]
  return `\x1b[${colour}m${text}\x1b[0m`
}

/** Returns `path` relative to the working directory if it is inside, and unchanged otherwise. */
function displayPath(path: string): string {
  const relativePath = relative('', path)
  return relativePath.startsWith('..') ? path : relativePath
}

function describeExit({ code, signal }: ProcessExit): string {
  return signal === null ? `exit code ${code}` : signal
}

function welcomeMessage(
  nodes: readonly { readonly id: string; readonly url: string }[],
  token: string | undefined,
  nodeCount: number,
  isTerminal: boolean,
): string {
  const quotedUrl = nodes[0] ? shellWord(nodes[0].url) : '<url>'
  const aether = ownCommand()
  const tokenLines = (secret: string) => [
    '',
    ...(isTerminal
      ? ["The administrator's token:", `    export AETHER_TOKEN=${shellWord(secret)}`]
      : [
          "The administrator's token was saved. To show it:",
          `    ${aether} token show-admin --server ${quotedUrl}`,
        ]),
  ]
  return [
    `${nodes.length} of ${nodeCount} nodes are up:`,
    ...nodes.map(({ id, url }) => `    ${id}  ${url}`),
    ...(token === undefined ? [] : tokenLines(token)),
    '',
    'From another terminal:',
    `    ${aether} cluster status --server ${quotedUrl}`,
    `    ${aether} deploy my-app.jar --server ${quotedUrl}`,
    `    ${aether} setup maven --write --server ${quotedUrl}`,
    `    ${aether} console --server ${quotedUrl}`,
    '',
    'Every node has all artifacts: you can deploy to and download from any node.',
    'Ctrl-C stops all nodes; the same command starts them again with their data.',
  ].join('\n')
}

/** Checks that all ports are free before any node is started. */
async function checkPorts({ nodes, plan }: Trial): Promise<Failure | undefined> {
  const ports = nodes.flatMap(({ httpPort, clusterPort }) => [httpPort, clusterPort])
  for (const port of ports) {
    const reason = await probePort(port)
    if (reason === undefined) continue
    const portList = ports.sort((a, b) => a - b).join(', ')
    return refused(
      `the port ${port} ${reason}; ${plan.nodes} nodes need the ports ${portList}`,
      'Check whether this cluster is already running: aether cluster status. If another program uses the port, stop that program. To start another cluster, use --port and --data.',
    )
  }
  return undefined
}

/** Returns the reason why the port cannot be used, or undefined if it is free. */
function probePort(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', ({ code }: NodeJS.ErrnoException) =>
      resolve(code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${code})`),
    )
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(undefined)))
  })
}
