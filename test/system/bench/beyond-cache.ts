/**
 * `npm run bench -- beyond-cache`: 16 clients download the POMs, and then the jars, of 3,000 proxied
 * libraries through `public` with a token. The files take a hundred times the node's memory cache,
 * and come from the page cache, as those of nginx and of the previous release do. Takes six minutes.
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
const RUN_S = 2
const WARM_UP_RUNS = 5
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
  const released = await startNode('released', setting, {
    cacheBytesMax: CACHE_BYTES,
    isReleased: true,
  })
  const download = drainBy(new Agent({ keepAlive: true }))
  const kinds = Object.keys(BARS) as Kind[]
  for (const kind of kinds) {
    const paths = writeLibraries(repository, kind, LIBRARIES)
    writeFileSync(join(scratch, kind), `${paths.join('\n')}\n`)
    for (const { origin } of [node, released]) {
      await concurrently(paths, 8, (path) => download(`${origin}/repository/public/${path}`))
    }
  }
  const rows = []
  for (const kind of kinds) {
    const measureOn = (side: Side) => () => rateOf(side, join(scratch, kind))
    for (const side of [node, released]) {
      await untilQuiet(side)
      for (let run = 0; run < WARM_UP_RUNS; run++) await measureOn(side)()
    }
    for (const [peer, side, bar] of [
      ['nginx', nginx, BARS[kind]],
      ['the previous release', released, 0.95],
    ] as const) {
      const pairs = await alternate(PAIRS, measureOn(node), measureOn(side))
      const ratio = spreadOf(pairs.map(({ ours, theirs }) => ours / theirs))
      rows.push({
        title: `${kind}, against ${peer}`,
        bar,
        pairs,
        ratio,
        passed: asPrinted(ratio) >= bar,
      })
    }
  }
  const cells = rows.map(({ title, bar, pairs, ratio, passed }) => [
    title,
    round(spreadOf(pairs.map(({ ours }) => ours)).median),
    round(spreadOf(pairs.map(({ theirs }) => theirs)).median),
    ratioText(ratio),
    `≥ ${times(bar)}`,
    verdict(passed),
  ])
  const text = `\n${table(['', 'each second', 'peer', 'ratio', 'bar', ''], cells)}\n`
  return { passed: rows.every(({ passed }) => passed), text, report: { rows } }
}

async function rateOf({ name, origin, token = '' }: Side, list: string) {
  const { requests, durationUs } = await startWrk({
    name,
    script: 'paths',
    args: [list],
    url: `${origin}/repository/public/`,
    headers: { Authorization: `Basic ${btoa(`ci:${token}`)}` },
    connections: CLIENTS,
    durationS: RUN_S,
  }).totals
  return (1e6 * requests) / durationUs
}
