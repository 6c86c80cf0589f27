/**
 * `npm run bench -- changes`: the CPU time that one change costs a server among 100 others of its
 * kind, and at the limit of that kind. `--only` chooses kinds, and can be repeated. Exit code 1 when
 * a change costs more than twice as much at the limit.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { FLAGS, type Outcome, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { threadsCpuMsOf } from './process.ts'
import { round, spreadOf, table, times, verdict } from './report.ts'
import { ADDITIONS, addAdvisories, deploySlice, range, type Site, startSite } from './sweep-data.ts'

const RATIO_MAX = 2
const FEW = 100
const BATCHES = 5
const BATCH_SIZE = 20
const MEASURED = BATCHES * BATCH_SIZE

/** The kinds from tokens on have no limit, so their numbers are those of a very large company. */
const LIMITS = {
  block: 10_000,
  grant: 10_000,
  dismissal: 5_000,
  exemption: 5_000,
  token: 5_000,
  user: 5_000,
  secret: 2_000,
  'trust rule': 1_000,
  repository: 500,
  blueprint: 500,
}

const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: Object.keys(LIMITS) } },
})

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () => unknownName(flags.only, Object.keys(LIMITS)),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string): Promise<Outcome> {
  const results = []
  for (const kind of flags.only) {
    const directory = join(scratch, kind)
    mkdirSync(directory)
    const site = await startSite(directory, flags['node-flag'])
    await addAdvisories(site, 100)
    await deploySlice(site)
    const limit = flags.quick ? 3 * FEW : LIMITS[kind]
    const add = (index: number) => ADDITIONS[kind](site, index)
    for (const index of range(FEW - MEASURED / 2)) await add(index)
    const fewMs = await cpuMsPerChange(site, add, FEW - MEASURED / 2)
    // Changes of these kinds conflict with each other.
    const atOnce = kind === 'repository' || kind === 'blueprint' ? 1 : 32
    await concurrently(range(limit - MEASURED).slice(FEW + MEASURED / 2), atOnce, add)
    const manyMs = await cpuMsPerChange(site, add, limit - MEASURED)
    await site.node.stop()
    console.log(`${kind}: ${round(fewMs)} ms among ${FEW}, ${round(manyMs)} ms among ${limit}`)
    results.push({ kind, limit, fewMs, manyMs, ratio: manyMs / fewMs })
  }
  const passed = results.every(({ ratio }) => ratio <= RATIO_MAX)
  const rows = results.map(({ kind, limit, fewMs, manyMs, ratio }) => {
    return [kind, `${limit}`, round(fewMs), round(manyMs), times(ratio)]
  })
  const text = [
    table(['one more', 'limit', `among ${FEW}, CPU ms`, 'at the limit, CPU ms', 'ratio'], rows),
    `Each at most ${times(RATIO_MAX)}: ${verdict(passed)}`,
  ].join('\n')
  return { passed, text, report: { results } }
}

/** Takes the median of some batches, so that background work after the filling does not count. */
async function cpuMsPerChange({ node }: Site, add, firstIndex: number): Promise<number> {
  const samples = []
  for (const batch of range(BATCHES)) {
    const startMs = threadsCpuMsOf(node.process.pid)
    for (const at of range(BATCH_SIZE)) await add(firstIndex + batch * BATCH_SIZE + at)
    samples.push((threadsCpuMsOf(node.process.pid) - startMs) / BATCH_SIZE)
  }
  return spreadOf(samples).median
}
