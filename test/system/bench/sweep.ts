/**
 * `npm run bench -- sweep`: runs the API's routes, the console's pages and the commands on a small
 * server, and on one with ten times as much of everything. It prints the ten slowest, those that
 * grow beyond their job, and those that it has not run.
 *
 * `--only` chooses among `routes`, `pages` and `commands`, and can be repeated. `--match` chooses
 * steps by a regular expression. `--size` is the small server's size, 1 by default. Exit code 1
 * when a step fails, 2 when the machine lacks something.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { defineProgram } from '../../../src/cli/program.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { round, table } from './report.ts'
import { untilQuiet } from './server.ts'
import { COMMAND_LINES, writeInputs } from './sweep-commands.ts'
import { fill, startSite } from './sweep-data.ts'
import * as steps from './sweep-steps.ts'

const PARTS = { routes: steps.routes, pages: steps.pages, commands: steps.commands }
const SLOWEST = 10

/** A step grows beyond its job if its CPU time grows by this factor, and faster than its output. */
const GROWTH_MAX = 3
/** Less growth than this may be background work. */
const NOISE_MS = 100

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    only: { type: 'string', multiple: true, default: Object.keys(PARTS) },
    match: { type: 'string', default: '' },
    size: { type: 'string', default: '1' },
  },
})

process.exitCode = await runBench({
  flags,
  packages: flags.only.includes('pages') ? { chromium: 'chromium' } : {},
  lack: () => unknownName(flags.only, Object.keys(PARTS)),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const upstream = await Upstream.start()
  running.push(upstream)
  const size = Number(flags.size)
  const small = await sweep(join(scratch, 'small'), upstream, size)
  const large = await sweep(join(scratch, 'large'), upstream, (flags.quick ? 2 : 10) * size)
  const all = large.results.map((it, at) => ({
    name: it.name,
    small: small.results[at],
    large: it,
  }))
  const failures = [...small.results, ...large.results].filter(({ failure }) => failure)
  const passed = all.filter(({ small, large }) => !small.failure && !large.failure)
  const slowest = passed.toSorted((a, b) => b.large.ms - a.large.ms).slice(0, SLOWEST)
  const growing = passed.filter(growsBeyondJob).sort((a, b) => cpuOf(b.large) - cpuOf(a.large))
  const notRun = {
    commands: commandsNotRun(),
    pages: steps.PAGE_PATTERNS.filter((pattern) => steps.pathsOf(pattern).length === 0),
    routes: routesNotRun(large.operations, large.results),
  }
  const text = [
    'Times are in ms, on the small server and on the large one.\n',
    tableOf('the slowest', slowest),
    tableOf('CPU time grows faster than the output', growing),
    ...Object.entries(notRun).map(([kind, names]) => `Not run, ${kind}: ${names.join(', ')}\n`),
    ...failures.map(({ name, failure }) => `Failed: ${name}: ${failure.trim()}`),
  ].join('\n')
  return { passed: failures.length === 0, text, report: { steps: all, notRun } }
}

async function sweep(directory: string, upstream: Upstream, size: number) {
  mkdirSync(directory)
  const site = await startSite(directory, flags['node-flag'])
  console.log(`filling a server of size ${size}`)
  const [stage, spare] = await fill(site, upstream, size)
  await writeInputs(site, size)
  const values = { stage, spare, upstream: upstream.url }
  const isChosen = (name: string) => new RegExp(flags.match).test(name)
  const results: steps.Measured[] = []
  for (const [part, run] of Object.entries(PARTS)) {
    if (!flags.only.includes(part)) continue
    await untilQuiet(site.node)
    console.log(part)
    results.push(...(await Array.fromAsync(run({ site, values, isChosen }))))
  }
  const operations = await steps.operationsOf(site)
  await site.node.stop()
  return { results, operations }
}

function cpuOf({ serverCpuMs, commandCpuMs = 0 }: steps.Measured): number {
  return serverCpuMs + commandCpuMs
}

function growsBeyondJob({ small, large }): boolean {
  const outputGrowth = Math.max(1, large.bytes / small.bytes || 1)
  return ['serverCpuMs', 'commandCpuMs'].some((key) => {
    const factorMax = Math.max(GROWTH_MAX, 1.5 * outputGrowth)
    return large[key] - small[key] > NOISE_MS && large[key] > factorMax * small[key]
  })
}

function tableOf(title: string, pairs): string {
  const cells = ({ small, large }) =>
    ['ms', 'serverCpuMs', 'commandCpuMs'].map((key) =>
      key in large ? `${round(small[key])} → ${round(large[key])}` : '',
    )
  const rows = pairs.map((pair) => [pair.name, ...cells(pair)])
  return table([title, 'wait', 'server CPU', 'command CPU'], rows)
}

function commandsNotRun(): string[] {
  const namesOf = (command): string[] =>
    command.commands
      .filter((each) => !each._hidden)
      .flatMap((each) =>
        each.commands.length === 0
          ? each.name()
          : namesOf(each).map((it) => `${each.name()} ${it}`),
      )
  const isRun = (name: string) => COMMAND_LINES.some((line) => `${line} `.startsWith(`${name} `))
  return namesOf(defineProgram({}, () => {})).filter((name) => !isRun(name))
}

/** A route counts as run if a step has requested it, or an alias with the same summary. */
function routesNotRun(operations, results: readonly steps.Measured[]): string[] {
  const sent = new Set(results.flatMap(({ requests }) => requests.map((it) => it.split('?')[0])))
  const isRun = ({ method, path }) => {
    const pattern = new RegExp(`^${method} ${path.replace(/\{\w+}/g, '[^/]+')}$`)
    return sent.values().some((request) => pattern.test(request))
  }
  return [...Map.groupBy(operations, ({ summary }) => summary).values()]
    .filter((aliases) => !aliases.some(isRun))
    .map(([{ method, path }]) => `${method} ${path.replace('/api/v1', '')}`)
}
