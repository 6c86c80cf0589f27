import { expect, test } from 'vitest'
import { ownedRoutes } from '../../../src/platform/routes/owned-routes.ts'
import {
  describeCutOffRoutes,
  hostBlueprintsOf,
  routeHostsOf,
} from '../../../src/platform/routes/route-hosts.ts'
import { parseRouteQuery, testRoute } from '../../../src/platform/routes/route-list.ts'
import { slice } from '../world.ts'

const routesFor = (...hosts) => hosts.map((host) => ({ host, path: '/*', slice: 'web' }))
const stored = (key, record) => new Map([[key, { record, revision: 1 }]])

test("only the public hosts of an administrator's revision are approved", () => {
  const routes = routesFor('kept.test', 'dropped.test', 'internal:default', undefined)
  const blueprint = { name: 'shop', revision: 1, routeHost: 'team.test', routes, slices: [slice()] }
  const desired = { ...blueprint, revision: 2, approvedRevision: 1, routes: routesFor('kept.test') }
  const canary = { version: { ...blueprint, revision: 3, routes: routesFor('canary.test') } }
  const hosts = routeHostsOf({
    blueprints: stored('shop', { desired, good: desired, canary, state: 'healthy' }),
    approvals: stored('shop/1', { blueprint }),
    routes: stored('shop/web/v1', { routes: routesFor('code.test') }),
    assignments: new Map(),
  })
  expect(Object.fromEntries(hosts.map(({ host, isApproved }) => [host, isApproved]))).toEqual({
    'canary.test': false,
    'code.test': false,
    'dropped.test': true,
    'kept.test': true,
    'team.test': true,
  })
})

function blueprintOf(name, environment, routes, routeHost = undefined) {
  const desired = {
    ...{ name, environment, routeHost, revision: 1, slices: [slice()] },
    routes: routes.map(([host, path]) => ({ host, path, slice: 'web' })),
  }
  return [name, { record: { desired, good: desired, state: 'healthy' }, revision: 1 }]
}

const environments = {
  blueprints: new Map([
    blueprintOf('shop', undefined, [[undefined, '/*']]),
    blueprintOf('tenants', undefined, [['*.shop.test', '/t/*']]),
    blueprintOf('api', 'staging', [['staging.shop.test', '/api/*']]),
    blueprintOf('tools', 'staging', [[undefined, '/tools/*']]),
    blueprintOf('starting', 'review', [], 'review.test'),
  ]),
  approvals: new Map(),
  routes: stored('api/web/v1', { routes: [{ host: 'code.test', path: '/code' }] }),
  assignments: new Map(),
}

function ask(url) {
  const routes = ownedRoutes(environments).map((it) => ({ ...it, targets: [] }))
  const placed = routes.map((route) => ({ route, isUsed: true }))
  return testRoute(placed, parseRouteQuery('GET', url, null), hostBlueprintsOf(environments))
}

test.each([
  ['staging.shop.test/api/a', 'api'],
  ['staging.shop.test/tools/a', 'tools'],
  ['STAGING.shop.test.:8000/cart', undefined],
  ['staging.shop.test/t/a', undefined],
  ['a.shop.test/t/a', 'tenants'],
  ['a.shop.test/tools/a', 'shop'],
  ['review.test/cart', undefined],
  ['code.test/cart', 'shop'],
  ['other.test/tools/a', 'tools'],
])('a request for %s stays in the environment of its host', (url, blueprint) => {
  expect(ask(`http://${url}`).route?.blueprint).toBe(blueprint)
})

test('the routes that a host no longer reaches are named', () => {
  expect(ask('http://staging.shop.test/cart')).toMatchObject({
    refusal: 404,
    others: [{ blueprint: 'shop', why: 'other-environment' }],
  })
  const named = describeCutOffRoutes(environments).map((it) => /for (\S+).* of (\w+)/.exec(it))
  expect(named.map(([, host, blueprint]) => `${host} ${blueprint}`).sort()).toEqual([
    '*.shop.test tools',
    'review.test shop',
    'review.test tools',
    'staging.shop.test shop',
    'staging.shop.test tenants',
  ])
})
