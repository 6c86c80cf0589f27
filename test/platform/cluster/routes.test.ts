/** Registered routes, prefixes and internal routes, on the routers of three nodes. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, onTestFailed, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { sharedSite } from './shared-site.ts'
import { NODES, until } from './site.ts'

const site = sharedSite()

/** Registers one route over HTTP, as programs in any language do, and ends when that is refused. */
const PROGRAM = `
const { PORT, AETHER_URL, AETHER_TOKEN } = process.env
const register = () => fetch(AETHER_URL + '/api/v1/self/' + PORT + '/routes', {
  method: 'PUT',
  headers: { Authorization: 'Bearer ' + AETHER_TOKEN },
  body: JSON.stringify({ routes: [{ path: '/orders/*' }] }),
}).catch(() => ({ status: 503 }))
let answer = await register()
while (answer.status === 503 || answer.status === 404) {
  await new Promise((resolve) => setTimeout(resolve, 100))
  answer = await register()
}
if (answer.status !== 204) throw new Error((await answer.json()).detail)
export default { fetch: (request) => new Response(new URL(request.url).pathname) }
`

beforeAll(async () => {
  for (const name of ['left', 'right']) {
    await site.store(name, '1.0', PROGRAM)
    const lines = [
      '[blueprint]',
      'min_healthy_time = 0',
      `name = "${name}"`,
      'requires = ["http-routing"]',
      '[slices]',
    ]
    writeFileSync(
      join(site.directory, `${name}.toml`),
      [...lines, `"com.acme:${name}:1.0" = 2`, ''].join('\n'),
    )
  }
})

const apply = (name: string, at: string) => site.run(['blueprint', 'apply', `${name}.toml`], { at })

test('of two slices that want a route on different nodes, one gets it until it is deleted', async () => {
  onTestFailed(() => console.error(site.complaints()))
  const ran = await Promise.all([apply('left', 'n1'), apply('right', 'n2')])
  expect(ran.map(({ exitCode }) => exitCode).sort()).toEqual([0, 1])
  const [winner, loser] = ran[0].exitCode === 0 ? ['left', 'right'] : ['right', 'left']
  const owner = new RegExp(`/orders/\\* .*"${winner}".*"${winner}"`)
  expect(ran.map(({ stderr }) => stderr).join()).toMatch(owner)

  const tested = await site.run(['route', 'test', 'GET', '/orders/7'], { at: 'n3' })
  expect(tested).toMatchObject({ exitCode: 0, stdout: expect.stringContaining(`${winner}/`) })
  await site.routed('/orders/7')
  expect((await sendRequest(`${site.router('n3')}/orders/7`)).body.toString()).toBe('/orders/7')

  await site.run(['blueprint', 'delete', winner])
  await until(async () => (await apply(loser, 'n3')).exitCode === 0)
  const listed = await site.run(['route', 'list', '--json'])
  const routes = JSON.parse(listed.stdout).routes.filter((it) =>
    [winner, loser].includes(it.blueprint),
  )
  expect(routes).toMatchObject([
    {
      path: '/orders/*',
      blueprint: loser,
      source: 'registered',
      instances: [{}, {}].map(() => expect.any(String)),
    },
  ])
})

/** Has the routes that a request to /have/<names> last gave it, and answers 404 for others. */
const PORTAL = `
const { PORT, AETHER_URL, AETHER_TOKEN } = process.env
let names = []
const register = () => fetch(AETHER_URL + '/api/v1/self/' + PORT + '/routes', {
  method: 'PUT',
  headers: { Authorization: 'Bearer ' + AETHER_TOKEN },
  body: JSON.stringify({ routes: names.map((name) => ({ path: '/tenants/' + name })) }),
})
export default { async fetch(request) {
  const [, first, second] = new URL(request.url).pathname.split('/')
  if (first === 'tenants') return new Response(PORT, { status: names.includes(second) ? 200 : 404 })
  if (first === 'exit') process.exit(1)
  if (first !== 'have') return new Response(PORT)
  names = second.split(',').filter(Boolean)
  return new Response(PORT, { status: (await register()).ok ? 200 : 500 })
} }
`

test('a route that one instance adds reaches only that instance, and ends with it', async () => {
  onTestFailed(() => console.error(site.complaints()))
  await site.store('portal', '1.0', PORTAL)
  const blueprint = `requires = ["http-routing"]\n[slices]\n"com.acme:portal:1.0" = 3\n[routing]\n"/portal/*" = "portal"`
  expect(await site.apply('portal', blueprint)).toMatchObject({ exitCode: 0 })
  await site.routed('/portal/')
  const get = (node: string, path: string) => sendRequest(site.router(node) + path)
  const answersTo = async (path: string) => {
    const responses = await Promise.all([...NODES, ...NODES].map((node) => get(node, path)))
    return [...new Set(responses.map(({ status, body }) => (status === 200 ? body : status)))]
  }
  const listed = async () => (await site.run(['route', 'list'])).stdout

  // Each router prefers the instance on its own node.
  const first = (await get('n1', '/portal/have/a,shared')).body
  expect((await get('n1', '/tenants/a')).body).toBe(first)
  const second = (await get('n2', '/portal/have/b,shared')).body
  await expect.poll(() => answersTo('/tenants/b')).toEqual([second])
  expect(await answersTo('/tenants/a')).toEqual([first])

  // The program does not register again, so the node has to remember.
  await site.arena.node('n1').stop()
  await site.restore()
  await site.routed('/tenants/a')
  expect(await answersTo('/tenants/a')).toEqual([first])

  await expect.poll(async () => (await get('n1', '/portal/')).body).toBe(first)
  await get('n1', '/portal/have/')
  await expect.poll(() => answersTo('/tenants/shared')).toEqual([second])
  expect(await listed()).not.toContain('/tenants/a')

  await get('n2', '/portal/exit').catch(() => {})
  await until(async () => !(await listed()).includes('/tenants/'))
})

