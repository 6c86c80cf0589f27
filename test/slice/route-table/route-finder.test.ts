import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { type Route, RouteFinder } from '../../../src/slice/route-table/index.ts'

type Pattern = Pick<Route, 'method' | 'host' | 'path' | 'source'>

function route(pattern: Pattern): Route {
  return { ...pattern, blueprint: 'shop', slice: 'web', targets: [] }
}

const finder = new RouteFinder(
  [
    { path: '/health' },
    { path: '/api/*', host: 'shop.example' },
    { path: '/*', host: '*.shop.example' },
    { path: '/*', host: '*.eu.shop.example' },
    { path: '/api/orders', host: 'shop.example', method: 'POST' },
    { path: '/files/*', source: 'registered' as const },
    { path: '/*' },
  ].map(route),
)

test.each([
  ['shop.example', '/api/x', 'shop.example/api/*'],
  ['SHOP.Example.:8000', '/api/x', 'shop.example/api/*'],
  ['shop.example:', '/api/x', 'shop.example/api/*'],
  ['shop.example', '/health', '/health'],
  ['a.shop.example', '/health', '*.shop.example/*'],
  ['a.b.shop.example', '/x', '*.shop.example/*'],
  ['a.eu.shop.example', '/x', '*.eu.shop.example/*'],
  ['eu.shop.example', '/x', '*.shop.example/*'],
  ['myshop.example', '/x', '/*'],
  ['[::1]:8000', '/x', '/*'],
  ['', '/x', '/*'],
  [`${'a.'.repeat(8_000)}shop.example`, '/x', '/*'],
])('for the host %s, %s is taken by %s', (host, path, expected) => {
  const { host: found = '', path: pattern } = finder.find('GET', path, host)!.route
  expect(found + pattern).toBe(expected)
})

test('a host counts for the methods of a path', () => {
  expect(
    new RouteFinder([route({ path: '/a', host: 'x', method: 'GET' })]).methodsOf('/a'),
  ).toEqual([])
  expect(finder.find('POST', '/api/orders', 'shop.example')?.route.method).toBe('POST')
})

test('what instances have registered keeps its path', () => {
  expect(finder.find('GET', '/files/a')).toMatchObject({ route: { path: '/files/*' }, prefix: '' })
})

const part = fc.constantFrom('a', 'b', 'c')
const pathOf = (parts: fc.Arbitrary<string>) =>
  fc.array(parts, { maxLength: 3 }).map((found) => `/${found.join('/')}`)
const pattern: fc.Arbitrary<Pattern> = fc.record({
  method: fc.constantFrom(undefined, 'GET', 'POST', 'HEAD'),
  host: fc.constantFrom(undefined, undefined, 'x.y', 'y', '*.y', '*.x.y'),
  path: fc.oneof(
    pathOf(fc.oneof(part, fc.constant('{p}'))),
    pathOf(part).map((path) => `${path.replace(/\/$/, '')}/*`),
  ),
})
const request = fc.record({
  method: fc.constantFrom('GET', 'POST', 'HEAD', 'PUT'),
  host: fc.constantFrom('x.y', 'y', 'a.y', 'a.x.y', 'z'),
  path: pathOf(fc.oneof(part, fc.constant(''))),
})

/** As docs/platform/routing.md says it, one rule after the other; the first difference decides. */
function merits({ method, host, path }: Pattern, asked: string): readonly number[] {
  const isPrefix = path.endsWith('/*')
  const parts = path.split('/').map((it) => (it === '{p}' ? 0 : 1))
  return [
    host === undefined ? 0 : host.startsWith('*') ? host.length : 100,
    isPrefix ? 0 : path.includes('{') ? 1 : 2,
    ...(isPrefix ? [path.length] : parts),
    method === asked ? 2 : method === undefined ? 0 : 1,
  ]
}

function takes({ method, host, path }: Pattern, asked: Required<Pattern>): boolean {
  const isMethod = [undefined, asked.method, asked.method === 'HEAD' && 'GET'].includes(method)
  const isHost =
    host === undefined ||
    host === asked.host ||
    (host[0] === '*' && asked.host!.endsWith(host.slice(1)))
  const expression = path.replace(/\/\*$/, '(?:/.*)?').replaceAll('{p}', '[^/]+')
  return isMethod && isHost && new RegExp(`^${expression}$`).test(asked.path.replace(/\/+/g, '/'))
}

test('the route that is found is the best of all that take the request', async () => {
  await fc.assert(
    fc.property(fc.array(pattern, { maxLength: 12 }), request, (patterns, asked) => {
      const best = patterns
        .filter((it) => takes(it, { ...asked, source: 'blueprint' }))
        .map((it) => merits(it, asked.method))
        .sort((a, b) => {
          const at = a.findIndex((merit, at) => merit !== b[at])
          return at < 0 ? 0 : b[at]! - a[at]!
        })[0]
      const found = new RouteFinder(patterns.map(route)).find(asked.method, asked.path, asked.host)
      expect(found && merits(found.route, asked.method)).toEqual(best)
    }),
    { numRuns: 3_000 },
  )
})
