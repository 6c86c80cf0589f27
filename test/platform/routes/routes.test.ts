import { expect, test } from 'vitest'
import type { NodeId } from '../../../src/base/ids.ts'
import type { RegisteredRoute } from '../../../src/platform/blueprint/index.ts'
import {
  ownedRoutes,
  superfluousRoutes,
  takenRoutes,
  urlsOf,
} from '../../../src/platform/routes/owned-routes.ts'
import { routeDigests } from '../../../src/platform/routes/route-holders.ts'
import { testRoute } from '../../../src/platform/routes/route-list.ts'
import { placedRoutes, type RoutingView, routesOf } from '../../../src/platform/routes/routes.ts'
import type {
  BlueprintRecord,
  DeployedSlice,
  Deployment,
} from '../../../src/platform/state/records.ts'
import { slice } from '../world.ts'

const self = 'n1' as NodeId

type Versions = Pick<BlueprintRecord, 'wish' | 'good' | 'canary'>

function version(routes: Deployment['routes'], ...slices: readonly DeployedSlice[]): Deployment {
  return { name: 'shop', requires: [], routes, slices, revision: 1, appliedMs: 0, by: '' }
}

/** Instances are `<slice>/<build>`, all healthy on this node; `registered` is by `<blueprint>/<slice>/<build>`. */
function view(
  blueprints: Readonly<Record<string, Versions>>,
  registered: Readonly<Record<string, readonly RegisteredRoute[]>> = {},
  instances: readonly string[] = [],
): RoutingView {
  const read = <T>(record: T) => ({ record, revision: 1 })
  const placed = instances.map((name, at) => {
    const [slice = '', build = ''] = name.split('/')
    return { id: `${name} ${at}`, slice, build, node: self, isLeaving: false }
  })
  const rest = { state: 'healthy', port: 1, isNodeUp: true, blueprint: 'shop' } as const
  const idle = { startedMs: 0, restarts: 0, memoryBytes: 0, cpuMs: 0 }
  return {
    self,
    routerOf: () => undefined,
    instances: placed.map((it) => ({ ...it, ...rest, ...idle })),
    records: {
      blueprints: new Map(
        Object.entries(blueprints).map(([name, it]) => [name, read({ state: 'healthy', ...it })]),
      ),
      assignments: new Map([['shop', read({ next: 1, instances: placed })]]),
      routes: new Map(Object.entries(registered).map(([name, routes]) => [name, read({ routes })])),
    },
  }
}

/** Who answers each route. */
function answers(given: RoutingView): Readonly<Record<string, string>> {
  return Object.fromEntries(
    routesOf(given).map(({ path, source, slice, targets }) => [
      path,
      [source, slice, ...targets.map(({ instance }) => instance)].join(' '),
    ]),
  )
}

const web = { path: '/web', slice: 'web' }
const v1 = slice({ build: 'v1' })
const v2 = slice({ build: 'v2' })

test('only instances that have registered a route get its requests', () => {
  const blueprints = {
    shop: { desired: version([], v2), good: version([], v1) },
  }
  const own = { 'shop/web/v1': [{ path: '/old' }, web], 'shop/web/v2': [web, { path: '/new' }] }
  expect(answers(view(blueprints, own, ['web/v1', 'web/v2']))).toEqual({
    '/old': 'registered web web/v1 0',
    '/web': 'registered web web/v1 0 web/v2 1',
    '/new': 'registered web web/v2 1',
  })
  expect(answers(view(blueprints, own))['/new']).toBe('registered web')
})

test('what a build has registered is gone when nothing needs the build', () => {
  const own = { 'shop/web/v1': [web] }
  expect(answers(view({ shop: { desired: version([], v2) } }, own))).toEqual({})
  expect(answers(view({}, own))).toEqual({})
})

test('a registered route takes over from [routing] when an instance can answer it', () => {
  const blueprints = { shop: { desired: version([web], v2) } }
  const own = { 'shop/web/v2': [web] }
  expect(answers(view(blueprints, own, ['web/v1']))['/web']).toBe('blueprint web web/v1 0')
  expect(answers(view(blueprints, own, ['web/v1', 'web/v2']))['/web']).toBe(
    'registered web web/v2 1',
  )
  expect(answers(view(blueprints, own))['/web']).toBe('registered web')
})

