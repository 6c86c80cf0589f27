import { afterAll, beforeEach, expect, test } from 'vitest'
import type { RequestId } from '../../../src/base/ids.ts'
import { ok } from '../../../src/base/result.ts'
import { BlueprintStore } from '../../../src/platform/deployments/blueprint-store.driver.ts'
import { RouteRegistry } from '../../../src/platform/routes/route-registry.driver.ts'
import {
  BLUEPRINTS,
  type DeployedSlice,
  type Deployment,
  encodeBlueprintRecord,
} from '../../../src/platform/state/records.ts'
import { PlatformState } from '../../../src/platform/state/state.driver.ts'
import { hostReplicated } from '../../cluster/control/replicated-host.ts'
import { slice } from '../world.ts'

const host = hostReplicated(1)
afterAll(() => host.close())

let requests = 0
const newRequestId = () => `routes ${++requests}` as RequestId

/** What one node has of the records, and the book with which it changes them. */
function node() {
  const state = new PlatformState(host.tenant)
  const options = { control: host.tenant, state, newRequestId }
  return { state, store: new RouteRegistry(options) }
}
const [one, two] = [node(), node()]

function versionOf(...slices: readonly DeployedSlice[]): Deployment {
  return { name: 'shop', requires: [], routes: [], slices, revision: 1, appliedMs: 0, by: '' }
}

async function apply(...slices: readonly DeployedSlice[]): Promise<void> {
  const value = encodeBlueprintRecord({ desired: versionOf(...slices), state: 'healthy' })
  const operation = { kind: 'put', key: `${BLUEPRINTS}shop`, value } as const
  await host.tenant.write([operation], { requestId: newRequestId() })
}

const web = { blueprint: 'shop', slice: 'web', build: 'w1' }
const job = { blueprint: 'shop', slice: 'job', build: 'j1' }

beforeEach(async () => {
  await apply()
  await one.state.read()
  await one.store.tidy()
  await apply(slice({ name: 'web', build: 'w1' }), slice({ name: 'job', build: 'j1' }))
})

test('of two slices that register a route on two nodes at once, one gets it', async () => {
  const routes = { routes: [{ method: 'POST', path: '/orders' }] }
  const answers = await Promise.all([
    one.store.register(web, routes),
    two.store.register(job, routes),
  ])
  const winner = answers[0].ok ? 'web' : 'job'
  const detail = `POST:/orders belongs to the slice "${winner}" of the blueprint "shop"`
  const refusal = { ok: false, error: expect.objectContaining({ kind: 'conflict', detail }) }
  expect(answers).toContainEqual({ ok: true, value: undefined })
  expect(answers).toContainEqual(refusal)
})

test('of a line of [routing] and a slice that want a route at once, one gets it', async () => {
  const store = new BlueprintStore({ control: host.tenant, state: two.state, newRequestId })
  const routes = [{ path: '/orders', slice: 'other' }]
  const desired = { ...versionOf(slice({ name: 'other' })), name: 'other', routes }
  const winners = new Set<string>()
  // Each step of the nodes is a microtask, so the second one begins at another of them each time.
  const after = async (steps: number) => {
    for (let step = 0; step < steps; step++) await Promise.resolve()
  }
  for (let delay = -20; delay < 100; delay += 5) {
    const [registered, applied] = await Promise.all([
      after(-delay).then(() => one.store.register(web, { routes: [{ path: '/orders' }] })),
      after(delay).then(() => store.change('other', () => ok({ desired, state: 'changing' }))),
    ])
    expect(registered.ok).toBe(!applied.ok)
    winners.add(applied.ok ? 'applied' : 'registered')
    await store.change('other', () => ok(undefined))
    await one.store.register(web, { routes: [] })
  }
  expect(winners.size).toBe(2)
})

