/**
 * The model of a blueprint with a migration and one-off tasks, under faults. Its invariants: a task
 * runs at most once, only `apply` and `task run` run one, no instance starts before its migration
 * has succeeded, and a recorded result is true.
 */
import { expect } from 'vitest'
import { isFinished } from '../../../src/platform/state/task-record.ts'
import { NODES } from '../virtual/cluster.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

const TASK_MS = 3_000
/** Longer than a task's lease, and than the leader waits for its node. */
const LONG_OUTAGE_MS = 30_000

/** Faults that a task survives with a definite result, once its process exists. */
const HARMLESS_FAULTS = ['restartNode', 'changeLeader', 'cutBriefly']
export const FAULTS = [
  ...HARMLESS_FAULTS,
  'killRunner',
  'losePower',
  'loseMachine',
  'cutOff',
  'cutOffLongTask',
  'reboot',
  'stop',
  'restore',
]

/** `exitCode` is that of the migration. Without it, the blueprint has none. */
function blueprintOf({ version, instances, exitCode }) {
  return `[blueprint]
    name = "shop"
    min_healthy_time = 0
    [slices."com.acme:web:${version}"]
    instances = ${instances}
    memory = "128MB"
    args = ["serve"]
    env = { VERSION = "${version}" }
    ${exitCode === undefined ? '' : `[before_rollout]\nargs = ["migrate", "${exitCode}"]`}`
}

