/**
 * `npm run bench -- proxy-cpu`: the CPU time of a new node for each file that it fetches, against
 * release 0.5.0. Four clients request 400 POMs, 400 jars of 60 KB and their checksums through
 * `public`. The upstream is nginx, which sends no checksum headers. Every run starts a new node, so
 * JIT compilation and lazy loading are included.
 */
import { execFile } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { type AetherServer, LAUNCHER, startAether } from './aether.ts'
import { alternate, FLAGS, type Outcome, runBench } from './bench.ts'
import { describeMachine } from './machine.ts'
import { startNginx } from './nginx.ts'
import { asPrinted, ratioText, spreadOf, table, times, verdict } from './report.ts'

const LIBRARIES = 400
const FILES = 2 * LIBRARIES
const RATIO_MAX = 0.5

/** Longer than the two seconds that the indexer may wait for further files. */
const INDEXING_DELAY_MS = 2_100
const IDLE = { withinMs: 500, cpuMsMax: 20 }

const STAGES = { fetched: 'Up to the last response', indexed: 'Including indexing' }

const { values: flags } = parseArgs({ options: FLAGS })

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', curl: 'curl' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string): Promise<Outcome> {
  const repository = join(scratch, 'upstream')
  const paths = writeLibraries(repository)
  const nginx = await startNginx({ directory: scratch, repository, core: 'any' })
  const released = join(unpackReleasedProgram('0.5.0', scratch), 'bin/aether.mjs')
  const run = async (launcher: string) => {
    const directory = mkdtempSync(join(scratch, 'node-'))
    const program = [process.execPath, ...flags['node-flag'], launcher]
    const node = await startAether({ directory, program, core: 'any' })
    return fill(node, `${nginx.origin}/repository/public`, paths).finally(() => node.stop())
  }
  const pairs = await alternate(
    flags.quick ? 1 : 5,
    () => run(LAUNCHER),
    () => run(released),
  )
  const ratioOf = (stage) => spreadOf(pairs.map(({ ours, theirs }) => ours[stage] / theirs[stage]))
  const medianOf = (side, stage) =>
    `${spreadOf(pairs.map((pair) => pair[side][stage])).median.toFixed(2)} ms`
  const rows = Object.entries(STAGES).map(([stage, title]) => [
    title,
    medianOf('ours', stage),
    medianOf('theirs', stage),
    ratioText(ratioOf(stage)),
  ])
  const passed = asPrinted(ratioOf('fetched')) <= RATIO_MAX
  const text = [
    table(['CPU per fetched file', 'This build', '0.5.0', 'Ratio'], rows),
    `At most ${times(RATIO_MAX)} up to the last response: ${verdict(passed)}`,
  ].join('\n\n')
  return { passed, text, report: { pairs } }
}

/** Returns the paths of all files, each followed by its checksum file. */
function writeLibraries(root: string): string[] {
  const paths: string[] = []
  for (let index = 0; index < LIBRARIES; index++) {
    const directory = `org/lib${index % 40}/a${index}/1.0`
    const ids = `<groupId>org.lib${index % 40}</groupId><artifactId>a${index}</artifactId>`
    const bodies = {
      pom: `<project>${ids}<version>1.0</version><!--${' '.repeat(3_000)}--></project>`,
      jar: Buffer.concat([Buffer.from('PK\x03\x04'), randomBytes(60_000)]),
    }
    mkdirSync(join(root, directory), { recursive: true })
    for (const [extension, body] of Object.entries(bodies)) {
      const path = `${directory}/a${index}-1.0.${extension}`
      writeFileSync(join(root, path), body)
      writeFileSync(join(root, `${path}.sha1`), hash('sha1', body))
      paths.push(path, `${path}.sha1`)
    }
  }
  return paths
}

/** Fetches all files through the node, and returns its CPU milliseconds per file. */
async function fill(node: AetherServer, url: string, paths: readonly string[]) {
  await callApi(node, 'repositories', { name: 'central', url })
  // This starts the first index sweep, which would otherwise fall into some of the runs.
  await callApi(node, 'search?q=a0')
  const startMs = node.process.cpuMs()
  const clients = promisify(execFile)('sh', [
    '-c',
    'xargs -P4 -n100 curl -sSf --fail-early >/dev/null',
  ])
  clients.child.stdin?.end(
    paths.map((path) => `${node.origin}/repository/public/${path}`).join('\n'),
  )
  await clients
  const fetchedMs = node.process.cpuMs()
  await setTimeout(INDEXING_DELAY_MS)
  let indexedMs: number
  do indexedMs = await cpuMsWhenIdle(node)
  while ((await callApi(node, 'search?q=a0')).isIndexing)
  return { fetched: (fetchedMs - startMs) / FILES, indexed: (indexedMs - startMs) / FILES }
}

async function cpuMsWhenIdle(node: AetherServer): Promise<number> {
  for (;;) {
    const beforeMs = node.process.cpuMs()
    await setTimeout(IDLE.withinMs)
    const afterMs = node.process.cpuMs()
    if (afterMs - beforeMs <= IDLE.cpuMsMax) return afterMs
  }
}

async function callApi(node: AetherServer, path: string, body?: object) {
  const response = await fetch(`${node.origin}/api/v1/${path}`, {
    method: body === undefined ? 'GET' : 'POST',
    headers: { authorization: `Bearer ${node.adminToken()}`, 'content-type': 'application/json' },
    body: JSON.stringify(body),
  })
  if (!response.ok) throw new Error(`${path} returned ${response.status}: ${await response.text()}`)
  return response.json()
}
