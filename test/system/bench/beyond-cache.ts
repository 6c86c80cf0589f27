/**
 * `npm run bench -- beyond-cache`: 16 clients download the POMs, and then the jars, of 3,000 proxied
 * libraries through `public` with a token. The files take a hundred times the node's memory cache,
 * and come from the page cache, as those of nginx do. Takes three minutes.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { Agent } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { alternate, FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { type Kind, writeLibraries } from './libraries.ts'
import { describeMachine } from './machine.ts'
import { nginxVersion, startNginx } from './nginx.ts'
import { type Side, startNode } from './replay-sides.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'
import { drainBy, untilQuiet } from './server.ts'
import { startWrk } from './wrk.ts'

const { values: flags } = parseArgs({ options: FLAGS })

const LIBRARIES = 3_000
const CACHE_BYTES = 8 * 1_024 ** 2
const CLIENTS = 16
const PAIRS = flags.quick ? 3 : 7
const RUN_S = 3
const BARS: Record<Kind, number> = { pom: 0.3, jar: 0.5 }

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', wrk: 'wrk' },
  machine: () => ({ ...describeMachine(), nginx: `nginx ${nginxVersion()}` }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const [directory, repository] = [join(scratch, 'nginx'), join(scratch, 'upstream')]
  mkdirSync(directory)
  const nginx = await startNginx({ directory, repository, core: 'any' })
  const upstreamUrl = `${nginx.origin}/repository/public`
  const setting = { scratch, running, upstreamUrl, nodeFlags: flags['node-flag'], requests: [] }
  const node = await startNode('node', setting, { cacheBytesMax: CACHE_BYTES })
  const download = drainBy(new Agent({ keepAlive: true }))
  const rows = []
  for (const [kind, bar] of Object.entries(BARS)) {
    const paths = writeLibraries(repository, kind as Kind, LIBRARIES)
    await concurrently(paths, 8, (path) => download(`${node.origin}/repository/public/${path}`))
    const list = join(scratch, kind)
    writeFileSync(list, `${paths.join('\n')}\n`)
    await untilQuiet(node)
    await rateOf(node, list, 2 * RUN_S)
    const pairs = await alternate(
      PAIRS,
      () => rateOf(node, list, RUN_S),
      () => rateOf(nginx, list, RUN_S),
    )
    const ratio = spreadOf(pairs.map(({ ours, theirs }) => ours / theirs))
    rows.push({ kind, bar, pairs, ratio, passed: asPrinted(ratio) >= bar })
  }
  const cells = rows.map(({ kind, bar, pairs, ratio, passed }) => [
    kind,
    round(spreadOf(pairs.map(({ ours }) => ours)).median),
    round(spreadOf(pairs.map(({ theirs }) => theirs)).median),
    ratioText(ratio),
    `≥ ${times(bar)}`,
    verdict(passed),
  ])
  const text = `\n${table(['', 'each second', 'nginx', 'ratio', 'bar', ''], cells)}\n`
  return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
}

async function rateOf({ name, origin, token = '' }: Side, list: string, durationS: number) {
  const { requests, durationUs } = await startWrk({
    name,
    script: 'paths',
    args: [list],
    url: `${origin}/repository/public/`,
    headers: { Authorization: `Basic ${btoa(`ci:${token}`)}` },
    connections: CLIENTS,
    durationS,
  }).totals
  return (1e6 * requests) / durationUs
}
