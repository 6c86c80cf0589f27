/** Random deployments, compared with what the manual says a short name means. */
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { parseBlueprint } from '../../../src/platform/blueprint/index.ts'
import { CallNames, environmentsOf } from '../../../src/platform/calls/call-names.ts'
import { withNameRanks } from '../../../src/platform/calls/name-ranks.ts'
import { BlueprintStore } from '../../../src/platform/deployments/blueprint-store.driver.ts'
import { withVersion } from '../../../src/platform/deployments/canary.ts'
import { nextRecord } from '../../../src/platform/scheduler/rollback.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { rounds, SEED } from '../../support/fixture/seed.ts'

const BLUEPRINTS = ['a', 'b', 'c', 'd']
const SLICES = ['billing', 'web', 'constructor']

function revisionOf({ name, environment, slices }, revision = 1) {
  const lines = [
    `[blueprint]\nname = "${name}"`,
    environment === undefined ? '' : `environment = "${environment}"`,
    '[slices]',
    ...slices.map((slice) => `"com.acme:${slice}:1" = 1`),
  ]
  const { blueprint } = parseBlueprint(Buffer.from(lines.join('\n'))).value
  const built = blueprint.slices.map((it) => ({ ...it, build: `${it.name} ${revision}` }))
  return { ...blueprint, slices: built, revision }
}

/** The records, changed by the functions that nodes use. Deleted blueprints keep draining. */
class Cluster {
  records = { blueprints: new Map(), assignments: new Map(), services: new Map() }
  #environments = new Map()
  #revision = 0

  apply(file, percent) {
    const { blueprints, assignments } = this.records
    this.#revision += 2
    const version = revisionOf(file, this.#revision)
    const next = withVersion(blueprints.get(file.name)?.record, version, percent)
    if (!next.ok) return false
    blueprints.set(file.name, { record: withNameRanks(next.value, blueprints) })
    assignments.set(file.name, { record: { instances: [] } })
    return true
  }

  finish(name, kind) {
    const { record } = this.records.blueprints.get(name)
    const next = nextRecord(record, { progress: { kind } }, []) ?? record
    this.records.blueprints.set(name, { record: next })
  }

  names() {
    this.#environments = environmentsOf(this.records, this.#environments)
    return new CallNames({ records: this.records, reports: [] }, this.#environments)
  }
}

/** The manual's rule: the own slice, else the first one of that name in the same environment. */
class Model {
  environments = new Map()
  /** Oldest first. */
  claims = []

  set({ name, environment = 'default', slices }) {
    this.environments.set(name, environment)
    this.claims = this.claims.filter(
      (it) => it.name !== name || (it.environment === environment && slices.includes(it.slice)),
    )
    for (const slice of slices) {
      if (!this.has(name, slice)) this.claims.push({ name, environment, slice })
    }
  }

  has(name, slice) {
    return this.claims.some((it) => it.name === name && it.slice === slice)
  }

  resolve(slice, from) {
    if (this.has(from, slice)) return from
    const environment = this.environments.get(from) ?? 'default'
    return this.claims.find((it) => it.slice === slice && it.environment === environment)?.name
  }
}

/** Checks the calls through the node, and the names that instances call directly. */
function expectIsolated(names, environments) {
  const crossings = [undefined, ...environments.keys()].flatMap((from) => {
    const direct = new Map(names.all(from))
    return SLICES.flatMap((slice) => [names.find(slice, from).value, direct.get(slice)])
      .filter(
        (it) => it && environments.get(it.blueprint) !== (environments.get(from) ?? 'default'),
      )
      .map((it) => `${from} reaches ${it.blueprint}/${it.slice}`)
  })
  expect(crossings).toEqual([])
}

function expectOwners(names, model) {
  const callers = [undefined, ...model.environments.keys()]
  const table = (resolve) => callers.map((from) => SLICES.map((slice) => resolve(slice, from)))
  expect(table((slice, from) => names.find(slice, from).value?.blueprint)).toEqual(
    table((slice, from) => model.resolve(slice, from)),
  )
  const unreachable = model.claims.filter(({ name, slice }) =>
    callers.some((from) => names.find(`${name}/${slice}`, from).value?.blueprint !== name),
  )
  expect(unreachable).toEqual([])
}

function run({ action, ...file }, cluster, model) {
  const { name, environment = 'default' } = file
  const exists = cluster.records.blueprints.has(name)
  if (action === 'delete') {
    cluster.records.blueprints.delete(name)
    model.claims = model.claims.filter((it) => it.name !== name)
    return
  }
  if (!cluster.apply(file, action === 'failing canary' ? 10 : undefined)) return
  expectIsolated(cluster.names(), new Map(model.environments).set(name, environment))
  if (action !== 'apply' && exists) cluster.finish(name, 'failed')
  else model.set(file)
  cluster.finish(name, 'done')
}

const Step = fc.record({
  action: fc.constantFrom('apply', 'apply', 'failing apply', 'failing canary', 'delete'),
  name: fc.constantFrom(...BLUEPRINTS),
  environment: fc.constantFrom(undefined, 'default', 'staging', 'staging', 'test'),
  slices: fc.subarray(SLICES),
})

test('short names never cross environments, and stay with their first owner', async () => {
  const property = fc.property(fc.array(Step, { maxLength: 25, size: 'max' }), (steps) => {
    const cluster = new Cluster()
    const model = new Model()
    for (const step of steps) {
      run(step, cluster, model)
      expectIsolated(cluster.names(), model.environments)
      expectOwners(cluster.names(), model)
    }
  })
  await fc.assert(property, { seed: SEED, numRuns: rounds(100, 500) })
})

test('a caller whose environment is unknown reaches nothing by short name', () => {
  const cluster = new Cluster()
  cluster.apply({ name: 'a', slices: ['billing'] })
  expect(cluster.names().find('billing', 'gone').error.detail).toContain('gone was deleted')
  expect(cluster.names().find('billing', 'service.flags').value.blueprint).toBe('a')
})

const host = hostReplicated(1)
afterAll(() => host.close())

test('a name that two blueprints take at the same time has one owner', async () => {
  const control = host.tenant
  const apply = (name, slices) => {
    const state = new PlatformState(control)
    const store = new BlueprintStore({ control, state, newRequestId: () => crypto.randomUUID() })
    return store.change(name, (found) => withVersion(found, revisionOf({ name, slices })))
  }
  await apply('a', [])
  await Promise.all([apply('b', ['billing']), apply('c', ['billing'])])
  const { value: records } = await new PlatformState(control).read()
  expect(new CallNames({ records, reports: [] }).find('billing', 'a').ok).toBe(true)
})
