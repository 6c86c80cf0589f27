import { defineSlice, type Route, route } from 'aether/slice'
import { startSlices } from 'aether/slice/test'
import { describe, expect, expectTypeOf, it, vi } from 'vitest'
import * as z from 'zod'
import { describeRoutes } from '../support/conformance/routes.ts'
import { slice } from '../support/conformance/routes-slice.ts'

describe('routes in a unit test', async () => {
  // They are for whoever runs the test.
  vi.spyOn(console, 'error').mockImplementation(() => {})
  const started = await startSlices({ slice })
  describeRoutes((url, init) => started.request(url, init))
})

it('knows the types of what a handler gets', () => {
  route.get('/a/{id}/:name', ({ params }) => {
    expectTypeOf(params).toEqualTypeOf<{ readonly id: string; readonly name: string }>()
  })
  route.post('/a/*', { body: z.object({ count: z.coerce.number() }) }, ({ body, params }) => {
    expectTypeOf(body).toEqualTypeOf<{ count: number }>()
    expectTypeOf(params).toEqualTypeOf<{ readonly '*': string }>()
  })
  // @ts-expect-error the query has no schema
  route.get('/a', ({ query }) => query)
})

it('refuses what is no route, and says what one is', () => {
  const nothing = () => undefined
  expect(() => route.get('a', nothing)).toThrow('"a" is not a valid route path: write "/orders"')
  expect(() => route.get('/a/{id}/*', nothing)).toThrow('not a valid route path')
  expect(() => route.get('/a/{i d}', nothing)).toThrow('not a valid route path')
  const options = { timeout: '1s', header: z.object({}) }
  expect(() => route.get('/a', options, nothing)).toThrow("unknown option 'header'; valid options:")
  expect(() => route.get('/a', { timeout: 'soon' }, nothing)).toThrow("'soon' is not a duration")
  expect(() => route.get('/a', { maxBody: '0' }, nothing)).toThrow("'0' is not a size")
  expect(() => route.get('/a', { host: 'a b' }, nothing)).toThrow("'a b' is not a host")
  expect(() => route.get('/a', { body: z.string() }, nothing)).toThrow(
    'GET /a: a body schema is not allowed, because GET requests have no body',
  )
})

it('does not start slices that have the same route', async () => {
  const withRoutes = (...routes: readonly Route[]) =>
    defineSlice({ start: ({ http }) => void http.register(...routes) })
  const orders = withRoutes(route.get('/a/{id}', () => 1))
  const stock = withRoutes(
    route.get('/b', () => 1),
    route.get('/a/:item', () => 2),
  )
  await expect(startSlices({ orders, stock })).rejects.toThrow(
    "GET /a/{item} is already registered by 'orders'",
  )
})