/** Keeps its sessions in memory. */
const SHOP = `
const sessions = new Set()
export default (request) => {
  const { pathname } = new URL(request.url)
  if (pathname === '/health') return new Response('up')
  if (pathname === '/login') {
    const id = crypto.randomUUID()
    sessions.add(id)
    const headers = { Location: '/', 'Set-Cookie': 'session=' + id + '; Path=/' }
    return new Response(null, { status: 302, headers })
  }
  const id = /session=([^;]*)/.exec(request.headers.get('cookie'))?.[1]
  if (sessions.has(id)) return new Response(id)
  return new Response(null, { status: 302, headers: { Location: '/login' } })
}`

/** Lives below `context`, and redirects everything else there. */
const tracer = (context: string) => `
export default (request) => new URL(request.url).pathname.startsWith('${context}')
  ? new Response('traces')
  : new Response(null, { status: 302, headers: { Location: '${context}' } })`

/** Follows redirects and keeps cookies. Gives the page, then its address. */
async function browse(url: string): Promise<string[]> {
  const jar = join(site.directory, 'cookies.txt')
  const options = ['-sSL', '-H', 'Accept: text/html', '-b', jar, '-c', jar]
  const ran = await promisify(execFile)('curl', [...options, '-w', ' %{url_effective}', url])
  return ran.stdout.split(' ')
}

test('a visitor signs in below a prefix, and stays so on every node', async () => {
  onTestFailed(() => console.error(site.complaints()))
  await site.store('shop', '1.0', SHOP)
  const blueprint = `
    [blueprint]
    name = "shop"
    requires = ["http-routing"]
    min_healthy_time = 0
    [slices]
    "com.acme:shop:1.0" = { instances = 3, sticky = true }
    [routing]
    "/shop/*" = "shop"`
  writeFileSync(join(site.directory, 'shop.toml'), blueprint)
  expect(await site.run(['blueprint', 'apply', 'shop.toml'])).toMatchObject({ exitCode: 0 })
  for (const id of NODES) {
    const asked = ['route', 'test', 'GET', '/shop/']
    const tested = async () => (await site.run(asked, { at: id })).stdout
    await expect.poll(tested).toMatch(/sticky\nserved by \S+, \S+, \S+/)
  }
  await site.routed('/shop/health')

  const [session, address] = await browse(`${site.router('n2')}/shop`)
  expect(address).toBe(`${site.router('n2')}/shop/`)
  for (const id of NODES) expect((await browse(`${site.router(id)}/shop/cart`))[0]).toBe(session)

  const before = await site.processes('shop')
  writeFileSync(join(site.directory, 'shop.toml'), blueprint.replace('true', 'false'))
  expect(await site.run(['blueprint', 'apply', 'shop.toml'])).toMatchObject({ exitCode: 0 })
  expect(await site.processes('shop')).toEqual(before)
})

test('aether run prints an address that works, whatever the context path', async () => {
  onTestFailed(() => console.error(site.complaints()))
  const run = async (version: string, context: string) => {
    await site.store('tracer', version, tracer(context))
    const ran = await site.run(['run', `com.acme:tracer:${version}`, '--min-healthy-time', '0'])
    expect(ran).toMatchObject({ exitCode: 0 })
    const address = /^http:\S+\/tracer\/$/m.exec(ran.stdout)?.[0] ?? ''
    expect(await browse(address)).toEqual(['traces', address])
    const { routes } = JSON.parse((await site.run(['route', 'list', 'tracer', '--json'])).stdout)
    expect(routes).toMatchObject([{ keepsPrefix: true }])
    return ran.stderr
  }
  const noteOnRoute = /tracer .* \/tracer\/.* \/tracer\//
  expect(await run('1', '/tracer/')).toMatch(noteOnRoute)
  expect(await run('2', '/tracer/')).not.toMatch(noteOnRoute)
})

test('every node serves an internal route on its own loopback port, and none in public', async () => {
  await site.store(
    'stock',
    '1',
    'export default () => new Response(process.env.AETHER_INTERNAL_URL)',
  )
  const applied = await site.apply(
    'depot',
    `requires = ["http-routing"]
    [slices]
    "com.acme:stock:1" = 1
    [routing]
    "/stock/*" = { slice = "stock", internal = true }`,
  )
  expect(applied.exitCode, applied.stderr).toBe(0)
  const urlOn = (id) => {
    const { port } = new URL(site.arena.node(id).origin)
    return `http://127.0.0.1:${Number(port) + 11_500}/depot`
  }
  const [{ node: home }] = await site.healthy('depot')
  for (const id of NODES) {
    const call = async () => (await sendRequest(`${urlOn(id)}/stock/`)).body
    await expect.poll(call, { timeout: 60_000, interval: 200 }).toBe(urlOn(home))
    const headers = { 'Aether-Internal': 'internal:default' }
    expect((await sendRequest(`${site.router(id)}/stock/`, { headers })).status).toBe(404)
  }
})
