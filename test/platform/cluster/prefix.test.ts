/** Programs that know nothing of proxies, behind the public and internal ports of three routers. */
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, onTestFailed, test } from 'vitest'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { NODES, Site } from './site.ts'

let site: Site

beforeAll(async () => {
  site = await Site.open()
})
afterAll(() => site?.close())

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
