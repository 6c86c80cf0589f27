/**
 * Puts one deliberate bug at a time into a copy of the shipped sources and shows which property notices; on every core at once.
 * Each changed file has to pass the type checker. Fails unless every mutant is killed: a run that times out is
 * inconclusive.
 *
 * npm run mutants -- [pattern of names] [--shard 1/3] [--changed]
 *
 * `--changed` selects the mutants whose source, tests or definition changed since the last release.
 */

import { spawn } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { changedSinceRelease, withTestImports } from './changes.ts'
import { BUILD_CACHE_MUTANTS, STAGE_MUTANTS } from './client-list.ts'
import { BLOB_MUTANTS, REMOVAL_MUTANTS, ROUTING_MUTANTS } from './cluster-list.ts'
import { MUTANTS } from './list.ts'
import { MOVE_MUTANTS } from './move-list.ts'
import type { Mutant } from './mutant.ts'
import { PLACEMENT_MUTANTS } from './placement-list.ts'
import { REPLICATION_MUTANTS } from './replication-list.ts'
import { REPOSITORY_MUTANTS } from './repository-list.ts'
import { REVISION_MUTANTS } from './revision-list.ts'
import { STALE_READ_MUTANTS } from './stale-read-list.ts'
import { TASK_MUTANTS } from './task-list.ts'
import { judge, SURVIVED, type Verdict, verdictOfProperties, verdictOfTests } from './verdict.ts'

const ROOT = join(import.meta.dirname, '../../..')
const TEST_FILES = globSync('test/**/*.test.ts', { cwd: ROOT })
const COPIED = [
  ...['src', 'lib/slice', 'test', 'types', 'bin', 'scripts', 'lib/java', 'LICENSE'],
  ...['package.json', 'tsconfig.json', 'vitest.config.ts'],
]

/** A mutant that removes a check may leave a name unused. */
const TSCONFIG = {
  extends: './tsconfig.json',
  compilerOptions: { noUnusedLocals: false, noUnusedParameters: false },
  include: ['src/**/*.d.ts'],
}

/** The properties of consensus, of replicated partitions, and of their moves. */
const CONSENSUS = 'test/system/mutants/properties.ts'
const REPLICATION = 'test/system/mutants/replication-properties.ts'
const MOVES = 'test/system/mutants/move-properties.ts'
const REPOSITORY = 'test/system/mutants/repository-properties.ts'

/** The tests that state a property of the protocol, for what the models, the soak and the simulation cannot see; cheap ones first. */
const SCENARIOS = [
  [
    'rabia/slot',
    'rabia/rabia',
    'rabia/queue',
    'rabia/restart',
    'rabia/read',
    'rabia/growth',
    'rabia/catch-up',
    'rabia/restored-disk-check',
    'control/machine',
  ],
  ['sim/scenario-members', 'sim/scenario-snapshot'],
]

/** On a busy machine a check takes a minute without a mutant. */
const TIMEOUT_MS = 4 * 60_000

/** One line of a terminal. */
const REASON_LENGTH_MAX = 110

/** What is tried on the mutants that are not of consensus; the programs come first. */
const OTHERS = [
  {
    mutants: REPLICATION_MUTANTS,
    program: REPLICATION,
    tests: ['map/replication', 'map/log', 'map/transfer'],
  },
  {
    mutants: MOVE_MUTANTS,
    program: MOVES,
    tests: [
      'rebalance/move-step',
      'rebalance/planner',
      'rebalance/rebalancer',
      'map/partition-remover',
    ],
  },
  {
    mutants: ROUTING_MUTANTS,
    program: undefined,
    tests: ['map/map-routing.long', 'map/map-cluster.long'],
  },
  {
    mutants: BLOB_MUTANTS,
    program: undefined,
    tests: [
      'blob/chunk-maintenance',
      'blob/blob-replication.long',
      'blob/chunk-receiver',
      'blob/blob-reader',
    ],
  },
  {
    mutants: REMOVAL_MUTANTS,
    program: undefined,
    tests: [
      'blob/chunk-maintenance',
      'blob/blob-store',
      'storage/chunk-files',
      'blob/blob-removal.long',
    ],
  },
  {
    mutants: PLACEMENT_MUTANTS,
    program: undefined,
    tests: ['scheduler/scheduler', 'platform/lease'],
  },
  { mutants: STALE_READ_MUTANTS, program: undefined, tests: ['model-based/stale-replica'] },
] as const

