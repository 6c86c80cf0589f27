/**
 * npm run sim -- [--seeds N] [--seed S] [--nodes | --stack] [--faults 1,2|none] [--trace]
 *
 * Simulates N seeds of the log from S on, each twice, on all cores, and of every tenth one whole
 * nodes and the storage stack with its drivers. With `--nodes` or `--stack` all seeds are of that
 * kind. `--trace` prints every event of one seed.
 */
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

const SEEDS = 1_000

/** One history of whole nodes and one of the stack for so many of the log. */
const NODES_EVERY = 10

/** Room for a whole history, so that little of it is ever copied by the garbage collector. */
const RESOURCE_LIMITS = { maxYoungGenerationSizeMb: 64 }

/** A seed to try in a worker, and what came of it. */
type Task = {
  readonly seed: number
  readonly kept: readonly number[] | undefined
  readonly kind: Tried['kind']
}
type Tried =
  | { readonly kind: 'nodes'; readonly trial: PlatformTrial }
  | { readonly kind: 'stack'; readonly trial: StackTrial }
  | { readonly kind: 'log'; readonly trial: Trial }

if (isMainThread) await main()
else parentPort?.on('message', async (task: Task) => parentPort?.postMessage(await tryOne(task)))

async function tryOne({ seed, kept, kind }: Task): Promise<Tried> {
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
  const first = Number(values.seed ?? 1)
  const isOne = values.seed !== undefined && values.seeds === undefined
  const count = Number(values.seeds ?? (isOne ? 1 : SEEDS))
  const kept = values.faults === undefined ? undefined : parsePlaces(values.faults)
  const kind = values.stack ? 'stack' : values.nodes ? 'nodes' : 'log'
  if (values.trace) await trace({ seed: first, kept, kind })
  const seeds = Array.from({ length: count }, (_, i) => first + i)
  const tenths = kind === 'log' && !isOne ? seeds.filter((seed) => seed % NODES_EVERY === 0) : []
  const tasksOf = (kind: Task['kind'], seeds: readonly number[]) =>
    seeds.map((seed) => ({ seed, kept, kind }))
  await tryAll([...tasksOf('stack', tenths), ...tasksOf('nodes', tenths), ...tasksOf(kind, seeds)])
}

async function tryAll(tasks: Task[]): Promise<void> {
  const started = performance.now()
  const log = new Summary()
  const nodes = new PlatformSummary()
  const stack: StackTrial[] = []
  await share(tasks, (tried) => {
    const { history, failure, replay } = tried.trial
    if (tried.kind === 'stack') stack.push(tried.trial)
    else if (tried.kind === 'nodes') nodes.add(tried.trial)
    else log.add(tried.trial)
    if (failure === undefined) return
    console.log(`seed ${history.seed}: ${failure}\n  ${replay}`)
    process.exitCode = 1
  })
  const { user, system } = process.cpuUsage()
  if (stack.length > 0) console.log(describeStackTrials(stack))
  if (nodes.seeds > 0) console.log(nodes.text())
  const seconds = (performance.now() - started) / 1_000
  if (log.seeds > 0) console.log(log.text(seconds, (user + system) / 1e6))
}

async function trace({ seed, kept, kind }: Task): Promise<void> {
  const keep = (_: unknown, place: number) => kept?.includes(place) ?? true
  const watch = (line: string) => console.log(line)
  if (kind === 'stack') await simulateStack({ seed, watch })
  else if (kind === 'nodes') await simulatePlatform({ seed, keep, watch })
  else simulate({ seed, keep, watch })
}

function parsePlaces(text: string): readonly number[] {
  return text === 'none' ? [] : text.split(',').map(Number)
}

/** Hands out the tasks, each worker one at a time. */
async function share(tasks: Task[], done: (tried: Tried) => void): Promise<void> {
  const workers = Math.min(availableParallelism(), tasks.length)
  await Promise.all(
    Array.from({ length: workers }, () => {
      const worker = new Worker(new URL(import.meta.url), {
        argv: [],
        resourceLimits: RESOURCE_LIMITS,
      })
      const { promise, resolve, reject } = Promise.withResolvers<void>()
      function next(): void {
        const task = tasks.shift()
        if (task === undefined) worker.terminate().then(() => resolve(), reject)
        else worker.postMessage(task)
      }
      worker.on('error', reject)
      worker.on('message', (tried: Tried) => {
        done(tried)
        next()
      })
      next()
      return promise
    }),
  )
}
