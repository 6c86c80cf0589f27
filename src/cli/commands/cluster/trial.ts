import { randomBytes } from 'node:crypto'
import { chmodSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { makeDirectory } from '../../../base/directory.disk.ts'
import { writeDurablySync } from '../../../base/durable-file.disk.ts'
import { parseJsonObject } from '../../../base/json.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'

/**
 * A trial cluster: all nodes on this machine, with settings, secret and data in one directory.
 *
 *     cluster.json     how many nodes, on which ports and where: the directory is a trial's
 *     cluster.secret   the secret that the nodes share
 *     n1.toml, n1/     the settings of a node, which its user may edit, and its data
 */
export type Trial = { readonly nodes: readonly TrialNode[]; readonly plan: Plan }

export type TrialNode = {
  readonly id: string
  /** The path of its settings. */
  readonly config: string
  readonly httpPort: number
  readonly clusterPort: number
}

export type Plan = {
  readonly nodes: number
  readonly port: number
  /** The directory at the last start; absent in older trials. */
  readonly directory?: string | undefined
}

/** Opens the trial in `directory` or creates it; missing parts are created again. */
export function openTrial(directory: string, wanted: Partial<Plan>): Result<Trial, Failure> {
  if (lastPortOf({ ...DEFAULTS, ...wanted }) > PORT_MAX) {
    return err(
      badUsage(
        `the cluster would need ports above the maximum of ${PORT_MAX}`,
        'Choose a lower --port.',
      ),
    )
  }
  try {
    const plan = existsSync(join(directory, PLAN))
      ? readPlan(directory, wanted)
      : makePlan(directory, { ...DEFAULTS, ...wanted })
    if (!plan.ok) return plan
    const nodes = nodesOf(resolve(directory), plan.value)
    writeMissing(join(directory, SECRET), `${randomBytes(SECRET_BYTES).toString('hex')}\n`)
    for (const node of nodes) writeMissing(node.config, settingsOf(node, nodes))
    followMove(resolve(directory), plan.value, nodes)
    const stray = nodes.map(refuseStray).find((failure) => failure !== undefined)
    if (stray !== undefined) return err(stray)
    return ok({ nodes, plan: plan.value })
  } catch (error) {
    return err(fileFailure(directory, error))
  }
}

const DEFAULTS: Plan = { nodes: 3, port: 8080 }

const PORT_MAX = 65_535

/** Where the ports of node to node begin, above those of HTTP: 8090 beside 8080. */
const CLUSTER_PORT_OFFSET = 10

const PLAN = 'cluster.json'
const PLAN_FORMAT = 1
const SECRET = 'cluster.secret'

/** Twice what a node asks for at least. */
const SECRET_BYTES = 32

function readPlan(directory: string, wanted: Partial<Plan>): Result<Plan, Failure> {
  const path = join(directory, PLAN)
  const plan = parsePlan(readFileSync(path, 'utf8'))
  if (plan === undefined) {
    return err(
      refused(
        `${path} has a format that this version does not support`,
        'Choose another directory with --data.',
      ),
    )
  }
  const { nodes, port } = plan
  const isSame = (wanted.nodes ?? nodes) === nodes && (wanted.port ?? port) === port
  if (isSame) return ok(plan)
  return err(
    badUsage(
      `${directory} already holds a cluster of ${nodes} nodes with ports starting at ${port}; its size and ports cannot be changed`,
      'Omit --nodes and --port to start the existing cluster, or choose another directory with --data.',
    ),
  )
}

function parsePlan(text: string): Plan | undefined {
  const { format, ...plan } = parseJsonObject(text) ?? {}
  return format === PLAN_FORMAT ? (plan as Plan) : undefined
}

function makePlan(directory: string, plan: Plan): Result<Plan, Failure> {
  makeDirectory(directory)
  const found = readdirSync(directory)
  if (found.length > 0) {
    const what = found.includes('engine') ? "a standalone node's data" : 'other files'
    return err(
      refused(
        `${directory} holds ${what}, not a cluster`,
        'Choose a new directory for the cluster: aether cluster start --data <directory>.',
      ),
    )
  }
  // Nodes that root starts run each application as a user of its own, which has to reach its files.
  chmodSync(directory, 0o711)
  const placed = { ...plan, directory: resolve(directory) }
  writeDurablySync(join(directory, PLAN), planText(placed))
  return ok(placed)
}

function planText(plan: Plan): string {
  return `${JSON.stringify({ format: PLAN_FORMAT, ...plan })}\n`
}

/**
 * The settings contain the full path of the data, which is outdated after the directory was moved
 * or copied. Corrects what the trial wrote, and leaves what its user wrote.
 */
function followMove(directory: string, plan: Plan, nodes: readonly TrialNode[]): void {
  const { directory: former = directory } = plan
  if (plan.directory === directory) return
  for (const { id, config } of nodes) {
    const [before, now] = [dataLine(join(former, id)), dataLine(dataOf(config))]
    const lines = readFileSync(config, 'utf8').split('\n')
    const text = lines.map((line) => (line === before ? now : line)).join('\n')
    writeDurablySync(config, text, { mode: statSync(config).mode })
  }
  // Last, so that the next start continues after an interruption.
  writeDurablySync(join(directory, PLAN), planText({ ...plan, directory }))
}

/** A node must not start empty elsewhere when its data is here. */
function refuseStray({ id, config }: TrialNode): Failure | undefined {
  const named = /^data *= *"([^"\\]+)"/m.exec(readFileSync(config, 'utf8'))?.[1]
  const own = dataOf(config)
  if (named === undefined || existsSync(named) || !existsSync(own)) return undefined
  return refused(
    `${id} is configured to use the data directory ${named}, which does not exist. Another data directory was found at ${own}`,
    `If ${own} holds the node's data, set ${dataLine(own)} in ${config}. Otherwise, move ${own} elsewhere.`,
  )
}

function lastPortOf({ nodes, port }: Plan): number {
  return port + CLUSTER_PORT_OFFSET + nodes - 1
}

function nodesOf(directory: string, { nodes, port }: Plan): readonly TrialNode[] {
  return Array.from({ length: nodes }, (_, at) => {
    const id = `n${at + 1}`
    const httpPort = port + at
    const clusterPort = httpPort + CLUSTER_PORT_OFFSET
    return { id, config: join(directory, `${id}.toml`), httpPort, clusterPort }
  })
}

function settingsOf({ id, config, httpPort }: TrialNode, nodes: readonly TrialNode[]): string {
  const peers = nodes.map((node) => `${node.id} = "127.0.0.1:${node.clusterPort}"`)
  return `# One of ${nodes.length} nodes on this machine, generated by aether cluster start.
${dataLine(dataOf(config))}
port = ${httpPort}
request_log = false

[cluster]
id = "${id}"
secret_file = "${SECRET}"

[cluster.peers]
${peers.join('\n')}
`
}

/** Beside the settings. */
function dataOf(config: string): string {
  return config.replace(/\.toml$/, '')
}

function dataLine(path: string): string {
  // A path as JSON is a TOML string too.
  return `data = ${JSON.stringify(path)}`
}

function writeMissing(path: string, text: string): void {
  if (!existsSync(path)) writeDurablySync(path, text, { mode: 0o600 })
}
