import { afterEach, expect, test } from 'vitest'
import { ask, Place } from './place.ts'

const place = new Place()
afterEach(() => place.end())

const internalHosts = { orders: 'internal:default', 'orders-staging': 'internal:staging' }

async function programNamed(name) {
  const port = await place.program((request, response) => {
    response.setHeader('Location', '/moved')
    response.end(`${name} ${request.url}`)
  })
  return [{ instance: name, port, isLeaving: false }]
}

async function routerWith(targets) {
  const { router, port } = await place.router()
  const route = (host, path, slice) => ({
    host,
    path,
    slice,
    blueprint: slice,
    targets: targets[slice],
  })
  const routes = [
    route(undefined, '/*', 'web'),
    route('internal:default', '/stock/*', 'stock'),
    route('internal:staging', '/stock/*', 'staging'),
  ]
  router.use({ version: '2', hop: 'secret', routes, internalHosts })
  const internalPort = await router.listenInternally({ host: '127.0.0.1', port: 0 })
  return { port, internalPort }
}

async function routerWithPrograms() {
  return routerWith({
    web: await programNamed('web'),
    stock: await programNamed('stock'),
    staging: await programNamed('staging'),
  })
}

test("a caller reaches only the internal routes of its blueprint's environment", async () => {
  const { internalPort } = await routerWithPrograms()
  expect(await ask(internalPort, '/orders/stock/7?a=b')).toMatchObject({
    body: 'stock /7?a=b',
    headers: { location: '/orders/stock/moved' },
  })
  expect((await ask(internalPort, '/orders-staging/stock/7')).body).toBe('staging /7')
  expect(await ask(internalPort, '/orders/cart')).toMatchObject({
    status: 404,
    body: expect.stringContaining('No route matches internal:default/cart'),
  })
  for (const path of ['/stock/7', '/', '/constructor/stock/7']) {
    expect((await ask(internalPort, path)).body).toContain('must begin with AETHER_INTERNAL_URL')
  }
})

test.each([
  ['/stock/7', {}],
  ['/orders/stock/7', {}],
  ['/stock/7', { host: 'internal:default' }],
  ['/stock/7', { host: 'internal' }],
  ['http://internal:default/stock/7', {}],
  ['/stock/7', { 'aether-internal': 'internal:default' }],
  ['/stock/7', { 'aether-internal': 'internal:default', 'aether-hop': 'wrong' }],
])('the public port does not serve an internal route for %s with %o', async (path, headers) => {
  const { port } = await routerWithPrograms()
  const { status, body } = await ask(port, path, headers)
  expect(status === 400 || body.startsWith('web '), body).toBe(true)
})

test('an internal request reaches an instance on another node, and a public request does not', async () => {
  const far = await routerWithPrograms()
  const targets = [{ instance: 'far', router: `http://127.0.0.1:${far.port}` }]
  const near = await routerWith({ web: targets, stock: targets, staging: targets })
  expect(await ask(near.internalPort, '/orders-staging/stock/7')).toMatchObject({
    body: 'staging /7',
    headers: { location: '/orders-staging/stock/moved' },
  })
  const forged = { 'aether-internal': 'internal:default' }
  expect((await ask(near.port, '/stock/7', forged)).body).toBe('web /stock/7')
})