/** The platform's models run with the few seeds of CI, since all seeds would exceed `TIMEOUT_MS`. */
const REVISION_TESTS = [
  'platform/routes/routes',
  'scheduler/renames-and-data',
  'platform/model-based/simulation',
  'platform/model-based/workers',
]
const TASK_TESTS = ['platform/model-based/tasks']

/** Tests with real clients are selected by title, since a whole file would exceed `TIMEOUT_MS`. */
const STAGE_TESTS = {
  name: 'clients/staged-release',
  titles: ['Maven releases nothing', 'release:perform is held'],
}
const BUILD_CACHE_TESTS = {
  name: 'clients/build-cache',
  titles: ['deploy a module that it has restored'],
}

const { values: flags, positionals } = parseArgs({
  options: { shard: { type: 'string', default: '1/1' }, changed: { type: 'boolean' } },
  allowPositionals: true,
})
const pattern = new RegExp(positionals[0] ?? '')
const [shard, shards] = flags.shard.split('/').map(Number)

const ALL = [
  ...MUTANTS,
  ...REPOSITORY_MUTANTS,
  ...STAGE_MUTANTS,
  ...BUILD_CACHE_MUTANTS,
  ...REVISION_MUTANTS,
  ...TASK_MUTANTS,
  ...OTHERS.flatMap(({ mutants }) => mutants),
]
for (const { name, edits } of ALL) {
  for (const { file, find } of edits) {
    const occurrences = readFileSync(join(ROOT, file), 'utf8').split(find).length - 1
    if (occurrences !== 1) throw new Error(`${name}: ${occurrences} times in ${file}: ${find}`)
  }
}
const named = ALL.filter(({ name }, at) => pattern.test(name) && at % shards === shard - 1)
const changed = flags.changed ? changedSinceRelease(ROOT) : undefined
const wanted = changed === undefined ? named : await selectChanged(named, changed)
console.log(`trying ${wanted.length} of ${named.length} mutants`)

// A check that fails without a mutant would count as the death of every mutant.
const checks = new Map(wanted.flatMap(checksOf).map((check) => [check.name, check]))
await inCopies([...checks.values()], async (check, directory) => {
  const found = await check.run(directory)
  if (found.kind !== 'survived') throw new Error(`${check.name} without a mutant: ${found.reason}`)
  console.log(`passes without a mutant: ${check.name}`)
})

const width = Math.max(...wanted.map(({ name }) => name.length))
const counts = { killed: 0, survived: 0, inconclusive: 0 }
await inCopies([...wanted.entries()], async ([i, mutant], directory) => {
  const begin = performance.now()
  const verdict = await tryMutant(mutant, directory)
  const seconds = ((performance.now() - begin) / 1_000).toFixed(1).padStart(5)
  const number = String(i + 1).padStart(3)
  console.log(`${number}  ${mutant.name.padEnd(width)}  ${seconds} s  ${describe(verdict)}`)
  counts[verdict.kind]++
})
console.log(
  `${counts.killed} killed, ${counts.survived} survived, ${counts.inconclusive} inconclusive`,
)
if (counts.killed < wanted.length || named.length === 0) process.exitCode = 1

