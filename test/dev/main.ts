/**
 * `npm run dev`: runs a node with a sample company, and applies each saved change. The build and the
 * data are in a temporary directory, which is deleted at the end.
 */
import { chmodSync, mkdtempSync, realpathSync, rmSync, watch } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Command, InvalidArgumentError, Option } from 'commander'
import { errorMessage } from '../../src/base/text.ts'
import { DevBuild, ROOT } from './build.ts'
import { deployCompany, startStorefront, TOUR } from './company/deploy.ts'
import { inspectorPorts } from './debugging.ts'
import { DevNode } from './node.ts'

/** Not 8080, where a developer's real builds may deploy. */
const DEFAULT_PORT = 8180

const WATCHED = ['src', 'lib/slice', 'docs']

/** Time for an editor or Git to finish writing its files. */
const SETTLE_MS = 100

const inspectOption = new Option(
  '--inspect [port]',
  'accept a debugger; services use the next ports',
)
const { port, inspect } = new Command('npm run dev --')
  .description('run a node with sample data, and apply each saved change')
  .option('--port <number>', 'HTTP port; the router uses the next port', parsePort, DEFAULT_PORT)
  .addOption(inspectOption.preset('9229').argParser(parsePort))
  .parse()
  .opts<{ port: number; inspect?: number }>()

// The build imports the services, which may throw.
process.setSourceMapsEnabled(true)
const directory = realpathSync(mkdtempSync(join(tmpdir(), 'aether-dev-')))
// Under root, applications run as other users.
chmodSync(directory, 0o755)
const build = new DevBuild(join(directory, 'program'), inspect)
const node = new DevNode(directory, build.launcher, port)
const changed = new Set<string>()
let nextChange = Promise.withResolvers<void>()

const interrupted = new Promise((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, resolve)
  for (const stream of [process.stdout, process.stderr]) stream.on('error', resolve)
})
try {
  await Promise.race([run(), interrupted])
} catch (cause) {
  console.error(errorMessage(cause))
  process.exitCode = 1
}
await node.close()
rmSync(directory, { recursive: true, force: true, maxRetries: 3 })
process.exit()

async function run(): Promise<never> {
  for (const folder of WATCHED) watchFolder(folder)
  console.log(`Building into ${directory}`)
  while ((await build.update()) === undefined) await waitForChanges()
  console.log('Starting the node')
  if (!(await node.start())) {
    throw new Error('The node did not start. To use another port: npm run dev -- --port 8280')
  }
  console.log('Deploying the sample company, and starting its application')
  await Promise.all([deployCompany(node), startStorefront(node)])
  printWelcome()
  for (;;) {
    await waitForChanges()
    await applyChanges()
  }
}

function watchFolder(folder: string): void {
  const watcher = watch(join(ROOT, folder), { recursive: true }, (_, name) => {
    if (name === null) return
    changed.add(join(folder, name))
    nextChange.resolve()
  })
  watcher.on('error', ({ message }) => console.error(`Changes may go unnoticed: ${message}`))
}

async function waitForChanges(): Promise<void> {
  await nextChange.promise
  await sleep(SETTLE_MS)
  nextChange = Promise.withResolvers()
  build.invalidate([...changed])
  changed.clear()
}

async function applyChanges(): Promise<void> {
  const startMs = performance.now()
  const parts = await build.update()
  if (parts === undefined || parts.length === 0) return
  if (parts.some(({ needsRestart }) => needsRestart)) {
    console.log('Restarting the node')
    await node.kill()
    if (!(await node.start())) return
  }
  const seconds = ((performance.now() - startMs) / 1_000).toFixed(1)
  console.log(`Updated ${parts.map(({ name }) => name).join(', ')} in ${seconds} s`)
}

function printWelcome(): void {
  console.log(`
  Console       ${node.url}/console/#dev-token=${node.token}
  Application   ${node.routerUrl}/shop/products
  Command line  export AETHER_SERVER=${node.url} AETHER_TOKEN=${node.token}`)
  if (inspect !== undefined) {
    const ports = Object.entries(inspectorPorts(inspect)).map((entry) => entry.join(' '))
    console.log(`  Debugger      node and repository ${inspect}, ${ports.join(', ')}`)
  }
  console.log('\nTry these:')
  for (const [question, path] of Object.entries(TOUR)) {
    console.log(`  ${question}\n    ${node.url}/console${path}#dev-token=${node.token}`)
  }
  console.log(`\nWatching ${WATCHED.join(', ')}. Ctrl-C stops the node and deletes its data.`)
}

function parsePort(text: string): number {
  const number = Number(text)
  if (Number.isInteger(number) && number > 0 && number < 65_535) return number
  throw new InvalidArgumentError('Use a number from 1 to 65534.')
}
