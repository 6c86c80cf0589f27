/** Generates the metrics and HTTP route pages by querying a node that runs all services. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable, Writable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import { pino } from 'pino'
import { Registry } from 'prom-client'
import { formatToml } from '../../src/base/toml.ts'
import { runCli } from '../../src/cli/program.ts'
import { readConfig } from '../../src/node/config/config.ts'
import { startNode } from '../../src/node/index.ts'
import { openNode } from '../../src/node/node.ts'
import { code, page, sentence, table } from './markdown.ts'

const SERVICES = ['caching', 'messaging', 'files']

/** Prefixes of the metrics that appear only some time after startup. */
const DELAYED_METRIC_PREFIXES = ['cache_', 'files_', 'aether_router_', 'aether_backup_age']

/** Time limit for the delayed metrics to appear. Services report them every few seconds. */
const REPORT_SECONDS_MAX = 120

type NodeResponses = { readonly metrics: string; readonly openApi: OpenApi }

type Operation = { summary: string; tags: string[]; 'x-aether-right': string[] }
type OpenApi = { paths: Record<string, Record<string, Operation>> }

export async function pagesOfNode(port: number): Promise<{ metrics: string; http: string }> {
  const labels = recordLabels()
  const directory = mkdtempSync(join(tmpdir(), 'aether-reference-'))
  try {
    const responses = await queryTemporaryNode(directory, port)
    return { metrics: metricsPage(responses.metrics, labels), http: httpPage(responses.openApi) }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

/**
 * Records the declared labels of each metric as it is registered, because `/metrics` shows labels
 * only for metrics that have a value.
 */
function recordLabels(): ReadonlyMap<string, readonly string[]> {
  const labels = new Map<string, readonly string[]>()
  const { registerMetric } = Registry.prototype
  Registry.prototype.registerMetric = function (metric) {
    const { name, labelNames } = metric as unknown as { name: string; labelNames: string[] }
    labels.set(name, labelNames)
    registerMetric.call(this, metric)
  }
  return labels
}

async function queryTemporaryNode(directory: string, port: number): Promise<NodeResponses> {
  // A node exposes backup metrics only if it has a backup schedule.
  const settings = join(directory, 'aether.toml')
  const key = join(directory, 'backup.key')
  writeFileSync(
    settings,
    formatToml({ backup: { directory: join(directory, 'backups'), key_file: key } }),
  )
  const config = readConfig({ config: settings, data: join(directory, 'data'), port }, {})
  if (!config.ok) throw new Error(config.error.detail)
  const node = await openNode({ config: config.value, logger: pino({ level: 'silent' }) })
  try {
    const { freshToken = '' } = await node.ready
    const env = { AETHER_SERVER: node.url, AETHER_TOKEN: freshToken }
    for (const service of SERVICES) await runCommand(['infra', 'install', service], env)
    const blueprint = join(directory, 'all.toml')
    const requires = JSON.stringify(['http-routing', ...SERVICES])
    writeFileSync(blueprint, `[blueprint]\nname = "all"\nrequires = ${requires}\n[slices]\n`)
    await runCommand(['blueprint', 'apply', blueprint], env)
    const headers = { Authorization: `Bearer ${freshToken}` }
    const get = async (path: string) => (await fetch(node.url + path, { headers })).text()
    for (let second = 0; second < REPORT_SECONDS_MAX; second++) {
      const metrics = await get('/metrics')
      const isComplete = DELAYED_METRIC_PREFIXES.every((prefix) =>
        metrics.includes(`# HELP ${prefix}`),
      )
      if (isComplete) return { metrics, openApi: JSON.parse(await get('/api/v1/openapi.json')) }
      await setTimeout(1_000)
    }
    throw new Error('the services have not reported their metrics')
  } finally {
    const stopsInstances = true
    await node.close(stopsInstances)
  }
}

async function runCommand(args: readonly string[], env: Record<string, string>): Promise<void> {
  let output = ''
  const stdout = new Writable({
    write(text, _, done) {
      output += text
      done()
    },
  })
  const environment = { stdin: Readable.from([]), stdout, stderr: stdout, env, cwd: '.', startNode }
  if ((await runCli(args, environment)) !== 0) throw new Error(output)
}

function metricsPage(text: string, labels: ReadonlyMap<string, readonly string[]>): string {
  const rows = [...text.matchAll(/^# HELP (\S+) (.*)\n# TYPE \S+ (\w+)/gm)]
    .map(([, name = '', help = '', type = '']) => ({ name, help, type }))
    .filter(({ name }) => !/^(process|nodejs)_/.test(name))
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, help, type }) => {
      const names = labels.get(name)?.map(code).join(', ') ?? 'as reported'
      return [code(name), type, names, sentence(help)]
    })
  return page('Metrics', [
    `Each node serves these at \`/metrics\`, beside the usual \`process_\` and \`nodejs_\` ones and those of
its slices. The [alerts](../operate/alerts.md) say which to watch.`,
    table(['Metric', 'Type', 'Labels', 'Meaning'], rows),
  ])
}

function httpPage({ paths }: OpenApi): string {
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method, operation })),
  )
  const areas = Map.groupBy(operations, ({ path, operation }) => {
    const servicePrefix = /^\/api\/v1\/(services\/[\w-]+)\/./.exec(path)?.[1]
    return servicePrefix ?? operation.tags.join()
  })
  const sections = [...areas]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([area, members]) => {
      const rows = members.map(({ path, method, operation }) => [
        code(`${method.toUpperCase()} ${path}`),
        operation['x-aether-right'].join(', '),
        sentence(operation.summary),
      ])
      return [`## ${area}`, table(['Request', 'Right', 'Purpose'], rows)]
    })
  return page('HTTP routes', [
    `\`/api/v1/openapi.json\` of a node has the schemas of these routes, and the
[guide](../extend/http-api.md) their conventions. Any one of a route's permissions is enough.`,
    ...sections,
  ])
}
