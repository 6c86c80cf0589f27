/**
 * `npm run bench -- routing`: requests through the router to a JavaScript slice, and to a program
 * that speaks HTTP/1 as those in jars do; beside HAProxy, and beside moleculer-web with an action
 * in another process. The one in the middle has a core to itself; everything else is on the other
 * core. Rates are held against each other for equal processor time of the one in the middle, since
 * others may use the machine too. Exit code 1 when a bar is missed, 2 when the machine lacks
 * something.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FLAGS, type Outcome, runBench } from './bench.ts'
import { type Place, startHaproxy, startNginx, startRouter, startSlice } from './contenders.ts'
import { describeMachine } from './machine.ts'
import { startMoleculerWeb } from './moleculer-web.ts'
import { comeFirst, SERVER_CORE } from './process.ts'
import { asPrinted, ratioText, round, spreadOf, table, times, verdict } from './report.ts'
import { type Measured, measureLoad } from './wrk.ts'

/** V8 goes on compiling for some seconds of load. */
const FULL = { rounds: 9, durationS: 1, warmS: 5 }
/** Shows that everything runs; too short to tell how fast. */
const QUICK = { rounds: 1, durationS: 1, warmS: 1 }

const CONNECTIONS = 64

/** The least parts of the other's rate, and the most that the router adds to the slowest of 100 requests. */
const BARS = {
  slice: { haproxy: 0.7, moleculerWeb: 2 },
  jar: { haproxy: 0.45, moleculerWeb: 1.3 },
  addedMs: 2,
}

/** With 16 connections a thousand requests a second. */
const PACED = { script: 'paced', args: ['16'], path: '/shop/', connections: 16 } as const

const { values: flags } = parseArgs({ options: FLAGS })
const { rounds, durationS, warmS } = flags.quick ? QUICK : FULL

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', haproxy: 'haproxy', wrk: 'wrk' },
  machine: describeMachine,
  measure,
})

async function measure(scratch: string): Promise<Outcome> {
  // This program and all that it starts come before whatever else runs on this machine.
  writeFileSync('/proc/self/autogroup', '-10')
  const moleculerWeb = await startMoleculerWeb(join(scratch, 'moleculer'))
  const slice = await compare(await startSlice(scratch), moleculerWeb, scratch)
  const jar = await compare(await startNginx(scratch), moleculerWeb, scratch)
  const rows = [judge('a JavaScript slice', slice, BARS.slice), judge('a jar', jar, BARS.jar)]
  const added = await measureAdded(scratch)
  const heads = ['to', 'router', 'HAProxy', '', '', 'moleculer-web', '', '']
  const text = `requests in a second of processor time\n${table(
    heads,
    rows.map(({ cells }) => cells),
  )}\n${added.text}`
  const passed = added.passed && rows.every((row) => row.passed)
  return { passed, text, report: { slice, jar, added } }
}

/** Requests in a second of processor time, in each round. */
type Round = { readonly ours: number; readonly haproxy: number; readonly moleculerWeb: number }

async function compare(
  program: Place,
  moleculerWeb: Place,
  scratch: string,
): Promise<readonly Round[]> {
  const [router, haproxy] = [await startRouter(program), await startHaproxy(scratch, program)]
  const load = { script: 'get', path: '/shop/', connections: CONNECTIONS } as const
  const rate = async (place: Place) => {
    const { requestsPerSecond, serverCpu } = await measureLoad(place, load, durationS)
    return requestsPerSecond / serverCpu
  }
  for (const place of [router, haproxy, moleculerWeb]) await measureLoad(place, load, warmS)
  const measured: Round[] = []
  for (let round = 0; round < rounds; round++) {
    const [ours, theirs] = [await rate(router), await rate(haproxy)]
    measured.push({ ours, haproxy: theirs, moleculerWeb: await rate(moleculerWeb) })
  }
  await Promise.all([router, haproxy].map((each) => each.process.stop()))
  return measured
}

function judge(
  to: string,
  measured: readonly Round[],
  bars: Readonly<Record<'haproxy' | 'moleculerWeb', number>>,
): { readonly passed: boolean; readonly cells: readonly string[] } {
  const rate = (name: keyof Round) => round(spreadOf(measured.map((it) => it[name])).median)
  const against = (name: keyof typeof bars) => {
    const ratio = spreadOf(measured.map((it) => it.ours / it[name]))
    const passed = asPrinted(ratio) >= bars[name]
    const bar = `≥ ${times(bars[name])}: ${verdict(passed)}`
    return { passed, cells: [rate(name), ratioText(ratio), bar] }
  }
  const [haproxy, moleculerWeb] = [against('haproxy'), against('moleculerWeb')]
  return {
    passed: haproxy.passed && moleculerWeb.passed,
    cells: [to, rate('ours'), ...haproxy.cells, ...moleculerWeb.cells],
  }
}

/** What the router adds at a thousand requests a second, where no other program makes a request wait. Medians of all runs. */
async function measureAdded(scratch: string): Promise<{ passed: boolean; text: string }> {
  const program = await startNginx(scratch)
  // Waits for its core as the router does.
  const [router, direct] = [await startRouter(program), await startNginx(scratch, SERVER_CORE)]
  await measureLoad(router, { ...PACED, script: 'get' }, warmS)
  for (const pid of [process.pid, ...[program, router, direct].map((it) => it.process.pid)]) {
    comeFirst(pid)
  }
  const runs: (readonly [through: number, direct: number])[] = []
  const p99Of = ({ p99Ms }: Measured) => p99Ms
  for (let round = 0; round < rounds; round++) {
    const through = p99Of(await measureLoad(router, PACED, durationS))
    runs.push([through, p99Of(await measureLoad(direct, PACED, durationS))])
  }
  const [through = 0, alone = 0] = [0, 1].map(
    (at) => spreadOf(runs.map((run) => run[at] ?? 0)).median,
  )
  const passed = through - alone <= BARS.addedMs
  const figures = `at 1,000 requests/s the slowest of 100 takes ${through.toFixed(2)} ms, and ${alone.toFixed(2)} ms without the router`
  return { passed, text: `${figures}; at most ${BARS.addedMs} more: ${verdict(passed)}` }
}
