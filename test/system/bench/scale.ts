/**
 * `npm run bench -- scale`: fills a node with two million files (`--files`) by `aether import`, and
 * compares it with a node that has only what the requests need. Start and idle memory are compared
 * with an empty one.
 *
 * `--copy` imports only the small node, and generates the full node from its entries, which takes
 * minutes instead of an hour (see `scale-copy.ts`).
 * `--data <directory>` keeps both filled nodes, and continues an interrupted fill. Measurements run
 * on clones, so each run starts from the same data.
 * `--only fill` measures nothing else. `--only <job>`, which can be repeated, measures what the
 * directory has without filling it further, and `--only all` does so with all jobs.
 * `--no-idle` skips the measurements of idle memory, which wait for four minutes.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { LAUNCHER, startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench, unknownName } from './bench.ts'
import { describeMachine } from './machine.ts'
import { round, table, times, verdict } from './report.ts'
import { cloneNode, copyTeams } from './scale-copy.ts'
import { baseFiles, FILES_PER_TEAM, teamsFor } from './scale-data.ts'
import {
  type Fill,
  fill,
  makePartsDirectory,
  readFill,
  storedFiles,
  untilIndexed,
} from './scale-fill.ts'
import { agent, FIRST_BACKUP, JOBS, PREVIEWS, type Row, SECOND_BACKUP } from './scale-jobs.ts'
import { type Memory, memoryOf, mostOf, withPeak } from './scale-memory.ts'
import type { Server } from './server.ts'

const FILES_PER_S_MIN = 1_000

/** Without mapped files. It leaves room within the chart's limit of 1 GiB. */
const MEMORY_MB_MAX = 700

/** The time of a cleanup preview, in first backups. */
const PREVIEW_RATIO_MAX = 2

/** What a second backup may add: this many times what was deployed, and a table of contents. */
const ADDED_RATIO_MAX = 2
const ADDED_MB_EXTRA = 1

/** The time of a second backup, in first backups, from this many files on. */
const SECOND_RATIO_MAX = 0.05
const SECOND_RATIO_FILES = 2_000_000

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    files: { type: 'string' },
    copy: { type: 'boolean', default: false },
    'no-idle': { type: 'boolean', default: false },
    data: { type: 'string' },
    only: { type: 'string', multiple: true, default: [] },
  },
})
const files = Number(flags.files ?? (flags.quick ? 20_000 : 2_000_000))
const versions = flags.quick ? 500 : 5_000
const smallFiles = baseFiles(versions) + FILES_PER_TEAM
const nodeFlags = flags['node-flag']
/** The launcher sets up `malloc`, so memory is measured with it unless Node gets flags. */
const program = nodeFlags.length === 0 ? [LAUNCHER] : undefined
const isWanted = (name: string) => flags.only.length === 0 || flags.only.includes(name)
const jobs = Object.entries(JOBS).filter(([name]) => isWanted(name) || flags.only.includes('all'))

/** The node has given back what it does not need by then. */
const IDLE_MS = flags.quick ? 3_000 : 60_000

