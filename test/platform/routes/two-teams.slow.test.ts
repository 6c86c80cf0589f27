/** What billing's release token can do to the requests of the shop. */
import { expect, test } from 'vitest'
import { routeKey } from '../../../src/platform/blueprint/index.ts'
import { takeovers } from '../../../src/platform/routes/takeovers.ts'
import { rounds, seeds } from '../../support/fixture/seed.ts'
import { Random } from '../../system/sim/random.ts'
import { ADMIN, CI, twoTeams } from './two-teams.ts'

const STEPS = 25
const ORDER = { method: 'GET', path: '/api/orders/{id}' }

function randomRoute(random) {
  const isPrefix = random.chance(0.5)
  const segments = Array.from({ length: random.int(0, 2) }, (_, at) =>
    random.pick(isPrefix ? ['a', 'é'] : ['a', 'é', `{p${at}}`]),
  )
  return {
    method: random.pick([undefined, undefined, 'GET', 'HEAD', 'POST']),
    host: random.pick([undefined, undefined, undefined, 'a.b.test', '*.b.test', '*.test']),
    path: `/${(isPrefix ? [...segments, '*'] : segments).join('/')}`,
  }
}

/** A request of every kind that the random routes can tell apart. */
const SEGMENTS = ['/a', '/%C3%A9', '/z']
const PAIRS = SEGMENTS.flatMap((first) => SEGMENTS.map((second) => first + second))
const PATHS = ['/', SEGMENTS, PAIRS, PAIRS.map((path) => `${path}/z`)].flat()
const REQUESTS = ['GET', 'HEAD', 'POST', 'PUT'].flatMap((method) =>
  ['a.b.test', 'z.b.test', 'z.test', 'z'].flatMap((host) => PATHS.map((it) => [method, it, host])),
)

/** Returns the requests that have left the shop, except from a `/*` without a host. */
function lostRequests(before, after) {
  return REQUESTS.filter((request) => {
    const { blueprint, host, path } = before.find(...request)?.route ?? {}
    if (blueprint !== 'shop' || (host === undefined && path === '/*')) return false
    return after.find(...request)?.route.blueprint !== 'shop'
  })
}

test.each(seeds(rounds(20, 400)))('seed %i: the shop keeps its requests', async (seed) => {
  const random = new Random(seed).split('routes')
  const { shop, billing, finder, routes } = await twoTeams()
  const draw = (max) => Array.from({ length: random.int(1, max) }, () => randomRoute(random))
  for (const team of [shop, billing]) {
    await team.apply(ADMIN)
    await team.apply(ADMIN, draw(3))
    await team.register(...draw(2))
    await team.finishRollout()
  }
  const own = (source) =>
    routes().filter((it) => it.blueprint === 'billing' && it.source === source)
  const approved = finder()
  expect((await billing.apply(CI, own('blueprint'))).error).toBeUndefined()

  async function registerOne() {
    const route = randomRoute(random)
    const isDuplicate = routes().some((it) => routeKey(it) === routeKey(route))
    const isHarmless = lostRequests(approved, finder(route)).length === 0
    const { error } = await billing.register(route)
    if (isHarmless && !isDuplicate) expect(error, routeKey(route)).toBeUndefined()
  }

  const actions = [
    registerOne,
    registerOne,
    () => billing.register(...draw(3)),
    () => billing.apply(CI, own('blueprint').slice(random.int(0, 1)), random.pick([undefined, 50])),
    () => billing.apply(CI, draw(1)),
    () => random.pick([billing.rollBack, billing.promote])(CI),
    () => billing.finishRollout(),
  ]
  for (let step = 0; step < STEPS; step++) {
    await random.pick(actions)()
    expect(lostRequests(approved, finder()).slice(0, 3), `step ${step}`).toEqual([])
  }
})

async function billingBeside(path) {
  const { shop, billing, warnings } = await twoTeams()
  await shop.apply(ADMIN, [{ path }])
  await billing.apply(ADMIN)
  await billing.finishRollout()
  return { ...billing, warnings }
}

test('the error names the other route, until an administrator applies the same file', async () => {
  const billing = await billingBeside('/api/*')
  await billing.apply(CI)
  expect((await billing.register(ORDER)).error).toMatchObject({
    kind: 'conflict',
    detail: expect.stringContaining('/api/* of the blueprint "shop"'),
  })
  await billing.applyAgain(ADMIN)
  await billing.applyAgain(CI)
  expect((await billing.register(ORDER)).error).toBeUndefined()
})

