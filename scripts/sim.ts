/**
 * npm run sim -- [--seeds N] [--seed S] [--nodes | --stack] [--faults 1,2|none] [--trace]
 *
 * Runs the log simulation for N seeds starting at S, twice per seed, on all cores. Every tenth seed
 * also simulates whole nodes, and the storage stack with its drivers. `--nodes` or `--stack` runs
 * only that simulation, for all seeds. `--trace` prints every event of one seed.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { simulatePlatform } from '../test/system/sim/node/platform-simulation.ts'
import { PlatformSummary } from '../test/system/sim/node/platform-summary.ts'
import { type PlatformTrial, tryPlatformTwice } from '../test/system/sim/node/platform-trial.ts'
import { simulate } from '../test/system/sim/simulation.ts'
import { simulateStack } from '../test/system/sim/stack/simulation.ts'
import {
  describeStackTrials,
  type StackTrial,
  tryStackTwice,
} from '../test/system/sim/stack/trial.ts'
import { Summary } from '../test/system/sim/summary.ts'
import { type Trial, tryTwice } from '../test/system/sim/trial.ts'

const DEFAULT_SEED_COUNT = 1_000

/**
 * Interval, in seeds, at which the node and stack simulations run in addition to the log
 * simulation.
 */
const SAMPLE_INTERVAL_SEEDS = 10

/**
 * Worker limits. The young generation fits a whole history, so the garbage collector copies little.
 */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 64 }

/**
 * A simulation for a worker to run. `kept` lists the indexes of the faults to inject, or is
 * undefined for all faults.
 */
type Task = {
  readonly seed: number
  readonly kept: readonly number[] | undefined
  readonly kind: TaskResult['kind']
}
type TaskResult =
  | { readonly kind: 'nodes'; readonly trial: PlatformTrial }
  | { readonly kind: 'stack'; readonly trial: StackTrial }
  | { readonly kind: 'log'; readonly trial: Trial }

if (isMainThread) await main()
else parentPort?.on('message', async (task: Task) => parentPort?.postMessage(await runTask(task)))

async function runTask({ seed, kept, kind }: Task): Promise<TaskResult> {
  if (kind === 'stack') return { kind, trial: await tryStackTwice(seed) }
  if (kind === 'nodes') return { kind, trial: await tryPlatformTwice(seed, kept) }
  return { kind, trial: await tryTwice(seed, kept) }
}

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      seeds: { type: 'string' },
      seed: { type: 'string' },
      nodes: { type: 'boolean', default: false },
      stack: { type: 'boolean', default: false },
      faults: { type: 'string' },
      trace: { type: 'boolean', default: false },
    },
  })
  const firstSeed = Number(values.seed ?? 1)
  const isSingleSeed = values.seed !== undefined && values.seeds === undefined
  const count = isSingleSeed ? 1 : Number(values.seeds ?? DEFAULT_SEED_COUNT)
  const kept = values.faults === undefined ? undefined : parseFaultIndexes(values.faults)
  const kind = selectedKind(values)
  if (values.trace) await trace({ seed: firstSeed, kept, kind })
  const seeds = Array.from({ length: count }, (_, i) => firstSeed + i)
  const addsOtherKinds = kind === 'log' && !isSingleSeed
  const sampledSeeds = addsOtherKinds
    ? seeds.filter((seed) => seed % SAMPLE_INTERVAL_SEEDS === 0)
    : []
  const tasksOf = (kind: Task['kind'], seeds: readonly number[]) =>
    seeds.map((seed) => ({ seed, kept, kind }))
  await runAndReport([
    ...tasksOf('stack', sampledSeeds),
    ...tasksOf('nodes', sampledSeeds),
    ...tasksOf(kind, seeds),
  ])
}

function selectedKind(flags: { stack: boolean; nodes: boolean }): Task['kind'] {
  if (flags.stack) return 'stack'
  return flags.nodes ? 'nodes' : 'log'
}

async function runAndReport(tasks: Task[]): Promise<void> {
  const startMs = performance.now()
  const log = new Summary()
  const nodes = new PlatformSummary()
  const stack: StackTrial[] = []
  await runInWorkers(tasks, (result) => {
    const { history, failure, replay } = result.trial
    if (result.kind === 'stack') stack.push(result.trial)
    else if (result.kind === 'nodes') nodes.add(result.trial)
    else log.add(result.trial)
    if (failure === undefined) return
    console.log(`seed ${history.seed}: ${failure}\n  ${replay}`)
    process.exitCode = 1
  })
  const { user, system } = process.cpuUsage()
  if (stack.length > 0) console.log(describeStackTrials(stack))
  if (nodes.seeds > 0) console.log(nodes.text())
  const seconds = (performance.now() - startMs) / 1_000
  const cpuSeconds = (user + system) / 1_000_000
  if (log.seeds > 0) console.log(log.text(seconds, cpuSeconds))
}

async function trace({ seed, kept, kind }: Task): Promise<void> {
  const keep = (_: unknown, index: number) => kept?.includes(index) ?? true
  const watch = (line: string) => console.log(line)
  if (kind === 'stack') await simulateStack({ seed, watch })
  else if (kind === 'nodes') await simulatePlatform({ seed, keep, watch })
  else simulate({ seed, keep, watch })
}

function parseFaultIndexes(text: string): readonly number[] {
  return text === 'none' ? [] : text.split(',').map(Number)
}

/** Runs the tasks on one worker thread per core. Each worker runs one task at a time. */
async function runInWorkers(tasks: Task[], onResult: (result: TaskResult) => void): Promise<void> {
  const workerCount = Math.min(availableParallelism(), tasks.length)
  await Promise.all(Array.from({ length: workerCount }, () => runWorker(tasks, onResult)))
}

/** Starts a worker thread that takes tasks from the shared queue until the queue is empty. */
async function runWorker(queue: Task[], onResult: (result: TaskResult) => void): Promise<void> {
  const worker = new Worker(new URL(import.meta.url), { argv: [], resourceLimits: RESOURCE_LIMITS })
  while (queue.length > 0) {
    worker.postMessage(queue.shift())
    const [result] = await once(worker, 'message')
    onResult(result)
  }
  await worker.terminate()
}
