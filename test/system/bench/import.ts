/**
 * `npm run bench -- import`: copies 100,000 small files (`--files`) from a directory, and migrates
 * 5,000 (`--nexus-files`) from a real Nexus beside the time in which that lists and sends them to a
 * client that drops them.
 * Exit code 1 when a bar is missed, 2 when the machine lacks something.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { concurrently } from '../../../src/base/concurrently.ts'
import { NEXUS_ADMIN, type Nexus, startNexus } from '../../support/fixture/nexus.ts'
import { startAether } from './aether.ts'
import { FLAGS, type Outcome, type Running, runBench } from './bench.ts'
import { runCommand } from './command.ts'
import { describeMachine } from './machine.ts'
import { round, table, verdict } from './report.ts'
import type { Server } from './server.ts'

/** Of the rate of Nexus alone, which then does not have to share the machine with the node. */
const RATE_RATIO_MIN = 0.8
const DIRECTORY_FILES_PER_S_MIN = 1_000
const COMMAND_MB_MAX = 400

/** As many as `aether import` opens. */
const CONNECTIONS = 6
const FILE_BYTES = 2_000
const VERSIONS = 50

const { values: flags } = parseArgs({
  options: {
    ...FLAGS,
    files: { type: 'string' },
    'nexus-files': { type: 'string' },
    'directory-only': { type: 'boolean' },
  },
})
const files = Number(flags.files ?? (flags.quick ? 10_000 : 100_000))

/** Nexus takes most of a minute of processor time for each thousand, with its listings. */
const nexusFiles = Number(flags['nexus-files'] ?? (flags.quick ? 1_000 : 5_000))

process.exitCode = await runBench({
  flags,
  packages: { mvn: 'maven' },
  lack: () => (Math.min(files, nexusFiles) >= 100 ? undefined : 'name at least 100 files'),
  machine: describeMachine,
  measure,
})

async function measure(scratch: string, running: Running): Promise<Outcome> {
  // A node keeps its administrator's token there.
  process.env['XDG_CONFIG_HOME'] = scratch
  const node = await startAether({ directory: scratch, core: 'any' })
  running.push({ close: () => node.stop() })
  const fromDirectory = await measureImport('from a directory', node, files, [
    'import',
    writeFiles(scratch),
  ])
  const fromNexus = flags['directory-only'] ? undefined : await measureNexus(scratch, node, running)
  const steps = [fromDirectory, ...(fromNexus?.steps ?? [])]
  const rate = files / fromDirectory.seconds
  const bars = [
    { text: `From a directory ${round(rate)} files/s`, passed: rate >= DIRECTORY_FILES_PER_S_MIN },
    {
      text: `The command needs at most ${COMMAND_MB_MAX} MB`,
      passed: steps.every(({ commandMB }) => commandMB <= COMMAND_MB_MAX),
    },
    ...(fromNexus?.bars ?? []),
  ]
  const heads = ['seconds', 'command, CPU µs/file', 'node, CPU µs/file', 'command, MB', 'node, MB']
  const rows = steps.map(({ name, count, seconds, commandUs, nodeUs, commandMB, nodeMB }) => [
    `${count} ${name}`,
    ...[seconds, commandUs / count, nodeUs / count, commandMB, nodeMB].map(round),
  ])
  const verdicts = bars.map(({ text, passed }) => `${text}: ${verdict(passed)}`)
  const text = [table(['files', ...heads], rows), ...verdicts].join('\n')
  return { passed: bars.every(({ passed }) => passed), text, report: { files, steps, bars } }
}

async function measureNexus(scratch: string, node: Server, running: Running) {
  const nexus = await startNexus()
  running.push({ close: nexus.stop })
  await nexus.addHosted('releases')
  await concurrently(Array(nexusFiles).keys(), CONNECTIONS, (index) =>
    nexus.put('releases', pathOf('nexus', index), contentOf(index)),
  )
  const login = `default login ${NEXUS_ADMIN.name} password ${NEXUS_ADMIN.password}`
  process.env['NETRC'] = join(scratch, 'netrc')
  writeFileSync(process.env['NETRC'], login)
  const migrate = ['migrate', nexus.url, '--yes', '--file', join(scratch, 'nexus.toml')]
  // The copy goes first, and so bears the warm-up of Nexus and its notes of first downloads.
  const copy = await measureImport('from Nexus, compared', node, nexusFiles, migrate)
  const again = await measureImport('of them again', node, nexusFiles, migrate)
  const aloneS = await measureDelivery(nexus)
  const ratio = aloneS / copy.seconds
  const copyS = copy.seconds - copy.comparisonS
  const bars = [
    {
      text: `Nexus alone needs ${round(aloneS)} s; the migration has ${round(100 * ratio)}% of that rate`,
      passed: ratio >= RATE_RATIO_MIN,
    },
    {
      text: `The comparison takes ${round(copy.comparisonS)} s, and the rest ${round(copyS)} s`,
      passed: copy.comparisonS < copyS,
    },
  ]
  return { steps: [copy, again], bars }
}

/** The seconds for what any copy needs of Nexus: a list, and the files. */
async function measureDelivery(nexus: Nexus): Promise<number> {
  const startMs = performance.now()
  const assets = await nexus.list('assets', 'releases')
  await concurrently(assets, CONNECTIONS, async ({ path }) => {
    await nexus.get('releases', path.slice(1))
  })
  return (performance.now() - startMs) / 1_000
}

async function measureImport(name: string, node: Server, count: number, args: readonly string[]) {
  const run = await runCommand({ node, nodeFlags: flags['node-flag'] }, ...args, '--json')
  const report = JSON.parse(run.output)
  const { repositories, comparison } = report.copy ?? report
  if (repositories.releases.files !== count) throw new Error(`${name}: ${run.output}`)
  return {
    name,
    count,
    seconds: run.seconds,
    comparisonS: ((comparison?.durationMs ?? 0) + (report.answers?.durationMs ?? 0)) / 1_000,
    commandUs: run.commandCpuSeconds * 1e6,
    nodeUs: run.cpuSeconds * 1e6,
    commandMB: run.commandMB,
    nodeMB: node.process.residentPeakBytes() / 1e6,
  }
}

function writeFiles(scratch: string): string {
  const root = join(scratch, 'files')
  for (let index = 0; index < files; index++) {
    const path = join(root, pathOf('directory', index))
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, contentOf(index))
  }
  return root
}

/** Four files to a version. */
function pathOf(group: string, index: number): string {
  const version = Math.floor(index / 4)
  const [artifact, name] = [`lib${Math.floor(version / VERSIONS)}`, version % VERSIONS]
  const ending = ['.jar', '-sources.jar', '-javadoc.jar', '-tests.jar'][index % 4]
  return `com/${group}/${artifact}/${name}/${artifact}-${name}${ending}`
}

function contentOf(index: number): string {
  return String(index).padEnd(FILE_BYTES)
}
