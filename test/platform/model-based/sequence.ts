/** Takes steps on a platform and on the model, and compares the two after each step. */
import { expect } from 'vitest'
import { describeInstance, Model, scaledTo, steadyPaths, succeeds } from './model.ts'
import { cacheOptionsOf } from './probe.ts'

export class Sequence {
  model = new Model()
  #platform
  #taken = []
  /** By slice, its data directories: their marks, and the least instance count that has used them. */
  #directories = new Map()
  #visits = 0
  #cacheEntries = 0
  /** The releases that the current step applies. */
  #applied = []

  /** `platform` is a `SimulatedPlatform` or a `RealPlatform`. */
  constructor(platform) {
    this.#platform = platform
  }

  async begin() {
    await this.setSecret('right-1')
    await this.take(['apply'])
  }

  /** A step is the name of a method below, and its arguments. */
  async take(step) {
    const [method, ...args] = step
    this.#taken.push(JSON.stringify(step))
    const { stable, canary } = this.model
    this.#applied = [stable, canary]
    try {
      await this[method](...args)
      this.#checkPrivacy()
      await this.check()
    } catch (error) {
      error.message += `\nafter these steps:\n${this.#taken.join('\n')}`
      throw error
    }
  }

  async setSecret(password) {
    await this.#platform.setSecret(password)
    this.model.password = password
  }

  apply(changes) {
    const release = this.model.releaseWith(changes)
    return this.#rollOut(release, () => this.#platform.apply(release))
  }

  /** Applies a good release while another is being rolled out. */
  applyTwice(firstChanges, delayMs, changes) {
    const [first, release] = [firstChanges, changes].map((it) => this.model.releaseWith(it))
    this.#applied.push(first)
    const start = async () => {
      this.model.history.push({ revision: await this.#platform.apply(first) })
      await this.#platform.sleep(delayMs)
      return this.#platform.apply(release)
    }
    return this.#rollOut(release, start, steadyPaths([this.model.stable, first, release]))
  }

  applyAndRestartNode(changes, delayMs, node) {
    const release = this.model.releaseWith(changes)
    const start = async () => {
      const revision = await this.#platform.apply(release)
      await this.#platform.sleep(delayMs)
      await this.#platform.restartNode(node)
      return revision
    }
    return this.#rollOut(release, start, [])
  }

  rollBack(revision) {
    const past = this.model.history.find((it) => it.revision === revision).release
    const release = this.model.restored(past)
    return this.#rollOut(release, async () => {
      const rolledBack = await this.#platform.rollBack(revision)
      const namesSecret = rolledBack.notes.some((note) => note.includes('"db" has changed'))
      expect(namesSecret, 'the note on changed secrets').toBe(past.password !== release.password)
      return rolledBack.revision
    })
  }

  async tryCanary(changes, percent) {
    const { model } = this
    const release = model.releaseWith(changes)
    this.#applied.push(release)
    const revision = await this.#serving(() => this.#platform.apply(release, percent))
    model.history.push({ revision })
    model.canary = succeeds(release) ? { ...release, percent } : undefined
  }

  async promote() {
    const { model } = this
    await this.#serving(() => this.#platform.promote(), steadyPaths([model.stable, model.canary]))
    model.stable = model.canary
    model.canary = undefined
  }

  async endCanary() {
    await this.#serving(() => this.#platform.rollBack())
    this.model.canary = undefined
  }

  async scale(role, instances) {
    const { stable } = this.model
    const scaled = { ...stable, [role]: scaledTo(stable[role], instances) }
    const paths = steadyPaths([stable, scaled])
    await this.#serving(() => this.#platform.scale(stable[role].name, instances), paths)
    this.model.stable = scaled
  }

  restart() {
    return this.#serving(() => this.#platform.restart())
  }

  restartNode(node) {
    return this.#serving(() => this.#platform.restartNode(node), [])
  }

  /** Switches all machines off and on. */
  reboot() {
    return this.#serving(() => this.#platform.reboot(), [])
  }

  /** Visits all probes, and compares their reports with the model. */
  async check() {
    const { stable, canary, password } = this.model
    const reports = []
    for (const { slice, visit } of await this.#platform.probes()) {
      const mark = `${++this.#visits};`
      reports.push({ slice, mark, ...(await visit(mark)) })
    }
    const instances = reports.map((it) =>
      describeInstance(it.slice, it.version, it.password, it.marks !== undefined),
    )
    expect(instances.sort(), 'the instances').toEqual(this.model.instances())
    this.#checkData(reports.filter(({ marks }) => marks !== undefined))

    this.#cacheEntries += reports.filter((it) => it.password !== undefined).length
    await this.#platform.expectCache({
      entries: this.#cacheEntries,
      settings: cacheOptionsOf(stable.front.version),
    })
    expect(await this.#platform.canaryShare(), 'the share of the canary').toBe(canary?.percent)
    expect(await this.#platform.stockRoutes(), 'the stock routes').toEqual(this.model.stockRoutes())
    const old = new Set([stable.password, canary?.password ?? password, password]).size - 1
    expect(await this.#platform.oldSecretCount(), 'old secret values').toBe(old)
  }

  /** An internal route is at no time served on a public port, unless a release makes it public. */
  #checkPrivacy() {
    const exposures = this.#platform.publicStockSightings?.splice(0) ?? []
    if (this.#applied.some((it) => it?.stockRoute === 'public')) return
    expect(exposures.slice(0, 3), 'internal routes on a public port').toEqual([])
  }

  /** A slice gets all directories that it has had with this many instances or fewer, unchanged. */
  #checkData(reports) {
    const count = reports.length
    const { name } = this.model.stable.back
    const known = this.#directories.get(name) ?? []
    this.#directories.set(name, known)
    const found = reports.map(({ marks }) => marks).filter((marks) => marks !== '')
    const required = known.filter((it) => it.count <= count).map(({ marks }) => marks)
    expect(found, 'the data').toEqual(expect.arrayContaining(required))
    expect(found, 'the directories with data').toHaveLength(Math.min(count, known.length))
    for (const { marks, mark } of reports) {
      if (marks === '') known.push({ marks, count })
      const directory = known.find((it) => it.marks === marks)
      expect(directory, `a directory of ${name} with ${marks}`).toBeDefined()
      directory.marks += mark
      directory.count = Math.min(directory.count, count)
    }
  }

  /** A release that fails ends the canary, and changes nothing else. */
  async #rollOut(release, start, paths = steadyPaths([this.model.stable, release])) {
    const { model } = this
    this.#applied.push(release)
    const revision = await this.#serving(start, paths)
    model.history.push({ revision, release, hasSucceeded: succeeds(release) })
    model.canary = undefined
    if (succeeds(release)) model.stable = release
  }

  /** Makes a change and waits for its end, during which no request to these paths may fail. */
  async #serving(change, paths = steadyPaths([this.model.stable])) {
    const traffic = this.#platform.sendRequests(paths)
    try {
      const result = await change()
      await this.#platform.settle()
      return result
    } finally {
      expect((await traffic.end()).slice(0, 3), 'failed requests').toEqual([])
    }
  }
}
