/**
 * The model of what a `release` token may reach. Its invariants: the token never reaches more than
 * the approval, and it can return to the approved revision and to any kept, healthy one since.
 * Beside older nodes, the desired revision takes the place of the approval, as it does in 0.9.0.
 */
import { expect } from 'vitest'
import { Secrets } from '../../../src/platform/deployments/secrets.driver.ts'
import { TASKS } from '../../../src/platform/state/records.ts'
import { jarOf } from '../../support/fixture/jar.ts'
import { classFor } from '../launch/jars.ts'
import { ADMIN, CI, twoTeams } from '../routes/two-teams.ts'
import { ARTIFACTS, fileOf, isWithin, SECRETS, SWITCHES } from './approval-blueprint.ts'

const AUTHORS = { admin: ADMIN, ci: CI }

export class ApprovalSequence {
  #billing
  #parts
  /** A revision has its `release`, its `number` and its `approval`, which is a revision too. */
  #healthy = []
  #desired
  #isTaskApproved = false
  #version = 0

  async begin({ switches = [] } = {}) {
    const { shop, billing, parts } = await twoTeams()
    this.#billing = billing
    this.#parts = parts
    await shop.apply(ADMIN, [{ path: '/api/*' }])
    const jar = await jarOf(['Main-Class: Main'], [['Main.class', classFor(17)]])
    for (const artifact of ARTIFACTS) await billing.publish(artifact, jar)
    for (const secret of SECRETS) await new Secrets(parts).set(secret, Buffer.from('a'))
    await this.release({ author: 'admin', toggles: switches, end: 'done' })
  }

  /** With the end `under-way`, the next release replaces the rollout. */
  async release({ author, toggles, end }) {
    const revision = await this.#apply(author, this.#newRelease(toggles))
    if (revision !== undefined) await this.#rollOut(author, revision, end)
  }

  /** Releases more often than the history keeps. */
  async releaseOften() {
    for (let count = 0; count < 11; count++)
      await this.release({ author: 'ci', toggles: [], end: 'done' })
  }