test('a route that moves to another slice is answered all the time', () => {
  const slices = [v2, slice({ name: 'next', build: 'n1' })]
  const blueprints = { shop: { desired: version([], ...slices), good: version([], v1) } }
  const own = { 'shop/web/v1': [web], 'shop/next/n1': [web] }
  expect(answers(view(blueprints, own, ['web/v1']))['/web']).toBe('registered web web/v1 0')
  expect(answers(view(blueprints, own, ['web/v1', 'next/n1']))['/web']).toBe(
    'registered next web/v1 0 next/n1 1',
  )
})

test('a line of [routing] that somebody else has is refused, and the own one is not', () => {
  const desired = version([web], v1)
  const { records } = view({ shop: { desired } }, { 'shop/web/v1': [{ path: '/orders/{id}' }] })
  const faults = (name: string, path: string, slice = 'web') =>
    takenRoutes({ ...version([{ path, slice }], v1), name }, records).map((it) => it.detail)
  expect(faults('other', '/web')).toEqual([
    '/web belongs to the slice "web" of the blueprint "shop"',
  ])
  expect(faults('other', '/orders/{no}')).toEqual([
    '/orders/{id} belongs to the slice "web" of the blueprint "shop"',
  ])
  expect(faults('shop', '/web')).toEqual([])
  expect(faults('shop', '/orders/{id}')).toEqual([])
  expect(faults('shop', '/orders/{id}', 'next')).toHaveLength(1)
})

test('lines of [routing] that slices register too are superfluous', () => {
  const desired = version([web, { path: '/x', slice: 'web' }], v1)
  const own = { 'shop/web/v1': [web, { path: '/a/{b}', host: 'a.example' }] }
  const owned = ownedRoutes(view({ shop: { desired } }, own).records)
  expect(superfluousRoutes(desired, owned)).toEqual(['/web'])
  expect(urlsOf('shop', owned, 'http://127.0.0.1:8000')).toEqual([
    'http://127.0.0.1:8000/web',
    'http://127.0.0.1:8000/x',
    'http://a.example:8000/a/{b}',
  ])
})

test('an address has HTTPS if its host has a certificate, and no default port', () => {
  const routes = ['a.example', 'b.example', undefined].map((host) => ({ ...web, host }))
  const owned = ownedRoutes(view({ shop: { desired: version(routes, v1) } }, {}).records)
  const has = (host) => host === 'a.example'
  expect(urlsOf('shop', owned, 'http://[::1]:80', { port: 443, has })).toEqual([
    'https://a.example/web',
    'http://b.example/web',
    'http://[::1]/web',
  ])
  expect(urlsOf('shop', owned, 'http://a.example:8080', { port: 8443, has })).toEqual([
    'https://a.example:8443/web',
    'http://b.example:8080/web',
  ])
})

test('a canary gets its share while both versions have instances', () => {
  const routes = [{ path: '/shop/*', slice: 'web' }]
  const [desired, next] = [version(routes, v1), version(routes, v2)]
  const canary = { version: next, percent: 10, hasStarted: true }
  const sharesWith = (...instances: string[]) =>
    routesOf(view({ shop: { desired, canary } }, {}, instances)).map(({ targets, canary }) => [
      targets.map(({ instance }) => instance),
      canary && [canary.percent, ...canary.targets.map(({ instance }) => instance)],
    ])
  expect(sharesWith('web/v1', 'web/v2')).toEqual([[['web/v1 0'], [10, 'web/v2 1']]])
  expect(sharesWith('web/v1')).toEqual([[['web/v1 0'], undefined]])
  expect(sharesWith('web/v2')).toEqual([[['web/v2 0'], undefined]])
})

test('a canary serves a route that it adds, unless that lies within a stable route', () => {
  const [shop, ...added] = ['/shop/*', '/shop/cart', '/new'].map((path) => ({ path, slice: 'web' }))
  const canary = { version: version([shop, ...added], v2), percent: 10, hasStarted: true }
  const given = view({ shop: { desired: version([shop], v1), canary } }, {}, ['web/v1', 'web/v2'])
  expect(answers(given)).toEqual({
    '/shop/*': 'blueprint web web/v1 0',
    '/new': 'blueprint web web/v2 1',
  })
})

test('a route that a rollback restores waits for an instance that serves it', () => {
  const [all, reports] = [
    { path: '/*', slice: 'web' },
    { path: '/reports/*', slice: 'back' },
  ]
  const [b1, b2] = ['b1', 'b2'].map((build) => slice({ name: 'back', build }))
  const shop = { desired: version([all, reports], v1, b1), outgoing: [version([all], v2, b2)] }
  const reportsWith = (...instances: string[]) =>
    answers(view({ shop }, {}, instances))['/reports/*']
  expect(reportsWith('web/v2', 'back/b2')).toBeUndefined()
  expect(reportsWith('web/v2', 'back/b2', 'back/b1')).toBe('blueprint back back/b1 2')
  expect(reportsWith('web/v1')).toBe('blueprint back')
})

