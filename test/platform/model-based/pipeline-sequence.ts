/**
 * The model of a blueprint that an administrator and a pipeline both change. Its invariants: an
 * unchanged apply adds no revision, the pipeline runs only the task that the administrator last
 * applied, and it can always return to the last different healthy revision. After a failure it has
 * to name that revision.
 */
import { isDeepStrictEqual } from 'node:util'
import { expect } from 'vitest'
import { PlatformHistory } from '../../../src/platform/deployments/history.driver.ts'
import { newRequestId } from '../virtual/platform.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

const AUTHORS = { admin: { by: 'admin' }, ci: { by: 'ci', releases: 'shop' } }

/** `task` 0 stands for no `[before_rollout]`. Only an administrator can change `metrics`. */
function blueprintOf({ version, task, metrics, defect }, comment) {
  return `[blueprint] # ${comment}
    name = "shop"
    min_healthy_time = 0
    [slices."com.acme:web:1"]
    memory = "128MB"
    metrics = "/${metrics}"
    env = { VERSION = "${version}", DEFECT = "${defect}" }
    ${task === 0 ? '' : `[before_rollout]\nenv = { TASK = "${task}" }`}`
}

export class PipelineSequence {
  #platform = new SimulatedPlatform({ start, onRecords: () => {} })
  /** The releases that have become healthy, each with the comment in its file. */
  #healthy = []
  #approvedTask = 1
  /** Whether a failure or a manual instance count makes even the same file a change. */
  #isDisturbed = false
  #hasFailed = false
  #counter = 0
  #taken = []

  async begin() {
    await this.#platform.open()
    await this.#platform.stores.publish('com.acme:web:1')
    await this.#apply('admin', { version: 0, task: 1, metrics: 0, defect: 'none' }, 0)
  }

