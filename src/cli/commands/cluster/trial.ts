import { randomBytes } from 'node:crypto'
import { chmodSync, existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { CLUSTER_PORT_OFFSET } from '../../../base/cluster-limits.ts'
import { makeDirectory } from '../../../base/directory.disk.ts'
import { writeDurablySync } from '../../../base/durable-file.disk.ts'
import { parseJsonObject } from '../../../base/json.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { PORT_MAX } from '../../../base/sockets.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'

/**
 * A trial cluster. All nodes run on this machine, and keep their files in one directory:
 *
 *     cluster.json     node count, first port and location; marks the directory as a trial
 *     cluster.secret   the secret that the nodes share
 *     n1.toml, n1/     a node's settings, which the user may edit, and its data
 */
export type Trial = { readonly nodes: readonly TrialNode[]; readonly plan: Plan }

export type TrialNode = {
  readonly id: string
  /** Path of the node's settings file. */
  readonly config: string
  readonly httpPort: number
  readonly clusterPort: number
}

export type Plan = {
  readonly nodes: number
  readonly port: number
  /** The trial's directory at the last start. Absent in older trials. */
  readonly directory?: string | undefined
}

/** Opens or creates the trial in `directory`. Missing files are recreated. */
export function openTrial(directory: string, requested: Partial<Plan>): Result<Trial, Failure> {
  if (lastPortOf({ ...DEFAULTS, ...requested }) > PORT_MAX) {
    return err(
      badUsage(
        `the cluster would need ports above the maximum of ${PORT_MAX}`,
        'Choose a lower --port.',
      ),
    )
  }
  try {
    const plan = existsSync(join(directory, PLAN_FILE))
      ? readPlan(directory, requested)
      : createPlan(directory, { ...DEFAULTS, ...requested })
    if (!plan.ok) return plan
    const nodes = nodesOf(resolve(directory), plan.value)
    writeIfMissing(join(directory, SECRET_FILE), `${randomBytes(SECRET_BYTES).toString('hex')}\n`)
    for (const node of nodes) writeIfMissing(node.config, renderSettings(node, nodes))
    updateDataPaths(resolve(directory), plan.value, nodes)
    const misplacedData = nodes.map(checkDataDirectory).find((failure) => failure !== undefined)
    if (misplacedData !== undefined) return err(misplacedData)
    return ok({ nodes, plan: plan.value })
  } catch (error) {
    return err(fileFailure(directory, error))
  }
}

const DEFAULTS: Plan = { nodes: 3, port: 8080 }

const PLAN_FILE = 'cluster.json'
const PLAN_FORMAT = 1
const SECRET_FILE = 'cluster.secret'

/**
 * Number of random bytes in the cluster secret. Written in hex, the secret is twice as long as the
 * minimum that a node requires.
 */
const SECRET_BYTES = 32

function readPlan(directory: string, requested: Partial<Plan>): Result<Plan, Failure> {
  const path = join(directory, PLAN_FILE)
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
  const { nodes: requestedNodes = nodes, port: requestedPort = port } = requested
  if (requestedNodes === nodes && requestedPort === port) return ok(plan)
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

function createPlan(directory: string, plan: Plan): Result<Plan, Failure> {
  makeDirectory(directory)
  const entries = readdirSync(directory)
  if (entries.length > 0) {
    const contents = entries.includes('engine') ? "a standalone node's data" : 'other files'
    return err(
      refused(
        `${directory} holds ${contents}, not a cluster`,
        'Choose a new directory for the cluster: aether cluster start --data <directory>.',
      ),
    )
  }
  // Nodes started by root run each application as a separate user, who must be able to traverse
  // this directory.
  chmodSync(directory, 0o711)
  const planWithDirectory = { ...plan, directory: resolve(directory) }
  writeDurablySync(join(directory, PLAN_FILE), planText(planWithDirectory))
  return ok(planWithDirectory)
}

function planText(plan: Plan): string {
  return `${JSON.stringify({ format: PLAN_FORMAT, ...plan })}\n`
}

/**
 * Updates the absolute data paths in the settings after the directory was moved or copied. A `data`
 * line that the user has edited is left unchanged.
 */
function updateDataPaths(directory: string, plan: Plan, nodes: readonly TrialNode[]): void {
  if (plan.directory === directory) return
  const formerDirectory = plan.directory ?? directory
  for (const { id, config } of nodes) {
    const oldLine = dataLine(join(formerDirectory, id))
    const newLine = dataLine(dataDirectoryOf(config))
    const lines = readFileSync(config, 'utf8').split('\n')
    const text = lines.map((line) => (line === oldLine ? newLine : line)).join('\n')
    writeDurablySync(config, text, { mode: statSync(config).mode })
  }
  // Write the plan last, so that the next start repeats an interrupted update.
  writeDurablySync(join(directory, PLAN_FILE), planText({ ...plan, directory }))
}

/**
 * Rejects a node whose configured data directory is missing while the trial still holds its data.
 * The node would otherwise start empty.
 */
function checkDataDirectory({ id, config }: TrialNode): Failure | undefined {
  const configuredData = /^data *= *"([^"\\]+)"/m.exec(readFileSync(config, 'utf8'))?.[1]
  const trialData = dataDirectoryOf(config)
  if (configuredData === undefined || existsSync(configuredData) || !existsSync(trialData)) {
    return undefined
  }
  return refused(
    `${id} is configured to use the data directory ${configuredData}, which does not exist. Another data directory was found at ${trialData}`,
    `If ${trialData} holds the node's data, set ${dataLine(trialData)} in ${config}. Otherwise, move ${trialData} elsewhere.`,
  )
}

function lastPortOf({ nodes, port }: Plan): number {
  return port + CLUSTER_PORT_OFFSET + nodes - 1
}

function nodesOf(directory: string, { nodes, port }: Plan): readonly TrialNode[] {
  return Array.from({ length: nodes }, (_, index) => {
    const id = `n${index + 1}`
    const httpPort = port + index
    const clusterPort = httpPort + CLUSTER_PORT_OFFSET
    return { id, config: join(directory, `${id}.toml`), httpPort, clusterPort }
  })
}

function renderSettings({ id, config, httpPort }: TrialNode, nodes: readonly TrialNode[]): string {
  const peers = nodes.map((node) => `${node.id} = "127.0.0.1:${node.clusterPort}"`)
  return `# One of ${nodes.length} nodes on this machine, generated by aether cluster start.
${dataLine(dataDirectoryOf(config))}
port = ${httpPort}
request_log = false

[cluster]
id = "${id}"
secret_file = "${SECRET_FILE}"
${nodes.length === 1 ? 'auto_join = true\n' : ''}
[cluster.peers]
${peers.join('\n')}
`
}

/** Returns a node's data directory, which is next to its settings file. */
function dataDirectoryOf(config: string): string {
  return config.replace(/\.toml$/, '')
}

function dataLine(path: string): string {
  // A JSON string is also a valid TOML string.
  return `data = ${JSON.stringify(path)}`
}

function writeIfMissing(path: string, text: string): void {
  if (!existsSync(path)) writeDurablySync(path, text, { mode: 0o600 })
}
