/**
 * `npm run bench -- company`: the CPU time that a company costs a server, with its background jobs.
 * At its usual size, it has 50 modules and a service with 500 versions, all under Spring Boot's
 * parent. It is also measured at ten times that size, except with `--quick`.
 *
 * `--server` chooses among `aether`, `0.12.0` and `nexus`. The default is the first two. `--only`
 * chooses among `modules`, `pages`, `cleanup` and `wanted`; the cleanup covers what the first two
 * have deployed. `--size` sets the factor. All three can be repeated.
 * Nexus first takes deploys until its rate stops rising, which takes five to ten minutes.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { globSync, mkdirSync } from 'node:fs'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import { PREVIOUS_RELEASE } from '../../../src/base/previous-release.ts'
import { savedToken } from '../../../src/cli/session/kept-tokens.ts'
import { run } from '../../maven/compare/fixture.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { BOOT, deployRoot } from './company-data.ts'
import * as jobs from './company-jobs.ts'
import { describeMachine } from './machine.ts'
import { startNexusRepository } from './nexus.ts'
import { Deploys } from './replay-deploys.ts'
import { round, table, times, verdict } from './report.ts'
import { fetchBytes } from './server.ts'
import { fetchClassPath, LIBRARIES } from './spring-services.ts'
import { warmUntilSteady } from './warm-up.ts'

const BASELINE = PREVIOUS_RELEASE
const JOBS = {
  modules: jobs.modules,
  pages: jobs.pages,
  cleanup: jobs.cleanup,
  wanted: jobs.wanted,
}

const MODULE_RATIO_MAX = 2
const NEXUS_RATIO_MAX = 0.5
const CLEANUP_RATIO_MAX = 1.2
const PAGE_RATIO_MAX = 2
const WANTED_RATIO_MAX = 12
const WANTED_MB_MAX = 400

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    server: { type: 'string', multiple: true, default: ['aether', BASELINE] },
    only: { type: 'string', multiple: true, default: Object.keys(JOBS) },
    size: { type: 'string', multiple: true },
  },
})
const sizes = flags.size?.map(Number) ?? (flags.quick ? [1] : [1, 10])

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven' },
  lack: () =>
    unknownName(flags.only, Object.keys(JOBS)) ??
    unknownName(flags.server, ['aether', BASELINE, 'nexus']),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const jars = (await fetchClassPath(BOOT)).map((path) => relative(LIBRARIES, path))
  const upstream = await Upstream.start()
  running.push(upstream)
  upstream.serve(LIBRARIES)
  const results: Record<string, jobs.Figures> = {}
  for (const size of sizes) {
    for (const name of flags.server) {
      const directory = join(scratch, `${name}-${size}`)
      mkdirSync(directory)
      const site = await (name === 'nexus' ? nexusSite : aetherSite)(
        name,
        size,
        directory,
        upstream,
      )
      running.push({ close: () => site.server.stop() })
      // Builds have cached the parent and the libraries.
      for (const path of [...globSync('**/*.pom', { cwd: LIBRARIES }), ...jars]) {
        await fetchBytes(site.server, `/repository/public/${path}`)
      }
      await deployRoot(site.server, size)
      await jobs.untilIndexed(site)
      const figures = {}
      for (const [job, work] of Object.entries(JOBS)) {
        if (!flags.only.includes(job)) continue
        console.log(`${job} on ${name} at size ${size}`)
        const measured = await work(site)
        for (const [title, value] of Object.entries(measured))
          console.log(`  ${title}: ${round(value)}`)
        Object.assign(figures, measured)
      }
      results[`${name} ×${size}`] = figures
      await running.pop().close()
    }
  }
  const columns = Object.values(results)
  const names = new Set(columns.flatMap(Object.keys))
  const rows = [...names].map((name) => [
    name,
    ...columns.map((figures) => (name in figures ? round(figures[name]) : '')),
  ])
  const bars = barsOf(results)
  const lines = bars.map(({ title, value, max }) => {
    return `${title}: ${times(value)}, at most ${times(max)}: ${verdict(value <= max)}`
  })
  return {
    passed: bars.every(({ value, max }) => value <= max),
    text: [table(['CPU time', ...Object.keys(results)], rows), ...lines].join('\n'),
    report: results,
  }
}

/** Returns the bars whose figures were measured. */
function barsOf(results: Record<string, jobs.Figures>) {
  const columns = ['aether ×1', 'aether ×10', `${BASELINE} ×10`, 'nexus ×10']
  const [usual = {}, large = {}, old = {}, nexus = {}] = columns.map((name) => results[name])
  const { PACED, PACED_ALONE, CLEANUP, WANTED_CPU, WANTED_MEMORY, PAGES, PAGE_VERSIONS } = jobs
  const bars = [
    ['A module, to one without a parent', large[PACED] / large[PACED_ALONE], MODULE_RATIO_MAX],
    ['A module, to Nexus', large[PACED] / nexus[PACED], NEXUS_RATIO_MAX],
    [`The first cleanup, to ${BASELINE}`, large[CLEANUP] / old[CLEANUP], CLEANUP_RATIO_MAX],
    ...PAGES.map(([title]) => [
      `${title}, to ${PAGE_VERSIONS} versions`,
      large[`${title}, ms`] / large[`${title} with ${PAGE_VERSIONS} versions, ms`],
      PAGE_RATIO_MAX,
    ]),
    ['mirror wanted, to the usual size', large[WANTED_CPU] / usual[WANTED_CPU], WANTED_RATIO_MAX],
    [`Its memory, to ${WANTED_MB_MAX} MB`, large[WANTED_MEMORY] / WANTED_MB_MAX, 1],
  ]
  return bars
    .map(([title, value, max]) => ({ title, value, max }))
    .filter(({ value }) => !Number.isNaN(value))
}

async function aetherSite(name: string, size: number, directory: string, upstream: Upstream) {
  const launcher =
    name === BASELINE ? join(unpackReleasedProgram(name, directory), 'bin/aether.mjs') : LAUNCHER
  const program = [process.execPath, ...flags['node-flag'], launcher]
  const start = () => startAether({ directory, core: 'any', program })
  const server = await start()
  const token = savedToken(server.origin, process.env)
  const env = { ...process.env, AETHER_SERVER: server.origin, AETHER_TOKEN: token }
  await run(process.execPath, [launcher, 'repo', 'add', 'central', '--url', upstream.url], { env })
  const restart = async () => {
    await site.server.stop()
    site.server = await start()
  }
  const site: jobs.Site = {
    server,
    size,
    directory,
    children: 0,
    aether: { launcher, token, restart },
  }
  return site
}

async function nexusSite(_: string, size: number, directory: string, upstream: Upstream) {
  const server = await startNexusRepository({ upstreamUrl: upstream.url })
  if (!flags.quick) await warmUntilSteady(new Deploys(server))
  return { server, size, directory, children: 0 }
}