export class TaskSequence {
  stable
  canary
  /** The ten releases that are kept, by revision. */
  history = new Map()
  #platform = new SimulatedPlatform({
    start: (run, spec) => this.#start(run, spec),
    onRecords: (records) => this.#noteResults(records),
  })
  #cluster = this.#platform.cluster
  #releases = new Map()
  /** The number of tasks that steps have asked for, and that no fault could prevent. */
  #starts = { least: 0, most: 0 }
  /** The first result that any node has seen, by task id. */
  #results = new Map()
  #taskMs = TASK_MS
  #taken = []
  #violations = []

  async begin() {
    await this.#platform.open()
    await this.take(['apply', { version: 1, instances: 2, exitCode: 0 }])
  }

  /** A step is the name of a method below, and its arguments. */
  async take(step) {
    const [method, ...args] = step
    this.#taken.push(JSON.stringify(step))
    this.#taskMs = step.includes('cutOffLongTask') ? LONG_OUTAGE_MS + 5_000 : TASK_MS
    try {
      await this[method](...args)
      await this.#settle()
      this.#check()
    } catch (error) {
      error.message += `\nafter these steps:\n${this.#taken.join('\n')}`
      throw error
    }
  }

  /** Applies a release, as a canary if it has `percent`. A fault hits its migration. */
  async apply(release, fault, delayMs) {
    const task = await this.#submit(release)
    if (task !== undefined) await this.#runUnder(task, fault, delayMs)
    this.#conclude(release, task)
  }

  /** Applies a second release while the migration of the first is pending or running. */
  async applyTwice(first, delayMs, second) {
    const interrupted = await this.#submit(first)
    await this.#platform.sleep(delayMs)
    await this.apply(second)
    await this.#finishInterrupted(first, interrupted)
  }

  async applyAndRollBack(release, delayMs) {
    const [revision] = [...this.history].findLast(([, it]) => it.version === this.stable.version)
    const interrupted = await this.#submit(release)
    await this.#platform.sleep(delayMs)
    await this.rollBack(revision)
    await this.#finishInterrupted(release, interrupted)
  }

  /** Applies the stable release with another instance count, which runs no migration. */
  async applyCount(instances) {
    this.stable = { ...this.stable, instances, percent: undefined }
    this.canary = undefined
    this.#remember(await this.#platform.applyFile(blueprintOf(this.stable)), this.stable)
  }

  async runTask(exitCode, fault, delayMs) {
    const task = await this.#platform.runTask(['fix', `${exitCode}`])
    await this.#runUnder(task, fault, delayMs)
    const run = this.#taskRuns().find(({ id }) => id === task.id)
    if (run !== undefined) expect(run.version, 'the version').toBe(this.stable.version)
  }

  async promote() {
    await this.#platform.promote()
    this.stable = this.canary
    this.canary = undefined
  }

  async rollBack(revision) {
    const release = this.history.get(revision)
    const rollback = this.#platform.rollBack(revision)
    if (release.isHeldBack) {
      await expect(rollback).rejects.toMatchObject({ actual: { kind: 'conflict' } })
      return
    }
    this.#remember(await rollback, release)
    this.stable = release
    this.canary = undefined
  }

  async scale(instances) {
    await this.#platform.scale('web', instances)
    this.stable = { ...this.stable, instances }
  }

  restart() {
    return this.#platform.restart()
  }

  /** Injects a fault while no task runs. */
  suffer(fault, node) {
    return this.#inject(fault, { node })
  }

  /** Applies a release, and returns its migration. */
  async #submit(release) {
    this.#releases.set(release.version, release)
    await this.#platform.stores.publish(`com.acme:web:${release.version}`)
    const applied = await this.#platform.applyFile(blueprintOf(release), release.percent)
    this.#remember(applied, release)
    this.canary = undefined
    expect(applied.taskId !== undefined, 'a migration').toBe(release.exitCode !== undefined)
    return this.#tasks().find(({ id }) => id === applied.taskId)
  }

  #remember({ revision }, release) {
    this.history = new Map([...this.history, [revision, release]].slice(-10))
  }

  #conclude(release, task) {
    release.isHeldBack = task !== undefined && this.#results.get(task.id).state !== 'succeeded'
    if (release.isHeldBack) return
    if (release.percent === undefined) this.stable = release
    else this.canary = release
  }

  async #finishInterrupted(release, task) {
    this.#starts.most++
    await this.#settle()
    release.isHeldBack = this.#results.get(task.id).state !== 'succeeded'
    const run = this.#taskRuns().find(({ id }) => id === task.id)
    expect(run?.terminatedMs, 'the interruption of a migration').toBeUndefined()
  }

  async #runUnder(task, fault, delayMs = 0) {
    await this.#platform.sleep(delayMs)
    const hasStarted = this.#taskRuns().some(({ id }) => id === task.id)
    const isDefinite = fault === undefined || (hasStarted && HARMLESS_FAULTS.includes(fault))
    this.#starts.most++
    if (isDefinite) this.#starts.least++
    if (fault !== undefined) await this.#inject(fault, task)
    await this.#settle()
    if (isDefinite) expect(this.#results.get(task.id).exitCode).toBe(Number(task.args[1]))
  }

  async #inject(fault, { id, node }) {
    const [cluster, platform] = [this.#cluster, this.#platform]
    const outage = async (ms, begin) => {
      begin()
      await platform.sleep(ms)
      await platform.open()
      // Runners measure every second, which makes nodes resend the reports that were lost.
      cluster.measure(() => 1)
    }
    const faults = {
      restartNode: () => platform.restartNode(node),
      changeLeader: () => outage(10_000, () => cluster.kill('n1')),
      cutBriefly: () => outage(4_000, () => cluster.setLinks(node, 'cut')),
      killRunner: () => cluster.killTaskRunner(node),
      losePower: () => outage(500, () => cluster.switchOff(node)),
      loseMachine: () => outage(LONG_OUTAGE_MS, () => cluster.switchOff(node)),
      cutOff: () => outage(LONG_OUTAGE_MS, () => cluster.setLinks(node, 'cut')),
      cutOffLongTask: () => faults.cutOff(),
      reboot: () => platform.reboot(),
      stop: () => platform.stopTask(id),
      restore: () => this.#restore(),
    }
    await faults[fault]()
  }

  /** The original cluster finishes its task after the backup, and the restored one cannot know. */
  async #restore() {
    const saved = await this.#platform.backUp()
    await this.#platform.sleep(TASK_MS + 1_000)
    this.#cluster.wipe()
    this.#results.clear()
    const before = this.#taskRuns().length
    await this.#platform.restore(saved)
    await this.#settle()
    expect(this.#taskRuns(), 'tasks after a restore').toHaveLength(before)
  }

  async #settle() {
    await this.#cluster.clock.until(() => this.#tasks().every(isFinished))
    await this.#platform.settle()
  }

  #start(run, { args, env }) {
    const [command, exitCode] = run.id.includes('.task-') ? args.slice(-2) : ['serve']
    Object.assign(run, { command, version: Number(env.VERSION) })
    const migrations = this.#taskRuns().filter((it) => it.command === 'migrate')
    if (command === 'serve') {
      const isMigrated = migrations.some((it) => it.version === run.version && hasSucceeded(it))
      if (!isMigrated && this.#releases.get(run.version).exitCode !== undefined) {
        this.#violations.push(`${run.id} starts before its migration has succeeded`)
      }
      return false
    }
    Object.assign(run, { lifetimeMs: this.#taskMs, exitCode: Number(exitCode) })
    if (this.#taskRuns().some(({ id }) => id === run.id)) {
      this.#violations.push(`${run.id} starts twice`)
    }
    if (command === 'migrate' && migrations.some(({ endedMs }) => endedMs === undefined)) {
      this.#violations.push(`${run.id} starts beside another migration`)
    }
    return false
  }

  #noteResults({ tasks }) {
    for (const { record } of tasks.values()) {
      if (!isFinished(record)) continue
      const isAlive = this.#taskRuns().some((it) => it.id === record.id && it.endedMs === undefined)
      if (isAlive && record.state === 'unknown')
        this.#violations.push(`${record.id} is abandoned alive`)
      const first = this.#results.get(record.id) ?? record
      this.#results.set(record.id, first)
      if (first.state !== record.state) this.#violations.push(`${record.id} changes its result`)
    }
  }

  #tasks() {
    return [...this.#cluster.platform('n1').state.records.tasks.values()].map((it) => it.record)
  }

  #taskRuns() {
    return this.#cluster.runs.filter(({ command }) => command !== 'serve')
  }

  #check() {
    expect(this.#violations).toEqual([])
    const runs = this.#taskRuns()
    expect(runs.length, 'the tasks that ran').toBeGreaterThanOrEqual(this.#starts.least)
    expect(runs.length, 'the tasks that ran').toBeLessThanOrEqual(this.#starts.most)
    this.#starts = { least: runs.length, most: runs.length }
    for (const { id, state, exitCode, reason } of this.#tasks()) {
      const run = runs.find((it) => it.id === id)
      if (reason.startsWith('was not started')) expect(run, id).toBeUndefined()
      if (exitCode !== undefined) expect(exitCode, id).toBe(run.exitCode)
      if (state === 'succeeded') expect(hasSucceeded(run), id).toBe(true)
    }
    const { stable, canary } = this
    const canaries = canary ? Math.ceil((canary.instances * canary.percent) / 100) : 0
    const expected = [
      ...Array(stable.instances).fill(`serve ${stable.version}`),
      ...Array(canaries).fill(`serve ${canary?.version}`),
    ]
    const running = this.#cluster.runs.filter(({ endedMs }) => endedMs === undefined)
    const found = running.map(({ command, version }) => `${command} ${version}`)
    expect(found.sort(), 'the processes').toEqual(expected.sort())
  }
}

function hasSucceeded({ exitedWith, terminatedMs }) {
  return exitedWith === 0 && terminatedMs === undefined
}

/** Chooses the next step. `number` is unique in the sequence, and at least 2. */
export function randomTaskStep({ stable, canary, history }, random, number) {
  const exitCode = () => random.pick([0, 0, 0, 3])
  const release = (offset = 0) => {
    return { version: 2 * number + offset, instances: random.int(1, 3), exitCode: exitCode() }
  }
  // A task is claimed and started within a few milliseconds, which faults must hit too.
  const delayMs = () => (random.chance(0.4) ? random.int(0, 30) : random.int(0, TASK_MS + 500))
  const fault = () => [random.pick(FAULTS), delayMs()]
  const choices = [
    () => ['apply', release()],
    () => ['apply', { ...release(), exitCode: undefined }],
    () => ['apply', release(), ...fault()],
    () => ['apply', release(), ...fault()],
    () => ['apply', { ...release(), percent: 50 }, ...fault()],
    () => ['applyTwice', release(1), random.int(0, TASK_MS - 500), { ...release(), exitCode: 0 }],
    () => ['applyCount', random.int(1, 3)],
    () => ['runTask', exitCode(), ...fault()],
    () => ['runTask', exitCode(), ...fault()],
    () => ['rollBack', random.pick([...history.keys()])],
    () => ['scale', random.int(1, 3)],
    () => ['suffer', random.pick(FAULTS.filter((it) => it !== 'stop')), random.pick(NODES)],
  ]
  choices.push(() => [canary === undefined ? 'restart' : 'promote'])
  if ([...history.values()].slice(1).some(({ version }) => version === stable.version)) {
    choices.push(() => ['applyAndRollBack', release(), random.int(0, TASK_MS - 500)])
  }
  return random.pick(choices)()
}
