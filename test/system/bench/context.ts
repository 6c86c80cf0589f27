/**
 * `npm run bench -- context`: the map and the blobs from a service in its own process, beside the
 * same load inside the node. Exit code 1 when the bar is missed.
 */
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { pino } from 'pino'
import { openCluster } from '../../../src/cluster/cluster.driver.ts'
import { Authenticator } from '../../../src/node/access/authenticator.ts'
import { Guard } from '../../../src/node/access/guard.ts'
import { cacheBudgetOf } from '../../../src/node/cache-budget.ts'
import { HttpServer } from '../../../src/node/http/server.ts'
import { consensusMeter } from '../../../src/node/metrics/cluster-metrics.ts'
import { NodeMetrics } from '../../../src/node/metrics/metrics.ts'
import { serveContexts } from '../../../src/node/service-contexts.ts'
import { alternate, FLAGS, runBench } from './bench.ts'
import { LOAD_NAMES, runLoad } from './context-load.ts'
import { describeMachine } from './machine.ts'

const FULL = { pairs: 9, megabytes: 60 }
const QUICK = { pairs: 3, megabytes: 10 }

/** Of the rate inside the node, for the writes. */
const BAR = 0.7

const { values: flags } = parseArgs({ options: FLAGS })
const { pairs, megabytes } = flags.quick ? QUICK : FULL

process.exitCode = await runBench({ flags, packages: {}, machine: describeMachine, measure })

async function measure(scratch, running) {
  const { cluster, url } = await openNodeParts(scratch, running)
  const service = fork(join(import.meta.dirname, 'context-load.ts'), [url])
  running.push({ close: async () => service.kill() })
  const failed = once(service, 'exit').then(() => [new Error('the service has ended')])
  const rows = []
  for (const name of LOAD_NAMES) {
    const inside = () => runLoad(cluster, { name, megabytes })
    const outside = async () => {
      service.send({ name, megabytes })
      const [rate] = await Promise.race([once(service, 'message'), failed])
      if (rate instanceof Error) throw rate
      return rate
    }
    // The first pair warms both up.
    const samples = (await alternate(1 + pairs, outside, inside)).slice(1)
    const ratio = median(samples.map(({ ours, theirs }) => ours / theirs))
    const [process, node] = ['ours', 'theirs'].map((side) => median(samples.map((it) => it[side])))
    rows.push({ name, process, node, ratio, bar: name.includes('writes') ? BAR : undefined })
  }
  const lines = rows.map(({ name, process, node, ratio, bar }) => {
    const verdict = bar === undefined ? '' : `, at least ${bar}: ${ratio >= bar ? 'met' : 'MISSED'}`
    const rates = `${process.toFixed(0)} MB/s, inside the node ${node.toFixed(0)}`
    return `${name}: ${rates}; ${ratio.toFixed(2)}×${verdict}`
  })
  const passed = rows.every(({ ratio, bar = 0 }) => ratio >= bar)
  return { passed, text: lines.join('\n'), report: { rows } }
}

/** The stores and the server of a single node, in this process so that it can load them itself. */
async function openNodeParts(directory, running) {
  const log = pino({ level: 'warn' })
  const metrics = new NodeMetrics('bench')
  const { registry } = metrics
  const cluster = await openCluster({
    directory,
    cacheBudget: cacheBudgetOf(undefined),
    peering: undefined,
    meter: consensusMeter(registry),
    onSynced() {},
    report() {},
  })
  const authenticator = new Authenticator('none')
  authenticator.useInstances({
    ownerOf: (token) => `service.${token}`,
    requiresRepository: () => false,
  })
  const http = new HttpServer({
    guard: new Guard('127.0.0.1', []),
    authenticator,
    metrics,
    logger: log,
    idleMs: 620_000,
    pathPrefix: '',
  })
  const contexts = serveContexts({ cluster, http, registry, log })
  running.push({
    async close() {
      await contexts.close()
      await http.close()
      await cluster.close()
    },
  })
  await cluster.start()
  return { cluster, url: `http://127.0.0.1:${await http.listen('127.0.0.1', 0)}` }
}

function median(values) {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]
}