test('slices that register at once all get their own routes', async () => {
  const answers = await Promise.all(
    Array.from({ length: 20 }, (_, at) =>
      [one, two][at % 2]!.store.register(
        { ...web, slice: `s${at}` },
        { routes: [{ path: `/s${at}` }] },
      ),
    ),
  )
  expect(answers.every(({ ok }) => ok)).toBe(true)
})

test('the same list is written once, in any order', async () => {
  await one.store.register(web, { routes: [{ path: '/a' }, { path: '/b', method: 'get' }] })
  await one.state.read()
  const before = one.state.records.routes.get('shop/web/w1')
  expect(before?.record.routes).toEqual([{ path: '/a' }, { path: '/b', method: 'GET' }])
  await two.store.register(web, { routes: [{ method: 'GET', path: '/b' }, { path: '/a' }] })
  await one.state.read()
  expect(one.state.records.routes.get('shop/web/w1')).toEqual(before)
})

test('a route that was given back can be had by another slice', async () => {
  await one.store.register(web, { routes: [{ path: '/a' }] })
  expect(await two.store.register(job, { routes: [{ path: '/a' }] })).toMatchObject({ ok: false })
  await one.store.register(web, { routes: [] })
  expect(await two.store.register(job, { routes: [{ path: '/a' }] })).toMatchObject({ ok: true })
})

test('routes go with the build that has registered them', async () => {
  await one.store.register(web, { routes: [{ path: '/a' }] })
  await one.store.register(job, { routes: [{ path: '/b' }] })
  await apply(slice({ name: 'web', build: 'w2' }), slice({ name: 'job', build: 'j1' }))
  await one.state.read()
  await one.store.tidy()
  await one.state.read()
  expect([...one.state.records.routes.keys()]).toEqual(['shop/job/j1'])
})

test.each([
  [{ routes: [{ path: 'shop' }] }, '"shop" is not a valid path'],
  [{ routes: [{ path: '/a', host: 'shop.example:80' }] }, 'without a port'],
  [{ routes: [{ path: '/a', methode: 'GET' }] }, 'methode'],
  [{ routes: [{ path: '/a', timeoutMs: 30 * 86_400_000 }] }, 'routes.0.timeoutMs: Too big'],
  [{ routes: [{ path: '/a/{x}' }, { path: '/a/{y}' }] }, '/a/{y} is registered twice'],
  [{ routes: Array.from({ length: 501 }, (_, at) => ({ path: `/${at}` })) }, '500'],
  [{ routes: [1, 2].map((at) => ({ path: `/${at}${'x'.repeat(40_000)}` })) }, '60 KiB'],
  [undefined, 'expected object'],
])('refuses a list that is none', async (given, detail) => {
  const refused = await one.store.register(web, given)
  expect(refused).toMatchObject({
    error: { kind: 'invalid', detail: expect.stringContaining(detail) },
  })
})

test("a build's record keeps the routes of its other instances, and changes only with the union", async () => {
  const holder = (...paths) => ({
    announce: () => {},
    heldByOthers: async (routes) => routes.filter(({ path }) => paths.includes(path)),
  })
  const register = async (paths, others) => {
    const routes = paths.map((path) => ({ path }))
    expect(await one.store.register(web, { routes }, others)).toMatchObject({ ok: true })
    return one.state.records.routes.get('shop/web/w1')
  }
  await register(['/a'], holder())
  const both = await register(['/b'], holder('/a'))
  expect(both.record.routes).toEqual([{ path: '/a' }, { path: '/b' }])
  expect(await register(['/a', '/b'], holder('/a'))).toEqual(both)
  expect((await register([], holder('/a'))).record.routes).toEqual([{ path: '/a' }])

  const many = Array.from({ length: 500 }, (_, at) => ({ path: `/${at}` }))
  expect(await one.store.register(web, { routes: many }, holder('/a'))).toMatchObject({
    error: { kind: 'invalid', detail: expect.stringContaining('500 routes together') },
  })
})
