/**
 * `npm run bench -- storage`: downloads from the cache of an object store, beside those from a node
 * that keeps its files itself. The store is Garage. Neither node has a cache in memory.
 * Exit code 1 when the bar is missed, 2 when the machine lacks something.
 */
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { S3 } from '@aws-sdk/client-s3'
import { hasGarage, startGarage } from '../../files/garage.ts'
import { until } from '../../platform/cluster/site.ts'
import { startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { LOAD_CORE } from './process.ts'
import { round, spreadOf, table, verdict } from './report.ts'
import { type Server, store } from './server.ts'
import { startWrk } from './wrk.ts'

const RATIO_MIN = 0.95

const SIZES = { '200 KB': 200_000, '16 MB': 16_000_000 }

const { values: flags } = parseArgs({ options: FLAGS })

process.exitCode = await runBench({
  flags,
  packages: { wrk: 'wrk' },
  lack: () => (hasGarage ? undefined : 'garage is not on PATH; conda-forge has it'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  await startStore(join(scratch, 'garage'), running)
  const start = async (name: string, settings: string) => {
    const directory = join(scratch, name)
    mkdirSync(directory)
    const config = join(directory, 'aether.toml')
    writeFileSync(config, settings)
    const options = { directory, cacheBytesMax: 1, flags: ['--config', config] }
    const node = await startAether(options)
    running.push({ close: () => node.stop() })
    for (const size of Object.values(SIZES)) await store(node, pathOf(size), randomBytes(size))
    return node
  }
  const cached = await start('cached', '[storage]\ns3 = "s3://bench"\n')
  const local = await start('local', '')
  const chunks = join(scratch, 'cached', 'data', 'chunks')
  await until(() => !readdirSync(chunks, { recursive: true }).some((name) => /\w{64}$/.test(name)))

  const ratios = {}
  for (const [name, size] of Object.entries(SIZES)) {
    const pairs = await alternate(flags.quick ? 2 : 8, rateOf(cached, size), rateOf(local, size))
    // The first pair warms up.
    ratios[name] = spreadOf(pairs.slice(1).map(({ ours, theirs }) => ours / theirs))
  }
  const rows = Object.entries(ratios).map(([name, { median, min, max }]) => [
    name,
    round(median),
    `${round(min)} to ${round(max)}`,
    verdict(median >= RATIO_MIN),
  ])
  const passed = Object.values(ratios).every(({ median }) => median >= RATIO_MIN)
  return { passed, text: table(['GET', 'cached / local', 'spread', ''], rows), report: ratios }
}

/** The nodes inherit the variables. */
async function startStore(directory: string, running: Running): Promise<void> {
  const { endpoint, credentials, stop } = await startGarage(directory)
  running.push({ close: stop })
  Object.assign(process.env, {
    AWS_ENDPOINT_URL_S3: endpoint,
    AWS_REGION: 'us-east-1',
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  })
  await new S3({ endpoint, credentials }).createBucket({ Bucket: 'bench' })
}

function pathOf(size: number): string {
  return `/repository/releases/com/acme/app/${size}/app-${size}.jar`
}

function rateOf(node: Server, size: number) {
  return async () => {
    const { requests, durationUs } = await startWrk({
      name: 'aether',
      script: 'get',
      url: node.origin + pathOf(size),
      connections: 8,
      durationS: flags.quick ? 1 : 2,
      core: LOAD_CORE,
    }).totals
    return requests / durationUs
  }
}
