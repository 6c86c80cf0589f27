import { type Route, route } from 'aether/slice'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { RouteRegistry } from '#route-registry'
import { RouteFinder } from '../../../src/slice/route-table/index.ts'

const METHODS = ['get', 'head', 'post', 'all'] as const
const part = fc.constantFrom('a', 'b', '{x}', 'ü')
const path = fc.oneof(
  fc.array(part, { maxLength: 4 }).map((parts) => `/${parts.join('/')}`),
  fc
    .array(fc.constantFrom('a', 'b'), { maxLength: 3 })
    .map((parts) => ['', ...parts, '*'].join('/')),
)
const host = fc.constantFrom(undefined, 'a.example', '*.example', '*.a.example')
const given = fc.record({ method: fc.constantFrom(...METHODS), path, host })

const request = fc.record({
  method: fc.constantFrom('GET', 'HEAD', 'POST'),
  path: fc
    .array(fc.constantFrom('a', 'b', 'c', '%C3%BC', ''), { maxLength: 5 })
    .map((parts) => `/${parts.join('/')}`),
  host: fc.constantFrom('a.example', 'A.example.', 'b.a.example', 'example', 'localhost:80'),
})

const shape = ({ method, path, host }: { method: string; path: string; host: unknown }) =>
  `${method} ${host}${path}`

test('an instance takes the same of its routes as the router', async () => {
  const lists = fc.uniqueArray(given, { selector: shape, minLength: 1, maxLength: 12 })
  const property = fc.property(lists, request, async (list, { method, path, host }) => {
    let taken: number | undefined
    const routes = list.map(({ method, path, host }, at): Route => {
      const take = () => {
        taken = at
      }
      return route[method](path, host === undefined ? {} : { host }, take)
    })
    const registry = new RouteRegistry(async () => {})
    await registry.register(...routes)
    const failed = (cause: unknown) => expect.unreachable(`${cause}`)
    // Behind a proxy the URL has another host than the header.
    const proxied = new Request(`https://b.example${path}`, { method, headers: { host } })
    const direct = new Request(`http://${host}${path}`, { method })
    await registry.matcher.answer(list.length % 2 === 0 ? proxied : direct, failed)
    const place = { blueprint: '', slice: '', targets: [], source: 'registered' } as const
    const finder = new RouteFinder(routes.map((route) => ({ ...route, ...place })))
    const { route: found } = finder.find(method, path, host) ?? {}
    const at = routes.findIndex(
      (it) => it.path === found?.path && it.method === found.method && it.host === found.host,
    )
    expect(taken).toBe(found === undefined ? undefined : at)
  })
  await fc.assert(property, { numRuns: 2_000 })
})
