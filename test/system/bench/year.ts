/**
 * `npm run bench -- year`: a team's year on one node, once with default settings and once with
 * retention rules. Exit code 1 when disk, memory, start time or CPU per request grows faster than
 * live content, when idle memory grows by more than a fifth, or when deleted files keep their space
 * for five minutes on a busy node. Takes about two hours and 20 GB. `--builds` sets the builds of a
 * month, to which the rest is proportional, and `--only` chooses `defaults` or `rules`.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { round, table, times, verdict } from './report.ts'
import { type Month, Year } from './year-run.ts'

/** Ten builds on each working day. */
const BUILDS_PER_MONTH = 210
const MODULES = 30
const MONTHS = 12
const SETTINGS = ['defaults', 'rules']

/** The first month fills the caches, the trash and the compiler's code space. */
const BASELINE_MONTH = 2

const MEMORY_GROWTH_MAX = 1.2
const FREED_MS_MAX = 5 * 60_000

type Row = Month & { readonly memoryBytes: number; readonly startCpuMs: number }

/** Each figure may grow as live content does, times its allowance for the noise of measuring. */
const FIGURES = [
  { title: 'disk MB', noise: 1.2, of: (row: Row) => row.disk.bytes / 1e6 },
  { title: 'memory MB', noise: 1.2, of: (row: Row) => row.memoryBytes / 1e6 },
  { title: 'heap MB', noise: 1.2, of: (row: Row) => row.heapBytes / 1e6 },
  { title: 'start CPU ms', noise: 1.5, of: (row: Row) => row.startCpuMs },
  { title: 'SNAPSHOT CPU ms', noise: 1.5, of: (row: Row) => row.snapshot.cpuMs },
  { title: 'release CPU ms', noise: 1.5, of: (row: Row) => row.release.cpuMs },
  { title: 'metadata CPU µs', noise: 1.5, of: (row: Row) => 1_000 * row.metadata.cpuMs },
]

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    only: { type: 'string', multiple: true, default: SETTINGS },
    builds: { type: 'string' },
    'cache-bytes': { type: 'string' },
    /** A directory for heap snapshots of the second and the last month, to find a leak. */
    snapshots: { type: 'string' },
  },
})

const builds = Number(flags.builds ?? (flags.quick ? 4 : BUILDS_PER_MONTH))
const size = { modules: MODULES, builds, releases: Math.ceil(builds / 2), libraries: 20 + builds }

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () => unknownName(flags.only, SETTINGS),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const years = []
  for (const settings of flags.only) years.push(await runYear(scratch, settings, running))
  const checks = years.flatMap(checksOf)
  const rows = checks.map(({ title, value, bar, passed }) => [title, value, bar, verdict(passed)])
  return {
    passed: checks.every(({ passed }) => passed),
    text: `\n${table([`month ${MONTHS} against month ${BASELINE_MONTH}`, '', 'bar', ''], rows)}`,
    report: { size, years, checks },
  }
}

async function runYear(directory: string, settings: string, running: Running) {
  const cacheBytesMax = flags['cache-bytes'] && Number(flags['cache-bytes'])
  const year = await Year.begin({ directory, size, hasRules: settings === 'rules', cacheBytesMax })
  running.push(year)
  const heads = [settings, 'live MB', ...FIGURES.map(({ title }) => title)]
  console.log(`\n${heads.join('  ')}`)
  const months: Row[] = []
  for (let number = 1; number <= MONTHS; number++) {
    const month = await year.month()
    await year.backUp()
    const memoryBytes = await year.idleMemoryBytes()
    const row = { ...month, memoryBytes, startCpuMs: await year.node.startCpuMs() }
    months.push(row)
    const cells = [
      `${number}`,
      ...[row.liveBytes / 1e6, ...FIGURES.map(({ of }) => of(row))].map(round),
    ]
    console.log(cells.map((cell, at) => cell.padStart(heads[at].length)).join('  '))
    if (flags.snapshots && (number === BASELINE_MONTH + 1 || number === MONTHS)) {
      await year.node.control(
        'snapshot',
        join(flags.snapshots, `${settings}-${number}.heapsnapshot`),
      )
    }
  }
  const freedMs = await year.freeWhileBusy(['chunks', 'values'], FREED_MS_MAX)
  await year.close()
  return { settings, months, freedMs }
}

function checksOf({ settings, months, freedMs }: Awaited<ReturnType<typeof runYear>>) {
  const growthOf = (of: (row: Row) => number) => of(months.at(-1)) / of(months[BASELINE_MONTH - 1])
  const growth = (title: string, ratio: number, bar: number) => ({
    title: `${settings}: ${title}`,
    value: times(ratio),
    bar: `≤ ${times(bar)}`,
    passed: ratio <= bar,
  })
  const live = Math.max(
    1,
    growthOf(({ liveBytes }) => liveBytes),
  )
  const memory = growthOf(({ memoryBytes }) => memoryBytes)
  return [
    ...FIGURES.map(({ title, noise, of }) => growth(title, growthOf(of), noise * live)),
    growth('idle memory, whatever the content', memory, MEMORY_GROWTH_MAX),
    ...['large', 'small'].map((kind, at) => ({
      title: `${settings}: deleted ${kind} files are freed on a busy node`,
      value: `${round(freedMs[at] / 1_000)} s`,
      bar: `≤ ${FREED_MS_MAX / 1_000} s`,
      passed: freedMs[at] <= FREED_MS_MAX,
    })),
  ]
}
