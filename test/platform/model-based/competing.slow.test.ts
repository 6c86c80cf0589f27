/**
 * Competing applies and rollbacks in virtual time, each awaited as the command line does. The
 * invariants: a command succeeds only while its own version serves, reports only its own failure,
 * and names only revisions of the history. A good release that nobody disturbs succeeds.
 */
import { expect, test } from 'vitest'
import { RolloutWait } from '../../../src/cli/commands/blueprint/blueprint-wait.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

const TASK_MS = 2_000
const POLL_MS = 300
/** Enough for any rollout here, but less than the time after which a wait gives up. */
const WAIT_MS_MAX = 60_000
/** Fewer than the history keeps. */
const STEPS = 8

class Pipelines {
  #platform = new SimulatedPlatform({ start, onRecords: () => {} })
  #waiting = new Set()
  #lastVersion = 0
  /** The commands that have succeeded. */
  successes = []

  async begin() {
    await this.#platform.open()
    await this.apply('none')
    await this.wait(WAIT_MS_MAX)
  }

  get status() {
    return this.#platform.status()
  }

  /** `defect` is `none`, `migration` or `crash`. */
  async apply(defect, percent) {
    const version = ++this.#lastVersion
    await this.#platform.stores.publish(`com.acme:web:${version}`)
    const text = `[blueprint]
      name = "shop"
      min_healthy_time = 1
      [slices."com.acme:web:${version}"]
      instances = 2
      memory = "128MB"
      env = { VERSION = "${version}", DEFECT = "${defect}" }
      [before_rollout]`
    this.#watch(await this.#platform.applyFile(text, percent))
  }

  async run(command, ...args) {
    this.#watch(await this.#platform[command](...args))
  }

  /** Lets the commands poll until all have exited, or for `ms`. Returns how many still wait. */
  async wait(ms) {
    for (let waitedMs = 0; waitedMs < ms && this.#waiting.size > 0; waitedMs += POLL_MS) {
      await this.#platform.sleep(POLL_MS)
      for (const command of this.#waiting) {
        const outcome = command.wait.outcomeOf(this.status, this.#platform.cluster.clock.nowMs())
        if (outcome === undefined) continue
        this.#waiting.delete(command)
        if (outcome.ok) this.#checkSuccess(command)
        else await this.#checkFailure(command, outcome.error)
      }
    }
    return this.#waiting.size
  }

  #watch({ revision, slices: [{ env }] }) {
    for (const command of this.#waiting) command.isDisturbed = true
    this.#waiting.add({ revision, env, wait: new RolloutWait(revision) })
  }

  #checkSuccess(command) {
    const { runs } = this.#platform.cluster
    const serving = runs.filter((run) => !run.isTask && run.endedMs === undefined)
    const versions = serving.map(({ version }) => version)
    expect(versions, `exit code 0 for revision ${command.revision}`).toContain(command.env.VERSION)
    expect(command.env.DEFECT).toBe('none')
    this.successes.push(command)
  }

  async #checkFailure({ revision, env, isDisturbed }, { message, next }) {
    const text = `${message} ${next}`
    if (!isDisturbed) expect(env.DEFECT, text).not.toBe('none')
    const [own = revision, ...others] = (text.match(/(?<=revision )\d+/g) ?? []).map(Number)
    expect(own, text).toBe(revision)
    const history = (await this.#platform.history()).map((version) => version.revision)
    expect(history, text).toEqual(expect.arrayContaining(others))
  }
}

/** Simulates a process, and returns whether it crashes. */
function start(run, { env }) {
  Object.assign(run, { version: env.VERSION, isTask: 'AETHER_TASK' in env })
  if (!run.isTask) return env.DEFECT === 'crash'
  Object.assign(run, { lifetimeMs: TASK_MS, exitCode: env.DEFECT === 'migration' ? 1 : 0 })
  return false
}

test('an apply fails if a colleague rolls back during its migration', async () => {
  const pipelines = new Pipelines()
  await pipelines.begin()
  await pipelines.apply('none')
  await pipelines.wait(TASK_MS / 2)
  await pipelines.run('rollBack', 1)
  expect(await pipelines.wait(WAIT_MS_MAX)).toBe(0)
  expect(pipelines.successes.map(({ revision }) => revision)).toEqual([1, 3])
})

test('a rollback skips a revision that was replaced before it served', async () => {
  const pipelines = new Pipelines()
  await pipelines.begin()
  await pipelines.apply('none')
  await pipelines.apply('none')
  await pipelines.wait(WAIT_MS_MAX)
  await pipelines.run('rollBack')
  await pipelines.wait(WAIT_MS_MAX)
  expect(pipelines.successes.map(({ env }) => env.VERSION)).toEqual(['1', '3', '1'])
})

test('a rollout is timed from its start, even if another one replaces it', async () => {
  const pipelines = new Pipelines()
  await pipelines.begin()
  const beforeMs = Date.now()
  await pipelines.run('restart')
  const { rolloutStartedMs } = pipelines.status
  expect(rolloutStartedMs).toBeGreaterThanOrEqual(beforeMs)
  await pipelines.apply('none')
  expect(pipelines.status).toMatchObject({ rolloutStartedMs })
  await pipelines.wait(WAIT_MS_MAX)
  expect(pipelines.status.rolloutStartedMs).toBeUndefined()
})

test.each(seeds(rounds(8, 75)))('seed %i: exit code 0 means that it served', async (seed) => {
  const random = new Random(seed).split('pipelines')
  const defect = () => random.pick(['none', 'none', 'migration', 'crash'])
  const pipelines = new Pipelines()
  await pipelines.begin()
  for (let step = 0; step < STEPS; step++) {
    const { state, canary } = pipelines.status
    const choices = [() => pipelines.apply(defect()), () => pipelines.run('rollBack', 1)]
    if (state === 'healthy') choices.push(() => pipelines.apply(defect(), 50))
    if (canary !== undefined)
      choices.push(() => pipelines.run(random.pick(['promote', 'rollBack'])))
    else if (state === 'healthy') choices.push(() => pipelines.run('restart'))
    await random.pick(choices)()
    await pipelines.wait(random.pick([0, random.int(0, 3 * TASK_MS), WAIT_MS_MAX]))
  }
  expect(await pipelines.wait(WAIT_MS_MAX)).toBe(0)
})