// The token's processes may still run, and can register in the name of any instance.
test.each([
  ['cancels its canary', 50, (billing) => billing.rollBack(CI)],
  ['lets its rollout fail', undefined, (billing) => billing.finishRollout('failed')],
])("a token that %s gains no administrator's approval", async (_, percent, withdraw) => {
  const billing = await billingBeside('/api/*')
  await billing.register(ORDER)
  await billing.apply(CI, [], percent)
  await withdraw(billing)
  expect((await billing.register(ORDER, { path: '/invoices' })).error).toBeUndefined()
  expect((await billing.register({ path: '/api/users' })).error?.kind).toBe('conflict')
})

test.each([
  ['/*', CI],
  ['/api/*', ADMIN],
])('taking requests from %s as %j only warns', async (path, author) => {
  const billing = await billingBeside(path)
  await billing.apply(author)
  await billing.register(ORDER)
  expect(billing.warnings()).toEqual([
    `GET:/api/orders/{id} takes requests from ${path} of the blueprint "shop"`,
  ])
})

test.each([
  ['/é', '/%C3%A9'],
  ['/api/*', '/api//*'],
  ['/api/*', '/api/'],
])('%s does not lose requests to %s', async (served, path) => {
  const billing = await billingBeside(served)
  await billing.apply(CI)
  expect((await billing.register({ path })).error?.kind).toBe('conflict')
})

test('a registration stays in later releases, even if one does without it', async () => {
  const billing = await billingBeside('/api/*')
  await billing.register(ORDER)
  for (const isLate of [false, true, true, false]) {
    await billing.apply(CI)
    if (isLate) await billing.finishRollout()
    expect((await billing.register(ORDER)).error).toBeUndefined()
    await billing.finishRollout()
    // A restarted instance registers its routes one by one.
    await billing.register({ path: '/invoices' })
    expect((await billing.register({ path: '/invoices' }, ORDER)).error).toBeUndefined()
  }
  await billing.apply(CI)
  await billing.finishRollout()
  await billing.apply(CI)
  expect((await billing.register(ORDER)).error).toBeUndefined()
})

test('the approval keeps a takeover that a restarting instance has yet to register', async () => {
  const billing = await billingBeside('/api/*')
  await billing.register({ path: '/invoices' }, { path: '/bills' }, ORDER)
  await billing.register({ path: '/invoices' })
  await billing.register({ path: '/invoices' }, { path: '/bills' })
  await billing.apply(CI)
  expect((await billing.register(ORDER)).error).toBeUndefined()
})

test("an administrator's unchanged apply drops a takeover that its build never had", async () => {
  const billing = await billingBeside('/api/*')
  await billing.register(ORDER)
  await billing.apply(CI)
  await billing.finishRollout()
  await billing.applyAgain(ADMIN)
  await billing.apply(CI)
  expect((await billing.register(ORDER)).error?.kind).toBe('conflict')
})

test("a takeover that an administrator's release has dropped stays out of reach", async () => {
  const billing = await billingBeside('/api/*')
  await billing.register(ORDER)
  await billing.apply(ADMIN)
  await billing.finishRollout()
  await billing.rollBack(CI)
  expect((await billing.register(ORDER)).error?.kind).toBe('conflict')
  await billing.finishRollout('failed')
  expect((await billing.register(ORDER)).error?.kind).toBe('conflict')
})

test.each([
  ['canceled canary', 50, (billing) => billing.rollBack(ADMIN)],
  ['replaced canary', 50, (billing) => billing.apply(CI)],
  ['failed apply', undefined, (billing) => billing.finishRollout('failed')],
])("an administrator's %s approves no takeover", async (_, percent, withdraw) => {
  const billing = await billingBeside('/api/*')
  await billing.apply(CI)
  await billing.finishRollout()
  await billing.apply(ADMIN, [], percent)
  expect((await billing.register(ORDER)).error).toBeUndefined()
  await withdraw(billing)
  expect((await billing.register(ORDER)).error?.kind).toBe('conflict')
  await billing.finishRollout()
  expect((await billing.register(ORDER)).error?.kind).toBe('conflict')
})