process.exitCode = await runBench({
  flags,
  packages: {},
  lack: () =>
    unknownName(flags.only, ['fill', 'all', ...Object.keys(JOBS)]) ??
    (files >= smallFiles ? undefined : `--files takes a number from ${smallFiles} on`),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  const [small, full] = ['small', 'full'].map((name) => resolve(flags.data ?? scratch, name))
  running.push({ close: async () => agent.destroy() })
  const source = makePartsDirectory(scratch)
  process.once('exit', () => rmSync(source, { recursive: true, force: true }))
  if (isWanted('fill')) {
    await fillNode(small, source, smallFiles)
    if (flags.copy) await copyTeams(small, full, teamsFor(files, versions))
    else await fillNode(full, source, files)
  }
  const filled = readFill(full)
  if (filled.files < smallFiles) throw new Error(`${full} is not filled yet: add --only fill`)
  // The figures of an earlier fill say nothing about this run.
  const isFast = !isWanted('fill') || filled.files / filled.importSeconds >= FILES_PER_S_MIN
  const lines = isWanted('fill')
    ? [...describeFill(filled), `At least ${FILES_PER_S_MIN} files/s: ${verdict(isFast)}`]
    : []
  if (jobs.length === 0) return { passed: isFast, text: lines.join('\n'), report: { filled } }
  const empty = join(scratch, 'empty')
  const [smallClone, fullClone] = [small, full].map((each) => cloneNode(each, scratch))
  await settle(empty)
  await settle(fullClone)
  const starts = [await measureStart(empty), await measureStart(fullClone)]
  const works = [await measureJobs(smallClone, scratch), await measureJobs(fullClone, scratch)]
  const [few, many] = [0, 1].map((at) => ({
    rows: [starts[at].row, ...works[at].rows],
    memory: { ...starts[at].memory, ...works[at].memory },
  }))
  const heads = ['small, ms', 'full, ms', 'small, CPU ms', 'full, CPU ms', 'CPU, full to small']
  const rows = few.rows.map(({ name, ms, cpuMs }, at) => {
    const other = many.rows[at]
    const ratio = cpuMs > 0 ? times(other.cpuMs / cpuMs) : ''
    return [name, ...[ms, other.ms, cpuMs, other.cpuMs].map(precise), ratio]
  })
  const memory = Object.keys(few.memory).map((name) => [
    name,
    ...[few, many].flatMap(({ memory: { [name]: it } }) => [round(it.ownMB), round(it.mappedMB)]),
  ])
  const bars = barsOf(many.rows, many.memory)
  lines.push(
    table([`${smallFiles} and ${storedFiles(filled)} files`, ...heads], rows),
    table(['memory, MB', 'small, own', 'small, mapped', 'full, own', 'full, mapped'], memory),
    ...bars.map(({ text, isMet }) => `${text}: ${verdict(isMet)}`),
  )
  return {
    passed: isFast && bars.every(({ isMet }) => isMet),
    text: lines.join('\n'),
    report: { filled, small: few, full: many },
  }
}

function barsOf(rows: readonly Row[], memory: Readonly<Record<string, Memory>>) {
  const { ownMB } = mostOf(Object.values(memory))
  const bars = [
    {
      text: `At most ${MEMORY_MB_MAX} MB without mapped files (${round(ownMB)})`,
      isMet: ownMB <= MEMORY_MB_MAX,
    },
  ]
  const backup = rows.find(({ name }) => name === FIRST_BACKUP)
  const second = rows.find(({ name }) => name === SECOND_BACKUP)
  if (backup === undefined || second === undefined) return bars
  bars.push(...secondBackupBars(backup, second))
  // In a small repository the start of the command takes most of the time.
  if (flags.quick) return bars
  for (const { name, ms } of rows.filter((row) => PREVIEWS.includes(row.name))) {
    const ratio = ms / backup.ms
    const text = `${name}: within ${PREVIEW_RATIO_MAX} times a first backup (${times(ratio)})`
    bars.push({ text, isMet: ratio <= PREVIEW_RATIO_MAX })
  }
  return bars
}

function secondBackupBars(first: Row, second: Row) {
  const [firstMB, addedMB] = [first, second].map(({ backup }) => backup.addedBytes / 1e6)
  const deployedMB = second.backup.deployedBytes / 1e6
  const [firstCpuMs, secondCpuMs] = [first, second].map((it) => it.cpuMs + it.backup.commandCpuMs)
  const ratio = second.ms / first.ms
  const sizes = `${addedMB.toFixed(2)} MB for ${deployedMB.toFixed(2)} MB; the first has ${round(firstMB)} MB`
  const ratios = `${ratio.toFixed(3)}×; CPU of node and command ${(secondCpuMs / firstCpuMs).toFixed(3)}×`
  const bytesBar = {
    text: `A second backup adds at most ${ADDED_RATIO_MAX} times what was deployed, plus ${ADDED_MB_EXTRA} MB (${sizes})`,
    isMet: addedMB <= ADDED_RATIO_MAX * deployedMB + ADDED_MB_EXTRA,
  }
  const timeBar = {
    text: `A second backup takes at most ${SECOND_RATIO_MAX} times a first backup (${ratios})`,
    isMet: ratio <= SECOND_RATIO_MAX,
  }
  if (files >= SECOND_RATIO_FILES) return [bytesBar, timeBar]
  console.log(`second backup against the first, without a bar at this size: ${ratios}`)
  return [bytesBar]
}

/** With default settings. `runBench` stops it if nobody else does. */
async function start(directory: string): Promise<{ node: Server; row: Row }> {
  mkdirSync(directory, { recursive: true })
  // The command finds the administrator's token there, by the node's address, which changes.
  process.env['XDG_CONFIG_HOME'] = directory
  const startMs = performance.now()
  const node = await startAether({
    directory,
    core: 'any',
    flags: ['--new-admin-token'],
    nodeFlags,
    program,
  })
  const ms = performance.now() - startMs
  return { node, row: { name: 'start (small: empty)', ms, cpuMs: node.process.cpuMs() } }
}

async function fillNode(directory: string, source: string, wanted: number): Promise<void> {
  if (storedFiles(readFill(directory)) >= wanted) return
  const { node } = await start(directory)
  await fill(node, { directory, source, files: wanted, versions, nodeFlags })
  await node.stop()
}

/** Creates the node, or lets it finish what an interrupted run has left to index. */
async function settle(directory: string): Promise<void> {
  const { node } = await start(directory)
  await untilIndexed(node)
  await node.stop()
}

async function measureStart(directory: string) {
  const { node, row } = await start(directory)
  const memory = await idleMemoryOf(node, 'idle after the start (small: empty)')
  await node.stop()
  return { row, memory }
}

async function measureJobs(directory: string, scratch: string) {
  const { node } = await start(directory)
  const site = { node, nodeFlags, scratch, versions, files: storedFiles(readFill(directory)) }
  const rows: Row[] = []
  const peaks: Record<string, Memory> = {}
  for (const [name, job] of jobs) {
    console.log(`${name} with ${site.files} files`)
    const { result, peak } = await withPeak(node.process.pid, () => job(site))
    for (const row of result)
      console.log(`  ${row.name}: ${precise(row.ms)} ms, ${precise(row.cpuMs)} ms of CPU`)
    rows.push(...result)
    peaks[`the most during ${name}`] = peak
  }
  const memory = { ...peaks, ...(await idleMemoryOf(node, 'idle after the jobs')) }
  await node.stop()
  return { rows, memory }
}

async function idleMemoryOf({ process: { pid } }: Server, name: string) {
  if (flags['no-idle']) return {}
  await sleep(IDLE_MS)
  return { [name]: memoryOf(pid) }
}

function describeFill(filled: Fill): string[] {
  const each = (seconds: number) => round((1e6 * seconds) / filled.files)
  const { files: count, importSeconds, indexSeconds, commandPeakMB, nodePeakMB } = filled
  return [
    `Importing ${count} files: ${round(importSeconds)} s, ${round(count / importSeconds)} files/s. ` +
      `Indexing what was left: ${round(indexSeconds)} s.`,
    `CPU µs/file: command ${each(filled.commandCpuSeconds)}, node ${each(filled.nodeCpuSeconds)}, ` +
      `indexes ${each(filled.indexCpuSeconds)}.`,
    `The most memory: command ${round(commandPeakMB)} MB, node ${round(nodePeakMB)} MB without mapped files.`,
  ]
}

function precise(ms: number): string {
  return ms < 1 ? ms.toFixed(3) : round(ms)
}