  /** Applies the running file, which adds a revision only after a failure. */
  async applyAgain({ author }) {
    await this.#finish('done')
    const revision = await this.#apply(author, this.#desired.release)
    if (revision === undefined) return
    if (revision.number !== this.#desired.number) await this.#rollOut(author, revision, 'done')
    else if (author === 'admin') this.#desired.approval = this.#desired
  }

  /** `end` is `failed`, `cancel` or `promote`, and the last two are up to `finisher`. */
  async tryCanary({ author, toggles, end, finisher }) {
    await this.#finish('done')
    const canary = await this.#apply(author, this.#newRelease(toggles), 50)
    if (canary === undefined) return
    const hasStarted = await this.#start(author, canary)
    if (!hasStarted || end === 'failed') return this.#billing.finishRollout('failed')
    const promoted = end === 'promote' && (await this.#billing.promote(AUTHORS[finisher]))
    if (promoted) this.#check(finisher, canary.release, promoted)
    if (promoted.ok) {
      if (finisher === 'admin') canary.approval = canary
      this.#desired = canary
    } else {
      expect((await this.#billing.rollBack(AUTHORS[finisher])).error).toBeUndefined()
    }
    await this.#finish('done')
  }

  /** Rolls back to a healthy revision, which `choice` counts back from the latest. */
  async rollBack({ author, choice, end }) {
    await this.#finish('done')
    const kept = await this.#keptRevisions()
    await this.#rollBackTo(author, kept.at(-1 - (choice % kept.length)), end)
  }

  /** Checks the second invariant, for the approved revision or for a `choice` of those since. */
  async goBack({ choice = 0 } = {}) {
    await this.#finish('done')
    const { approval } = this.#desired
    const since = (await this.#keptRevisions()).filter(({ number }) => number > approval.number)
    const target = [approval, ...since][choice % (1 + since.length)]
    await this.#rollBackTo('ci', target, 'done')
    const [running] = this.#parts.state.records.blueprints.get('billing').record.desired.slices
    expect(running.args[0], 'the version after going back').toBe(`${target.release.version}`)
  }

  async #keptRevisions() {
    const { value } = await this.#billing.history.versions('billing')
    return this.#healthy.filter(({ number }) => value.some((it) => it.revision === number))
  }

  #newRelease(toggles) {
    const switches = new Set(this.#desired?.release.switches)
    if (this.#isTaskApproved) switches.add('task')
    else switches.delete('task')
    return { version: ++this.#version, switches: switches.symmetricDifference(new Set(toggles)) }
  }

  async #apply(author, release, percent) {
    const { deployments } = this.#billing
    const result = await deployments.apply(fileOf(release), AUTHORS[author], { percent })
    // Not every change can be a canary.
    if (percent !== undefined && result.error?.kind === 'conflict') return undefined
    const hasTask = release.switches.has('task')
    this.#check(author, release, result, hasTask === this.#isTaskApproved)
    if (!result.ok) return undefined
    this.#isTaskApproved = hasTask
    // A task without a record counts as succeeded.
    const { control, newRequestId } = this.#parts
    const key = TASKS + result.value.taskId
    if (hasTask) await control.write([{ kind: 'delete', key }], { requestId: newRequestId() })
    return this.#revisionOf(author, release, result)
  }

  async #rollBackTo(author, { number, release }, end) {
    const result = await this.#billing.deployments.rollback(
      'billing',
      { revision: number },
      AUTHORS[author],
    )
    this.#check(author, release, result)
    if (result.ok) await this.#rollOut(author, this.#revisionOf(author, release, result), end)
  }

  #check(author, release, { error }, hasApprovedTask = true) {
    const isAllowed =
      author === 'admin' || (hasApprovedTask && isWithin(release, this.#desired.approval.release))
    if (isAllowed) expect(error, 'a change within the approval').toBeUndefined()
    else expect(error?.kind, 'a change beyond the approval').toBe('forbidden')
  }

  #revisionOf(author, release, { value }) {
    const revision = { release, number: value.historyRevision }
    revision.approval = author === 'ci' ? this.#desired.approval : revision
    return revision
  }

  async #rollOut(author, revision, end) {
    this.#desired = revision
    const hasStarted = await this.#start(author, revision)
    if (!hasStarted) await this.#finish('failed')
    else if (end !== 'under-way') await this.#finish(end)
  }

  /** Registers the routes of the revision's code, and returns whether that was allowed. */
  async #start(author, { release, approval }) {
    const takes = release.switches.has('takeover')
    const paths = [`/invoices/${release.version}`, ...(takes ? ['/api/orders/*'] : [])]
    const { ok } = await this.#billing.register(...paths.map((path) => ({ path })))
    const isAllowed = author === 'admin' || !takes || approval.release.switches.has('takeover')
    expect(ok, 'whether the routes are registered').toBe(isAllowed)
    return ok
  }

  async #finish(end) {
    if (end === 'failed') {
      await this.#billing.finishRollout('failed')
      this.#desired = this.#healthy.at(-1)
    }
    await this.#billing.finishRollout('done')
    if (this.#desired !== this.#healthy.at(-1)) this.#healthy.push(this.#desired)
  }
}

/** Returns a random step: `run` takes it, and `text` describes it in the report of a failure. */
export function randomApprovalStep(sequence, random) {
  const step = (method, options = {}) => ({
    text: `${method.name}(${JSON.stringify(options)})`,
    run: () => method.call(sequence, options),
  })
  const anyone = () => random.pick(['admin', 'ci', 'ci'])
  const toggles = Array.from({ length: random.int(1, 2) }, () => random.pick(random.pick(SWITCHES)))
  const end = random.pick(['done', 'done', 'failed'])
  if (random.chance(0.02)) return step(sequence.releaseOften)
  return random.pick([
    step(sequence.release, { author: 'ci', toggles, end }),
    step(sequence.release, { author: anyone(), toggles, end }),
    step(sequence.release, { author: anyone(), toggles, end: 'under-way' }),
    step(sequence.applyAgain, { author: anyone() }),
    step(sequence.tryCanary, {
      author: anyone(),
      toggles,
      end: random.pick(['failed', 'cancel', 'promote']),
      finisher: anyone(),
    }),
    step(sequence.rollBack, { author: anyone(), choice: random.int(0, 9), end }),
    step(sequence.goBack, { choice: random.int(0, 9) }),
  ])
}