test('a token cannot adopt the takeover of a build that is being replaced', async () => {
  const billing = await billingBeside('/api/*')
  await billing.register(ORDER)
  await billing.apply(ADMIN)
  await billing.register({ path: '/invoices' })
  expect((await billing.rollBack(CI)).error?.kind).toBe('forbidden')
})

test("a token gets the takeover of an administrator's canary only by promoting it", async () => {
  const billing = await billingBeside('/api/*')
  await billing.apply(ADMIN, [], 10)
  await billing.register(ORDER)
  expect((await billing.applyAgain(CI)).error?.kind).toBe('forbidden')
  expect((await billing.applyAgain(CI, 50)).error).toBeUndefined()
  expect((await billing.promote(CI)).error).toBeUndefined()
  await billing.apply(CI)
  expect((await billing.register(ORDER)).error).toBeUndefined()
})

test('a route stays in later releases after another team has added one around it', async () => {
  const { shop, billing } = await twoTeams()
  await billing.apply(ADMIN)
  await billing.apply(CI)
  await billing.register(ORDER)
  await billing.finishRollout()
  await shop.apply(ADMIN, [{ path: '/api/*' }])
  for (const isLate of [false, true]) {
    await billing.apply(CI)
    if (isLate) await billing.finishRollout()
    expect((await billing.register(ORDER)).error).toBeUndefined()
    await billing.finishRollout()
  }
})

test('a large blueprint with the most takeovers that a slice can have is released', async () => {
  const billing = await billingBeside('/api/*')
  const routesBelow = (prefix, length) =>
    Array.from({ length }, (_, at) => ({ path: `${prefix}/${at}/`.padEnd(105, 'x') }))
  const registered = routesBelow('/api', 500)
  for (const author of [ADMIN, CI, CI]) {
    expect((await billing.apply(author, routesBelow('/own', 100))).error).toBeUndefined()
    expect((await billing.register(...registered)).error).toBeUndefined()
    await billing.finishRollout()
  }
})

test('both teams hear of a declared route that takes requests, and of registered ones', async () => {
  const { shop, billing, warnings } = await twoTeams()
  await shop.apply(ADMIN, [{ path: '/api/*' }])
  const { routeWarnings } = (await billing.apply(ADMIN, [{ path: '/api/bills/*' }])).value
  expect(routeWarnings).toEqual(['/api/bills/* takes requests from /api/* of the blueprint "shop"'])
  expect(warnings()).toEqual(routeWarnings)
  await billing.register(ORDER)
  const lost = ['/api/* loses requests to /api/bills/* and 1 more of the blueprint "billing"']
  expect(warnings('shop')).toEqual(lost)
  expect((await shop.applyAgain(ADMIN)).value.routeWarnings).toEqual(lost)
  expect((await billing.apply(ADMIN)).value.routeWarnings).toEqual([
    'GET:/api/orders/{id} takes requests from /api/* of the blueprint "shop"',
  ])
})

test.each([
  ['internal:default', 'internal:default', 1],
  ['internal:default', 'internal:staging', 0],
  ['internal:default', undefined, 0],
  [undefined, 'internal:default', 0],
])('a route for %s takes requests from one for %s: %i', (host, otherHost, count) => {
  const taken = takeovers([{ host, path: '/a/b/*' }], [{ host: otherHost, path: '/a/*' }])
  expect([...taken]).toHaveLength(count)
})

test.each([
  ['/api/*', ORDER, '/api/orders/*'],
  ['shop.example/*', { ...ORDER, host: 'shop.example' }, 'shop.example/api/*'],
  ['/tool/*', { host: 'go.example', path: '/{code}' }, 'go.example/*'],
  ['/api/*', { method: 'GET', path: '/api/{id}' }, 'GET:/api/{id}'],
  ['/api/{id}', { path: '/api/"new"' }, '/api/\\"new\\"'],
])('beside %s, the line in the refusal allows %j', async (served, route, key) => {
  const billing = await billingBeside(served)
  await billing.apply(CI)
  const [, line] = (await billing.register(route)).error.detail.split('[routing]: ')
  expect(line).toBe(`"${key}" = { slice = "web", keep_prefix = true }`)
  for (const author of [ADMIN, CI]) {
    expect((await billing.apply(author, [line])).error).toBeUndefined()
  }
  expect((await billing.register(route)).error).toBeUndefined()
})
