/**
 * The model of a blueprint with a Java worker, on machines whose JDKs change. Its invariants: a
 * worker that fails after ten seconds is rolled back, and a revision's Java never changes.
 */
import { expect } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { classFor } from '../launch/jars.ts'
import { SimulatedPlatform } from './simulated-platform.ts'

/** Versions above all real ones, so that the JDKs of the test's machine cannot run the worker. */
export const JAVAS = [91, 92, 93, 94]

const FIRST_RELEASE = { version: '1', javaLeast: JAVAS[0], instances: 1, isSingleton: false }
const FAILS_AFTER_MS = 10_000
/** Three batches of a minute each, and a rollback. */
const ROLLOUT_MS_MAX = 400_000

const fails = (version) => version.endsWith('-fails')

function blueprintOf({ version, instances, isSingleton, java }) {
  return `[blueprint]
    name = "shop"
    [slices."com.acme:mailer:${version}"]
    port = false
    instances = ${instances}
    singleton = ${isSingleton}
    ${java === undefined ? '' : `java = ${java}`}
    env = { VERSION = "${version}", JAVA_TOOL_OPTIONS = "-Xshare:off" }`
}

export class WorkerSequence {
  /** The release that has to run, with the Java that it has to run on in `runsOn`. */
  stable
  /** The successful releases among the ten that are kept, by revision. */
  history = new Map()
  javas
  #platform
  #revisions = []
  #taken = []
  /** The Java on which each build was first started. */
  #javaOfBuild = new Map()
  #violations = []

  /** `javas` are the `FakeJavas` of all nodes. */
  constructor(javas) {
    this.javas = javas
    this.#platform = new SimulatedPlatform({
      start: (run, spec) => this.#start(run, spec),
      onRecords: undefined,
      javas: () => javas.versions,
    })
  }

  async begin() {
    await this.#platform.open()
    await this.take(['apply'])
  }

  /** A step is the name of a method below, and its arguments. */
  async take(step) {
    const [method, ...args] = step
    this.#taken.push(JSON.stringify(step))
    try {
      await this[method](...args)
      await this.#platform.settle(ROLLOUT_MS_MAX)
      this.#check()
    } catch (error) {
      error.message += `\nafter these steps:\n${this.#taken.join('\n')}`
      throw error
    }
  }

  get hasItsJava() {
    return this.javas.versions.includes(this.stable.runsOn)
  }

  async apply(changes) {
    const release = { ...(this.stable ?? FIRST_RELEASE), java: undefined, ...changes }
    const jar = await jarOf(['Main-Class: Main'], [['Main.class', classFor(release.javaLeast)]])
    await this.#platform.stores.publish(`com.acme:mailer:${release.version}`, jar)
    const { revision } = await this.#platform.applyFile(blueprintOf(release))
    const runsOn = release.java ?? this.#choose(release, [this.stable?.runsOn])
    this.#noteRevision(revision, { ...release, runsOn })
  }

  /** Applies the stable release again, which must restart nothing. */
  async applyUnchanged() {
    const before = this.#running()
    await this.apply({ java: this.stable.java })
    await this.#platform.settle(ROLLOUT_MS_MAX)
    expect(this.#running(), 'the processes').toEqual(before)
  }

  async rollBack(revision) {
    const past = this.history.get(revision)
    const rolledBack = await this.#platform.rollBack(revision)
    const runsOn = this.#choose(past, [past.runsOn, this.stable.runsOn])
    const namesJava = rolledBack.notes.some((note) => note.includes(`Java ${past.runsOn}`))
    expect(namesJava, 'the note on a missing Java').toBe(runsOn !== past.runsOn)
    this.#noteRevision(rolledBack.revision, { ...past, runsOn })
  }

  async scale(instances) {
    await this.#platform.scale('mailer', instances)
    this.stable = { ...this.stable, instances }
  }

  restart() {
    return this.#platform.restart()
  }

  restartNode(node) {
    return this.#platform.restartNode(node)
  }

  reboot() {
    return this.#platform.reboot()
  }

  installJava(version) {
    this.javas.install(version)
  }

  removeJava(version) {
    this.javas.remove(version)
  }

  /** Returns the first of `earlier` that is installed and can run the release, or the newest. */
  #choose({ javaLeast }, earlier) {
    const usable = this.javas.versions.filter((version) => version >= javaLeast)
    return earlier.find((version) => usable.includes(version)) ?? usable[0]
  }

  #noteRevision(revision, release) {
    this.#revisions.push(revision)
    this.history.delete(this.#revisions.at(-11))
    if (fails(release.version)) return
    this.stable = release
    this.history.set(revision, release)
  }

  #start(run, { command, env }) {
    run.version = env.VERSION
    run.java = this.javas.versionOf(command)
    if (fails(run.version)) run.lifetimeMs = FAILS_AFTER_MS
    const first = this.#javaOfBuild.get(run.revision) ?? run.java
    this.#javaOfBuild.set(run.revision, first)
    if (run.java !== first) this.#violations.push(`${run.id}: Java ${first} became ${run.java}`)
    return false
  }

  #running() {
    return this.#platform.cluster.runs.filter(({ endedMs }) => endedMs === undefined)
  }

  #check() {
    const { version, runsOn, instances } = this.stable
    const running = this.#running().map((it) => `${it.version} on Java ${it.java}`)
    expect(running, 'the instances').toEqual(Array(instances).fill(`${version} on Java ${runsOn}`))
    expect(this.#violations, 'builds whose Java has changed').toEqual([])
  }
}

/** Chooses the next step. `number` is unique in the sequence, and at least 2. */
export function randomWorkerStep({ stable, history, javas, hasItsJava }, random, number) {
  const installed = javas.versions
  const missing = JAVAS.filter((version) => !installed.includes(version))
  const changes = (version) => {
    const javaLeast = random.chance(0.7) ? JAVAS[0] : random.pick(installed)
    const java = random.chance(0.2) ? installed[0] : undefined
    const isSingleton = random.chance(0.3)
    return { version, javaLeast, java, isSingleton, instances: isSingleton ? 1 : random.int(1, 2) }
  }
  const choices = [() => ['apply', changes(`${number}`)]]
  const targets = [...history].filter(([, { java, javaLeast }]) =>
    java === undefined ? installed[0] >= javaLeast : installed.includes(java),
  )
  if (targets.length > 0) choices.push(() => ['rollBack', random.pick(targets)[0]])
  if (!hasItsJava) {
    // Running instances continue, but none can be started until another Java is chosen.
    if (installed[0] >= stable.javaLeast) choices.push(() => ['apply'])
    return random.pick(choices)()
  }
  choices.push(
    () => ['apply', changes(`${number}-fails`)],
    () => ['applyUnchanged'],
    () => ['restart'],
    () => ['restartNode', random.pick(['n1', 'n2', 'n3'])],
    () => ['reboot'],
  )
  if (!stable.isSingleton) choices.push(() => ['scale', random.int(1, 2)])
  if (missing.length > 0 && random.chance(0.25)) return ['installJava', random.pick(missing)]
  if (installed.length > 1 && random.chance(0.15)) return ['removeJava', random.pick(installed)]
  return random.pick(choices)()
}
