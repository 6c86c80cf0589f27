import { expect, test } from 'vitest'
import {
  listedRoutes,
  parseRouteQuery,
  testRoute,
} from '../../../src/platform/routes/route-list.ts'
import type { PlacedRoute } from '../../../src/platform/routes/routes.ts'

type Pattern = Partial<PlacedRoute['route']> & { readonly path: string }

/** Each has one instance and, as it would come from a node that stops it, one that is leaving. */
function placed(pattern: Pattern, isUsed = true): PlacedRoute {
  const leaving = { instance: 'shop.web.1', port: 1, isLeaving: true }
  const targets = [leaving, { instance: 'shop.web.2', router: 'http://n2:8000' }]
  return { route: { blueprint: 'shop', slice: 'web', targets, ...pattern }, isUsed }
}

const routes = [
  placed({ path: '/api/orders/{id}', method: 'GET', source: 'registered' }),
  placed({ path: '/api/orders/{id}', method: 'GET', source: 'blueprint' }, false),
  placed({ path: '/api/orders/{id}', method: 'DELETE' }),
  placed({ path: '/api/*' }),
  placed({ path: '/api/*', host: 'shop.example' }),
  placed({ path: '/idle', targets: [] }),
  placed({ path: '/form', method: 'POST' }),
]

function ask(method: string, target: string, host: string | null = null) {
  return testRoute(routes, parseRouteQuery(method, target, host)!)
}

test('tells who answers, and why not another', () => {
  const { route, refusal, others } = ask('get', '/api/orders/7?x=1')
  expect([route?.source, route?.instances, refusal]).toEqual([
    'registered',
    ['shop.web.2'],
    undefined,
  ])
  expect(others.map(({ method, path, why }) => [method, path, why])).toEqual([
    ['GET', '/api/orders/{id}', 'superseded'],
    ['DELETE', '/api/orders/{id}', 'other-method'],
    [undefined, '/api/*', 'less-specific'],
  ])
})

test.each([
  ['GET', '/idle', 503],
  ['GET', '/form', 405],
  ['GET', '/none', 404],
  ['POST', '/form', undefined],
])('tells what the router says to %s %s itself', (method, path, refusal) => {
  expect(ask(method, path).refusal).toBe(refusal)
})

test('takes the host from a URL', () => {
  expect(ask('GET', 'http://SHOP.example:8000/api/orders/7').route?.host).toBe('shop.example')
  expect(ask('GET', '/api/orders/7', 'shop.example').route?.host).toBe('shop.example')
  expect(parseRouteQuery('GET', 'shop.example/api', null)).toBeUndefined()
})

test('lists routes by host and path', () => {
  const listed = listedRoutes(routes)
  expect(listed.map(({ host = '', path }) => host + path)).toEqual([
    '/api/*',
    '/api/orders/{id}',
    '/api/orders/{id}',
    '/api/orders/{id}',
    '/form',
    '/idle',
    'shop.example/api/*',
  ])
  expect(listed.filter((it) => it.isSuperseded)).toHaveLength(1)
})
