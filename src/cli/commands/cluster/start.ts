import { createServer } from 'node:net'
import { relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { errorMessage } from '../../../base/text.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { readableLine } from '../../output/log-line.ts'
import { ownCommand } from '../../output/own-command.ts'
import { keepToken } from '../../session/kept-tokens.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { openTrial, type Trial, type TrialNode } from './trial.ts'
import { type End, TrialProcess } from './trial-node.ts'

export type ClusterStartFlags = {
  readonly data?: string
  readonly nodes?: number
  readonly port?: number
}

/**
 * `aether cluster start`: runs all nodes of a trial until a signal, or until all have ended by
 * themselves. Returns the exit code. A node that ends is reported and not started again, so that
 * failures can be tried out.
 */
export async function clusterStart(
  flags: ClusterStartFlags,
  json: boolean,
  environment: CliEnvironment,
): Promise<Result<number, Failure>> {
  const { data = 'data', ...wanted } = flags
  const trial = openTrial(data, wanted)
  if (!trial.ok) return trial
  const refusal = await refusePorts(trial.value)
  if (refusal !== undefined) return err(refusal)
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
    this.#processes = nodes.map((node, at) => {
      const label = labelOf(node, at, stderr.isTTY === true && !env['NO_COLOR'])
      return new TrialProcess(node, env, (line) => stderr.write(`${label} ${readableLine(line)}\n`))
    })
  }

  async untilStopped(): Promise<number> {
    const stop = () => {
      this.#isStopping = true
      for (const process of this.#processes) process.stop()
    }
    // On every signal and not only on the first, so that the second Ctrl-C ends it at once.
    for (const signal of SIGNALS) process.on(signal, stop)
    void this.#welcome()
    const obeyed = await Promise.all(this.#processes.map((process) => this.#watch(process)))
    for (const signal of SIGNALS) process.off(signal, stop)
    return this.#isStopping && !obeyed.includes(false) ? 0 : 1
  }

  /** Resolves with whether it ended as requested. */
  async #watch({ node, ended }: TrialProcess): Promise<boolean> {
    const end = await ended
    if (this.#isStopping) return end.code === 0
    this.#environment.stderr.write(
      `aether: ${node.id} exited with ${describe(end)}; the other nodes keep running\n` +
        `  Start it again: ${ownCommand()} start --config ${shellWord(shortest(node.config))}\n`,
    )
    return true
  }

  /** Called once each node either serves or has ended. */
  async #welcome(): Promise<void> {
    const settled = this.#processes.map(async ({ node, announced, ended }) => {
      const first = await Promise.race([announced, ended])
      return 'url' in first ? [{ id: node.id, ...first }] : []
    })
    const serving = (await Promise.all(settled)).flat()
    if (this.#isStopping || serving.length === 0) return
    const nodes = serving.map(({ id, url }) => ({ id, url }))
    const token = serving.find((node) => node.token !== undefined)?.token
    if (token !== undefined) this.#keep(token, nodes)
    const text = this.#json
      ? JSON.stringify({ nodes, token }, null, 2)
      : welcome(nodes, token, this.#processes.length)
    this.#environment.stdout.write(`${text}\n`)
  }

  /** Without a folder for it, the token has to be copied from the terminal. */
  #keep(token: string, nodes: readonly { readonly url: string }[]): void {
    const { env, stderr } = this.#environment
    try {
      for (const { url } of nodes) keepToken(url, token, env)
    } catch (cause) {
      stderr.write(`aether: the token could not be saved: ${errorMessage(cause)}\n`)
    }
  }
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const

/** Cyan, yellow, magenta, green, blue: readable on dark and on light. */
const COLOURS = [36, 33, 35, 32, 34]

function labelOf({ id }: TrialNode, at: number, isColoured: boolean): string {
  return isColoured ? `\x1b[${COLOURS[at % COLOURS.length]}m${id} |\x1b[0m` : `${id} |`
}

/** Relative to the working directory, if it is below. */
function shortest(path: string): string {
  const fromHere = relative('', path)
  return fromHere.startsWith('..') ? path : fromHere
}

function describe({ code, signal }: End): string {
  return signal === null ? `exit code ${code}` : signal
}

function welcome(
  nodes: readonly { readonly id: string; readonly url: string }[],
  token: string | undefined,
  planned: number,
): string {
  const quotedUrl = nodes[0] ? shellWord(nodes[0].url) : '<url>'
  const aether = ownCommand()
  const tokenLines = (secret: string) => [
    '',
    'Administrator token (shown only once, and stored only as a hash):',
    `    export AETHER_TOKEN=${shellWord(secret)}`,
  ]
  return [
    `${nodes.length} of ${planned} nodes are up:`,
    ...nodes.map(({ id, url }) => `    ${id}  ${url}`),
    ...(token === undefined ? [] : tokenLines(token)),
    '',
    'From another terminal:',
    `    ${aether} cluster status --server ${quotedUrl}`,
    `    ${aether} deploy my-app.jar --server ${quotedUrl}`,
    `    curl ${quotedUrl}/        shows what to paste into pom.xml, settings.xml and build.gradle`,
    '',
    'Every node has all artifacts: you can deploy to and download from any node.',
    'Ctrl-C stops all nodes; the same command starts them again with their data.',
  ].join('\n')
}

/** Checks all ports before anything is started. */
async function refusePorts({ nodes, plan }: Trial): Promise<Failure | undefined> {
  const ports = nodes.flatMap(({ httpPort, clusterPort }) => [httpPort, clusterPort])
  for (const port of ports) {
    const reason = await portRefusal(port)
    if (reason === undefined) continue
    const all = `${ports.sort((a, b) => a - b).join(', ')}`
    return refused(
      `the port ${port} ${reason}; ${plan.nodes} nodes need the ports ${all}`,
      'Check whether this cluster is already running: aether cluster status. If another program uses the port, stop that program. To start another cluster, use --port and --data.',
    )
  }
  return undefined
}

function portRefusal(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer()
    probe.once('error', ({ code }: NodeJS.ErrnoException) =>
      resolve(code === 'EADDRINUSE' ? 'is in use' : `cannot be used (${code})`),
    )
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(undefined)))
  })
}
