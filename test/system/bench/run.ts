/**
 * `npm run bench -- node`: how fast and how small one node is, beside nginx and Nexus on the same
 * machine in the same run. One core serves, the other one sends. Takes 25 minutes and 40 GB at
 * most. Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { execFileSync } from 'node:child_process'
import { mkdirSync, statfsSync } from 'node:fs'
import { cpus } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { COMPARISONS, compare } from './comparison.ts'
import { measureStart, measureStreams } from './footprint.ts'
import { measureServices } from './footprint-services.ts'
import { describeMachine } from './machine.ts'
import { startNexusRepository } from './nexus.ts'
import { nginxVersion } from './nginx.ts'
import { LOAD_CORE, SERVER_CORE } from './process.ts'
import {
  type ComparisonRow,
  comparisonRow,
  type FootprintRow,
  footprintRow,
  ratioText,
  renderTables,
  round,
} from './report.ts'
import type { Contender } from './server.ts'

/** V8 goes on compiling for some ten seconds of load, which is nothing in the life of a server. */
const FULL = {
  ...{ warmRuns: 5, pairs: 7, durationS: 3 },
  ...{ starts: 5, clients: 64, bytesPerClient: 200e6 },
}
/** Shows that everything runs; too short to tell how fast. */
const QUICK = {
  ...{ warmRuns: 1, pairs: 3, durationS: 2 },
  ...{ starts: 3, clients: 64, bytesPerClient: 20e6 },
}

/** 13 GB of parallel uploads, some 10 GB from each server's other runs; everything is deleted at the end. */
const FREE_BYTES = 40e9

const DISK_RATE = fileURLToPath(new URL('./disk-rate.ts', import.meta.url))

const FOOTPRINTS = {
  start: { title: 'starts', work: measureStart },
  services: { title: 'a Spring service that uses all services', work: measureServices },
  streams: { title: 'large files, many at once', work: measureStreams },
}
const NAMES = [...COMPARISONS.map((each) => each.name), ...Object.keys(FOOTPRINTS)]

const { values: flags } = parseArgs({
  options: { ...FLAGS, only: { type: 'string', multiple: true, default: [] } },
})

const options = flags.quick ? QUICK : FULL

process.exitCode = await runBench({
  flags,
  packages: { nginx: 'nginx', wrk: 'wrk', taskset: 'util-linux', mvn: 'maven' },
  lack: () => unknownName(flags.only, NAMES) ?? lackOfRoom(),
  machine: () => ({ ...describeMachine(), nginx: `nginx ${nginxVersion()}` }),
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // This program and its clients must not take time from the server.
  execFileSync('taskset', ['-acp', String(LOAD_CORE), String(process.pid)], { stdio: 'ignore' })
  const nodeFlags = flags['node-flag']
  let started: Contender | undefined
  const nexus = async () => {
    started ??= await startNexusRepository({ core: SERVER_CORE })
    return started
  }
  running.push({ close: async () => started?.stop() })
  const comparisons: ComparisonRow[] = []
  for (const comparison of COMPARISONS) {
    if (!isChosen(comparison.name)) continue
    console.log(`… ${comparison.title}, beside ${comparison.peer}`)
    const pairs = await compare(comparison, scratch, { ...options, nodeFlags, nexus })
    const row = comparisonRow(comparison, pairs)
    console.log(`  ${round(row.aether.rate)} ${row.unit}, ${ratioText(row.ratio)}`)
    comparisons.push(row)
  }
  await started?.stop()
  const footprints: FootprintRow[] = []
  for (const [name, { title, work }] of Object.entries(FOOTPRINTS)) {
    if (!isChosen(name)) continue
    console.log(`… ${title}`)
    footprints.push(...(await work(scratch, { ...options, nodeFlags })).map(footprintRow))
  }
  const diskRate = isChosen('put') ? measureDisk(scratch) : undefined
  return {
    passed: [...comparisons, ...footprints].every((row) => row.passed),
    text: `\n${renderTables(comparisons, footprints)}${diskText(diskRate)}`,
    report: { options, comparisons, footprints, diskRate },
  }
}

/** Files of 1 MB a second. */
function measureDisk(scratch: string): number {
  const directory = join(scratch, 'disk')
  mkdirSync(directory)
  const output = execFileSync(
    process.execPath,
    [DISK_RATE, directory, String(options.durationS)],
    // As many threads for files as a node has.
    { env: { ...process.env, UV_THREADPOOL_SIZE: '16' }, encoding: 'utf8' },
  )
  return Number(output)
}

function diskText(rate: number | undefined): string {
  if (rate === undefined) return ''
  return `\nThe disk by itself takes ${round(rate)} synced files of 1 MB a second: no PUT can be faster.\n`
}

function isChosen(name: string): boolean {
  return flags.only.length === 0 || flags.only.includes(name)
}

function lackOfRoom(): string | undefined {
  if (cpus().length <= Math.max(SERVER_CORE, LOAD_CORE)) {
    return 'the server and its clients need a core each; this machine has one'
  }
  const disk = statfsSync(flags.directory)
  if (!flags.quick && disk.bavail * disk.frsize < FREE_BYTES) {
    return `${flags.directory} needs ${FREE_BYTES / 1e9} GB free; choose another with --directory`
  }
  return undefined
}
