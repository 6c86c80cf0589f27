/** The memory of Aether's own processes under `examples/bookstore`, which uses every service. */
import { once } from 'node:events'
import { chmodSync, copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { freePort } from '../../support/fixture/port.ts'
import { run } from '../clients/maven.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { runCommand } from './command.ts'
import { type Footprint, type FootprintOptions, IDLE_MS } from './footprint.ts'
import { proportionalBytesOf } from './process.ts'

const EXAMPLE = join(import.meta.dirname, '../../../examples/bookstore')

const BLUEPRINT = `
[blueprint]
name = "bookstore"
requires = ["http-routing", "caching", "messaging", "files"]

[slices."com.acme:bookstore:1.0.0"]
instances = 1
env = { AWS_EC2_METADATA_DISABLED = "true" }

[routing]
"/bookstore/*" = "bookstore"
`

/** The node, its runner and the four services. */
const OWN_PROCESSES = 6

const BOOKS = 20
const RECEIPT_MS_MAX = 60_000
const POLL_MS = 100

/** Follows the second lesson of the manual, orders some books, and measures after a pause. */
export async function measureServices(
  scratch: string,
  { nodeFlags }: FootprintOptions,
): Promise<readonly Footprint[]> {
  const directory = join(scratch, 'services')
  mkdirSync(directory)
  // Instances have users of their own where those can reach the data directory.
  chmodSync(scratch, 0o755)
  const jar = await buildExample(join(directory, 'bookstore'))
  const [config, blueprint] = [join(directory, 'aether.toml'), join(directory, 'bookstore.toml')]
  const routerPort = await freePort()
  writeFileSync(config, `[routing]\nport = ${routerPort}\n`)
  writeFileSync(blueprint, BLUEPRINT)
  // A copy, or this program and others on the machine would be charged for a part of Node's pages.
  const ownNode = join(directory, 'node')
  copyFileSync(process.execPath, ownNode)
  const program = [ownNode, ...nodeFlags, LAUNCHER]
  const node = await startAether({ directory, program, core: 'any', flags: ['--config', config] })
  const aether = (...args: string[]) => runCommand({ node, nodeFlags: [] }, ...args)
  try {
    await aether('deploy', jar)
    for (const name of ['caching', 'messaging', 'files']) await aether('infra', 'install', name)
    await aether('blueprint', 'apply', blueprint)
    for (let book = 0; book < BOOKS; book++) await order(`http://127.0.0.1:${routerPort}`, book)
    await sleep(IDLE_MS)
    const sizes = proportionalBytesOf(node.process.pid, ownNode).map((bytes) => bytes / 1e6)
    if (sizes.length !== OWN_PROCESSES) throw new Error(`Aether has ${sizes.length} processes`)
    console.log(`  node, runner and services: ${sizes.map(Math.round).join(' + ')} MB`)
    const title = 'Memory of node, runner and four services under Spring (PSS)'
    const value = sizes.reduce((sum, size) => sum + size)
    return [{ name: 'services', title, unit: 'MB', limit: 220, value }]
  } finally {
    // As Ctrl-C. SIGTERM would leave the instances running.
    const { child } = node.process
    if (child.kill('SIGINT')) await once(child, 'exit')
  }
}

/** Resolves with the path of the jar. */
async function buildExample(cwd: string): Promise<string> {
  cpSync(EXAMPLE, cwd, { recursive: true, filter: (path) => !path.endsWith('target') })
  const env = { MAVEN_OPTS: SHORT_LIVED.join(' ') }
  const { code, output } = await run('mvn', ['-B', '-q', 'package'], { cwd, env })
  if (code !== 0) throw new Error(`the bookstore cannot be built:\n${output}`)
  return join(cwd, 'target/bookstore-1.0.0.jar')
}

/** The price comes from the cache, and the order is a message that leads to a file. */
async function order(router: string, book: number): Promise<void> {
  const ask = async (method: string, what: string) =>
    (await fetch(`${router}/bookstore/${what}/${book}`, { method })).text()
  const price = await ask('GET', 'prices')
  if (!price.includes('costs') || price !== (await ask('GET', 'prices'))) {
    throw new Error(`the price is not cached: ${price}`)
  }
  await ask('POST', 'orders')
  const endMs = performance.now() + RECEIPT_MS_MAX
  while ((await ask('GET', 'receipts')) !== `receipt for ${book}\n`) {
    if (performance.now() > endMs) throw new Error(`order ${book} has got no receipt`)
    await sleep(POLL_MS)
  }
}