async function selectChanged(mutants: Mutant[], changed: Set<string>): Promise<Mutant[]> {
  const lists = globSync('test/system/mutants/*list.ts', { cwd: ROOT })
  const changedLists = await Promise.all(
    lists.filter((list) => changed.has(list)).map((list) => import(join(ROOT, list))),
  )
  const redefined = changedLists.flatMap((list) => Object.values(list).flat())
  return mutants.filter((mutant) => {
    if (redefined.includes(mutant) || mutant.edits.some(({ file }) => changed.has(file)))
      return true
    const tests = checksOf(mutant).flatMap(({ files }) => files)
    return !withTestImports(ROOT, tests).isDisjointFrom(changed)
  })
}

/** Works through the items on every core, each core in its own copy of the sources. */
async function inCopies<T>(
  items: readonly T[],
  work: (item: T, directory: string) => Promise<void>,
): Promise<void> {
  const waiting = [...items]
  const workers = Array.from({ length: availableParallelism() }, async () => {
    const directory = copySources()
    try {
      for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) {
        await work(item, directory)
      }
    } finally {
      // After a failure the other workers begin nothing new.
      waiting.length = 0
      rmSync(directory, { recursive: true })
    }
  })
  // All copies are removed before a failure ends the process.
  await Promise.allSettled(workers)
  await Promise.all(workers)
}

function copySources(): string {
  const directory = mkdtempSync(join(tmpdir(), 'aether-mutants-'))
  for (const name of COPIED) cpSync(join(ROOT, name), join(directory, name), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(directory, 'node_modules'))
  return directory
}

function describe(verdict: Verdict): string {
  if (verdict.kind === 'survived') return 'SURVIVES'
  const reason = verdict.reason.slice(0, REASON_LENGTH_MAX)
  return verdict.kind === 'killed' ? reason : `INCONCLUSIVE: ${reason}`
}

async function tryMutant(mutant: Mutant, directory: string): Promise<Verdict> {
  const originals = new Map<string, string>()
  try {
    for (const { file, find, put } of mutant.edits) {
      const path = join(directory, file)
      const source = readFileSync(path, 'utf8')
      if (!originals.has(path)) originals.set(path, source)
      writeFileSync(
        path,
        source.replace(find, () => put),
      )
    }
    const config = { ...TSCONFIG, files: [...originals.keys()] }
    writeFileSync(join(directory, 'tsconfig.mutants.json'), JSON.stringify(config))
    const check = ['node_modules/typescript/bin/tsc', '--noEmit', '-p', 'tsconfig.mutants.json']
    const { status, output } = await run(directory, check)
    if (status !== 0) throw new Error(`${mutant.name} is no program:\n${output}`)
    return await judge(checksOf(mutant).map((it) => () => it.run(directory)))
  } finally {
    for (const [path, source] of originals) writeFileSync(path, source)
  }
}

type Check = {
  readonly name: string
  readonly files: readonly string[]
  readonly run: (directory: string) => Promise<Verdict>
}

/** The cheap ones first. */
function checksOf(mutant: Mutant): Check[] {
  if (REPOSITORY_MUTANTS.includes(mutant)) {
    return [{ name: REPOSITORY, files: [REPOSITORY], run: tryModel }]
  }
  if (STAGE_MUTANTS.includes(mutant)) return [clientCheck(STAGE_TESTS)]
  if (BUILD_CACHE_MUTANTS.includes(mutant)) return [clientCheck(BUILD_CACHE_TESTS)]
  if (REVISION_MUTANTS.includes(mutant)) return [scenarios(REVISION_TESTS, { isThorough: false })]
  if (TASK_MUTANTS.includes(mutant)) return [scenarios(TASK_TESTS, { isThorough: false })]
  const other = OTHERS.find(({ mutants }) => mutants.includes(mutant))
  if (other === undefined) {
    const scope = mutant.edits.some(({ file }) => /slot|voter-set/.test(file)) ? 'slot' : 'log'
    return [properties(CONSENSUS, scope), ...SCENARIOS.map((names) => scenarios(names))]
  }
  const { program, tests } = other
  return program ? [properties(program), scenarios(tests)] : [scenarios(tests)]
}