  /** A step is the name of a method below, and its arguments. */
  async take(step) {
    const [method, ...args] = step
    this.#taken.push(JSON.stringify(step))
    try {
      await this[method](...args)
      await this.#platform.settle()
      const running = this.#platform.cluster.runs.filter((it) => it.endedMs === undefined)
      const versions = new Set(running.map(({ version }) => version))
      expect([...versions], 'the running version').toEqual([this.#current.release.version])
    } catch (error) {
      error.message += `\nafter these steps:\n${this.#taken.join('\n')}`
      throw error
    }
  }

  release(author, changes) {
    return this.#apply(author, this.#newRelease(changes), 0)
  }

  async applyAgain(author, times) {
    const { release, comment } = this.#current
    for (let count = 0; count < times; count++) await this.#apply(author, release, comment)
  }

  async editComment(times) {
    for (let count = 0; count < times; count++) {
      await this.#apply('admin', this.#current.release, ++this.#counter)
    }
  }

  async fail(times) {
    const defect = this.#approvedTask === 0 ? 'crash' : 'migration'
    for (let count = 0; count < times; count++) await this.release('ci', { defect })
  }

  /** Replaces a broken rollout or canary with an equivalent revision, before it has failed. */
  async failTwice(percent) {
    const release = this.#newRelease({ defect: 'crash' })
    await this.#platform.applyFile(blueprintOf(release, 0), percent, AUTHORS.ci)
    await this.#apply('ci', release, 1)
  }

  /** A second job applies the file that the first is still rolling out. */
  async releaseTwice() {
    const release = this.#newRelease()
    const apply = () => this.#platform.applyFile(blueprintOf(release, 0), undefined, AUTHORS.ci)
    const { revision, taskId } = await apply()
    const second = await apply()
    expect([second.revision, second.taskId]).toEqual([revision, taskId])
    this.#succeed({ release, comment: 0 })
  }

  /** The pipeline repeats an apply whose node died before it wrote the history, and goes on. */
  async repeatInterrupted() {
    await this.release('ci')
    const { revision } = this.#platform.status()
    await new PlatformHistory(this.#platform.stores.map, newRequestId).forget('shop', revision)
    await this.applyAgain('ci', 1)
    await this.release('ci')
  }

  /** The administrator changes the task with a canary, which the pipeline promotes or cancels. */
  async tryCanary(task, isPromoted) {
    const release = this.#newRelease({ task })
    await this.#platform.applyFile(blueprintOf(release, 0), 50)
    await this.#platform.settle()
    this.#approvedTask = task
    this.#isDisturbed = false
    this.#hasFailed = false
    if (!isPromoted) return this.#platform.rollBack(undefined, AUTHORS.ci)
    await this.#platform.promote(AUTHORS.ci)
    this.#succeed({ release, comment: 0 })
  }

  async failCanary() {
    const release = this.#newRelease({ defect: 'crash' })
    await this.#platform.applyFile(blueprintOf(release, 0), 50, AUTHORS.ci)
    this.#isDisturbed = true
    this.#hasFailed = true
  }

  async scale() {
    await this.#platform.scale('web', 2)
    this.#isDisturbed = true
  }

  async rollBack(author) {
    const { release } = this.#current
    const target = this.#healthy.findLast((it) => !isDeepStrictEqual(it.release, release))
    let rollback = this.#platform.rollBack(undefined, AUTHORS[author])
    if (this.#hasFailed) {
      await expectRefusal(rollback, 'conflict')
      const { next } = await rollback.catch(({ actual }) => actual)
      const [, revision] = /--revision (\d+)$/.exec(next) ?? []
      if (target === undefined) return expect(revision).toBeUndefined()
      rollback = this.#platform.rollBack(Number(revision), AUTHORS[author])
    }
    if (target === undefined) return expectRefusal(rollback, 'not-found')
    if (author === 'ci' && target.release.metrics !== release.metrics) {
      return expectRefusal(rollback, 'forbidden')
    }
    const { slices } = await rollback
    this.#succeed(target)
    this.#isDisturbed = slices[0].instances > 1
  }

  get #current() {
    return this.#healthy.at(-1)
  }

  #newRelease(changes) {
    const release = { ...this.#current.release, version: ++this.#counter, task: this.#approvedTask }
    return { ...release, ...changes }
  }

  #succeed(entry) {
    this.#healthy.push(entry)
    this.#hasFailed = false
    this.#isDisturbed = false
  }

  async #apply(author, release, comment) {
    const before = this.#platform.cluster.blueprint()?.desired.revision
    const text = blueprintOf(release, comment)
    const applying = this.#platform.applyFile(text, undefined, AUTHORS[author])
    if (author === 'ci' && release.task !== this.#approvedTask) {
      return expectRefusal(applying, 'forbidden')
    }
    const { revision } = await applying
    const isUnchanged = !this.#isDisturbed && isDeepStrictEqual({ release, comment }, this.#current)
    expect(revision === before, 'whether the revision stays').toBe(isUnchanged)
    this.#approvedTask = release.task
    if (release.defect === 'none') this.#succeed({ release, comment })
    else this.#isDisturbed = true
    this.#hasFailed = release.defect !== 'none'
    await this.#platform.settle()
  }
}

function expectRefusal(request, kind) {
  return expect(request).rejects.toMatchObject({ actual: { kind } })
}

/** Simulates a process, and returns whether it crashes. */
function start(run, { env }) {
  run.version = Number(env.VERSION)
  if (!('AETHER_TASK' in env)) return env.DEFECT === 'crash'
  Object.assign(run, { lifetimeMs: 200, exitCode: env.DEFECT === 'migration' ? 1 : 0 })
  return false
}

export function randomPipelineStep(random) {
  const author = random.pick(['admin', 'ci'])
  const task = random.int(0, 2)
  // The history keeps ten revisions.
  const times = random.pick([1, 1, 11])
  return random.pick([
    ['release', 'ci'],
    ['release', author, { task }],
    ['release', 'admin', { task, defect: random.pick(['none', 'crash']) }],
    ['release', 'admin', { metrics: random.int(0, 1) }],
    ['releaseTwice'],
    ['repeatInterrupted'],
    ['tryCanary', task, random.chance(0.5)],
    ['applyAgain', author, times],
    ['editComment', times],
    ['fail', times],
    ['failTwice', random.pick([undefined, 50])],
    ['failCanary'],
    ['scale'],
    ['rollBack', author],
    ['rollBack', 'ci'],
    ['rollBack', 'ci'],
  ])
}