test.each([
  [1, 'blueprint web web/v1 0'],
  [0, 'blueprint web'],
])('with %i wanted, the last draining instance gives the route "%s"', (instances, answer) => {
  const given = view({ shop: { desired: version([web], { ...v1, instances }) } }, {}, ['web/v1'])
  given.records.assignments.get('shop').record.instances[0].isLeaving = true
  expect(answers(given)).toEqual({ '/web': answer })
})

const withMetrics = (it: DeployedSlice, path: string, port?: string) => ({
  ...it,
  metrics: { path, port },
})

test('only public routes that forward paths they do not name hide the metrics', () => {
  const routes = [
    { path: '/shop/*', slice: 'web' },
    { path: '/metrics', slice: 'web' },
    { path: '/inside/*', host: 'internal:default', slice: 'web' },
    { path: '/{id}', slice: 'web', call: { method: 'find', parameters: ['id'] } },
    { path: '/other/*', slice: 'other' },
  ]
  const other = withMetrics({ ...v2, name: 'other' }, '/metrics', 'admin')
  const desired = version(routes, withMetrics(v1, '/metrics'), other)
  const registered = { 'shop/web/v1': [{ method: 'GET', path: '/metrics' }] }
  const given = view({ shop: { desired } }, registered, ['web/v1'])
  const hiding = routesOf(given).filter(({ metricsPaths }) => metricsPaths)
  expect(hiding).toMatchObject([
    { path: '/shop/*', metricsPaths: ['/metrics'] },
    { path: '/metrics', source: 'registered', metricsPaths: ['/metrics'] },
  ])
  const refusalOf = (path: string) =>
    testRoute(placedRoutes(given), { method: 'GET', path }).refusal
  expect(['/shop/metrics', '/shop/cart'].map(refusalOf)).toEqual([404, undefined])
})

test('a route hides the metrics of each version that serves it, even of a renamed slice', () => {
  const versionOf = (it: DeployedSlice) => version([{ path: '/shop/*', slice: it.name }], it)
  const good = versionOf(withMetrics(v1, '/old'))
  const desired = versionOf(withMetrics({ ...v2, name: 'site' }, '/new'))
  const given = view({ shop: { desired, good, state: 'changing' } }, {}, ['web/v1', 'site/v2'])
  expect(routesOf(given)).toMatchObject([{ metricsPaths: ['/new', '/old'] }])
})

test('a registered route goes to the instances that have it, or whose routes are unknown', () => {
  const [all, tenant] = [{ path: '/all' }, { path: '/tenant' }]
  const shop = { desired: version([web], slice({ name: 'web', build: 'w1' })) }
  const given = view({ shop }, { 'shop/web/w1': [all, tenant] }, Array(4).fill('web/w1'))
  const held = { 'web/w1 0': [all, tenant], 'web/w1 1': [all], 'web/w1 2': [] }
  expect(answers({ ...given, routesOf: (_, id) => held[id] && routeDigests(held[id]) })).toEqual({
    '/web': 'blueprint web web/w1 0 web/w1 1 web/w1 2 web/w1 3',
    '/all': 'registered web web/w1 0 web/w1 1 web/w1 3',
    '/tenant': 'registered web web/w1 0 web/w1 3',
  })
})

test.each([
  ['n1', {}, ['leaving', 'n2']],
  ['n2', {}, ['local']],
  ['n2', { isSticky: true }, ['local', 'n2']],
])('while %s is away, a slice with %j is served by %j', (away, more, expected) => {
  const shop = { desired: version([web], slice({ name: 'web', build: 'w1', ...more })) }
  const { instances, ...rest } = view({ shop }, {}, ['web/w1', 'web/w1'])
  const spread = instances.map((it, at) => ({ ...it, node: `n${at + 1}` }))
  const served = (given) =>
    routesOf({ ...rest, routerOf: (node) => node, ...given })[0].targets.map(
      ({ router, isLeaving }) => router ?? (isLeaving ? 'leaving' : 'local'),
    )
  for (const cause of [{ restarting: away }, { isStopping: (node) => node === away }]) {
    expect(served({ instances: spread, ...cause })).toEqual(expected)
    const alone = spread.filter(({ node }) => node === away)
    expect(served({ instances: alone, ...cause })).toEqual([away === 'n1' ? 'local' : 'n2'])
  }
})