function properties(...command: string[]): Check {
  return {
    name: command.join(' '),
    files: [command[0]],
    run: (directory) => tryProperties(directory, command),
  }
}

function scenarios(names: readonly string[], options?: ScenarioOptions): Check {
  return {
    name: names.join(', '),
    files: findTestFiles(names),
    run: (directory) => tryScenarios(names, directory, options),
  }
}

/** Throws for a name without a file, since vitest would silently run only the other names. */
function findTestFiles(names: readonly string[]): string[] {
  return names.flatMap((name) => {
    const endings = [`/${name}.test.ts`, `/${name}.slow.test.ts`]
    const files = TEST_FILES.filter((file) => endings.some((ending) => file.endsWith(ending)))
    if (files.length === 0) throw new Error(`no test file is called ${name}`)
    return files
  })
}

/** A node loads the repository from its jar, so that is built first. */
async function build(directory: string): Promise<void> {
  const { status } = await run(directory, ['scripts/build.ts', '--quiet'])
  if (status !== 0) throw new Error(`${directory} cannot be built`)
}

async function tryModel(directory: string): Promise<Verdict> {
  await build(directory)
  return tryProperties(directory, [REPOSITORY])
}

/** Returns a check that runs some tests of one file with real clients. */
function clientCheck({ name, titles }: { name: string; titles: readonly string[] }) {
  const selection = ['--project=heavy', `--testNamePattern=${titles.join('|')}`]
  const run = async (directory: string) => {
    await build(directory)
    return tryScenarios([name], directory, { selection })
  }
  return { name, files: findTestFiles([name]), run }
}

async function tryProperties(directory: string, command: readonly string[]): Promise<Verdict> {
  const { status, output } = await run(directory, command)
  return verdictOfProperties(status, output)
}

type ScenarioOptions = { readonly selection?: readonly string[]; readonly isThorough?: boolean }

async function tryScenarios(
  names: readonly string[],
  directory: string,
  {
    selection = ['--project=unit', '--project=slow', '--project=heavy'],
    isThorough,
  }: ScenarioOptions = {},
): Promise<Verdict> {
  const report = join(directory, 'report.json')
  const files = findTestFiles(names)
  // Another mutant's may be there still.
  rmSync(report, { force: true })
  const options = [
    ...selection,
    '--maxWorkers=1',
    '--bail=1',
    ...['--reporter', 'json', '--outputFile', report],
  ]
  const command = ['node_modules/vitest/vitest.mjs', 'run', ...options, ...files]
  const { status } = await run(directory, command, isThorough)
  if (status === 0) return SURVIVED
  if (status === null) return { kind: 'inconclusive', reason: 'the scenarios timed out' }
  if (existsSync(report)) return verdictOfTests(JSON.parse(readFileSync(report, 'utf8')))
  return { kind: 'killed', reason: 'scenarios: the run itself fails' }
}

/** Runs a program of Node's in the directory. */
function run(directory: string, command: readonly string[], isThorough = true): Promise<Ended> {
  // A report that somebody else waits for must not get the failures that are wanted here.
  const { AETHER_TEST_REPORT: _, ...inherited } = process.env
  // These seeds are known to find the mutants.
  const env = { ...inherited, AETHER_TEST_THOROUGH: isThorough ? '1' : '0', SEED: '1' }
  const child = spawn(process.execPath, command, {
    cwd: directory,
    env,
    timeout: TIMEOUT_MS,
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  let output = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text
  })
  const { promise, resolve, reject } = Promise.withResolvers<Ended>()
  child.on('error', reject)
  // Vitest ends with a status of its own when it is told to.
  child.on('close', (status) => resolve({ status: child.killed ? null : status, output }))
  return promise
}

/** The status is null when there was no end in time, or a signal. */
type Ended = { readonly status: number | null; readonly output: string }
