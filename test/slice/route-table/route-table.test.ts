import { expect, test } from 'vitest'
import { parseTarget, type Route, RouteFinder } from '../../../src/slice/route-table/index.ts'

function route(path: string, method?: string): Route {
  return { path, method, blueprint: 'shop', slice: `${method ?? 'any'} ${path}`, targets: [] }
}

const finder = new RouteFinder([
  route('/*'),
  route('/shop/*'),
  route('/shop/admin/*'),
  route('/shop/about'),
  route('/api/orders', 'GET'),
  route('/api/orders', 'POST'),
  route('/api/*', 'GET'),
])

test.each([
  ['GET', '/shop/about', 'any /shop/about', ''],
  ['GET', '/shop/about/us', 'any /shop/*', '/shop'],
  ['GET', '/shop', 'any /shop/*', '/shop'],
  ['GET', '/shop/', 'any /shop/*', '/shop'],
  ['GET', '//shop//admin/users', 'any /shop/admin/*', '/shop/admin'],
  ['GET', '/shopping', 'any /*', ''],
  ['GET', '/shop/admin/users', 'any /shop/admin/*', '/shop/admin'],
  ['POST', '/api/orders', 'POST /api/orders', ''],
  ['HEAD', '/api/orders', 'GET /api/orders', ''],
  ['GET', '/api/orders/7', 'GET /api/*', '/api'],
  ['PUT', '/api/orders', 'any /*', ''],
])('%s %s is for the most specific route', (method, path, slice, prefix) => {
  expect(finder.find(method, path)).toMatchObject({ route: { slice }, prefix })
})

const orders = new RouteFinder([
  route('/api/*'),
  route('/api/orders/{id}', 'GET'),
  route('/api/orders/new', 'GET'),
  route('/api/orders/{id}/lines/{line}'),
  route('/api/{kind}/7/lines/{line}'),
  route('/städte/{name}'),
  route('/städte'),
])

test.each([
  ['GET', '/api/orders/7', 'GET /api/orders/{id}'],
  ['GET', '/api/orders/new', 'GET /api/orders/new'],
  ['GET', '/api/orders/%7Bid%7D', 'GET /api/orders/{id}'],
  ['POST', '/api/orders/7', 'any /api/*'],
  ['GET', '/api/orders/', 'any /api/*'],
  ['GET', '/api/orders/7/lines', 'any /api/*'],
  ['GET', '/api/orders/7/lines/1', 'any /api/orders/{id}/lines/{line}'],
  ['GET', '/api/bills/7/lines/1', 'any /api/{kind}/7/lines/{line}'],
  ['GET', '/api/bills/8/lines/1', 'any /api/*'],
  ['GET', '/st%C3%A4dte', 'any /städte'],
  ['GET', '/st%C3%A4dte/K%C3%B6ln', 'any /städte/{name}'],
])('%s %s is for the route with the most parts in common', (method, path, slice) => {
  expect(orders.find(method, path)).toMatchObject({ route: { slice } })
})

test('tells which methods a path takes', () => {
  const small = new RouteFinder([route('/a', 'GET'), route('/a', 'POST')])
  expect(small.methodsOf('/a')).toEqual(['GET', 'HEAD', 'POST'])
  expect(small.methodsOf('/b')).toEqual([])
})

test.each([
  ['/a/b?x=/../y', '/a/b', '?x=/../y'],
  ['/a/../b', '/b', ''],
  ['/a/./b//c', '/a/b//c', ''],
  ['/a//../b//', '/a/b//', ''],
  ['/a/%2e%2E/admin', '/admin', ''],
  ['/../../x', '/x', ''],
  ['/a/..', '/', ''],
  ['/a/b/.', '/a/b/', ''],
  ['/.well-known/x', '/.well-known/x', ''],
  ['/a%2Fb', '/a%2Fb', ''],
])('reads %s as one path', (target, path, query) => {
  expect(parseTarget(target)).toEqual({ path, query, host: undefined })
})

test('takes the host from a target in absolute form', () => {
  expect(parseTarget('http://a:80/b?c')).toEqual({ path: '/b', query: '?c', host: 'a:80' })
  expect(parseTarget('HTTP://a?c')).toEqual({ path: '/', query: '?c', host: 'a' })
})

test.each(['*', 'ftp://a/', 'http:///a', 'http://a@b/', '', '/a\\..\\b', '/a#b'])(
  'takes %j for no path',
  (target) => {
    expect(parseTarget(target)).toBeUndefined()
  },
)
