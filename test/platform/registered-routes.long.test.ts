import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, test } from 'vitest'
import { aether, type Ran, writeJar } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'

const directory = temporaryDirectory()
// Slices have users of their own where those can reach the data directory.
chmodSync(directory, 0o755)
let server: Server

/** A program that registers the routes in its configuration, and answers with what it gets. */
const PROGRAM = `
const { PORT, AETHER_URL, AETHER_TOKEN } = process.env
const self = AETHER_URL + '/api/v1/self/' + PORT
const headers = { Authorization: 'Bearer ' + AETHER_TOKEN }
const ask = async (path, init) => {
  for (;;) {
    const answer = await fetch(self + path, { headers, ...init }).catch(() => undefined)
    if (answer !== undefined && answer.status !== 503) return answer
  }
}
const { name, configuration } = await (await ask('')).json()
const register = (routes) => ask('/routes', { method: 'PUT', body: JSON.stringify({ routes }) })
const answer = await register(configuration.routes)
if (!answer.ok) throw new Error((await answer.json()).detail)
export default {
  fetch: async (request) => {
    const { pathname } = new URL(request.url)
    if (pathname === '/register') return register(await request.json())
    return Response.json({ name, pathname })
  },
}
`

beforeAll(async () => {
  writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${await freePort()}\n`)
  server = await startServer({ data: join(directory, 'data'), cwd: directory })
  const manifest = 'Manifest-Version: 1.0\nSlice-Artifact: g:web:1\nSlice-Main: main.mjs\n\n'
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': PROGRAM }
  const jar = await writeJar(directory, 'web.jar', files)
  const coordinates = ['--group', 'g', '--version', '1']
  for (const name of ['web', 'job']) {
    expect(await run('deploy', jar, ...coordinates, '--artifact', name)).toMatchObject({
      exitCode: 0,
    })
  }
})

function run(...args: string[]): Promise<Ran> {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

/** Applies a blueprint whose slices register these routes. */
function apply(
  name: string,
  slices: Readonly<Record<string, readonly object[]>>,
  { routing = '', instances = 1 } = {},
): Promise<Ran> {
  const lines = Object.entries(slices).map(([slice, routes]) => {
    const config = `{ routes = ${JSON.stringify(routes).replaceAll('":', '"=')} }`
    return `"g:${slice}:1" = { instances = ${instances}, config = ${config} }`
  })
  const head = `[blueprint]\nmin_healthy_time = 0\nname = "${name}"\nrequires = ["http-routing"]\n[slices]\n`
  writeFileSync(join(directory, 'it.toml'), `${head}${lines.join('\n')}\n[routing]\n${routing}\n`)
  return run('blueprint', 'apply', 'it.toml')
}

async function ask(path: string, init?: RequestInit) {
  const { stdout } = await run('blueprint', 'status', 'shop', '--json')
  const { origin } = new URL(JSON.parse(stdout).urls[0])
  const answer = await fetch(origin + path, init)
  return { status: answer.status, body: await answer.json() }
}

test('a slice gets the requests that it has registered, with their paths', async () => {
  const routes = [{ path: '/files/*' }, { path: '/orders/{id}', method: 'GET' }]
  const applied = await apply(
    'shop',
    { web: routes },
    { routing: '"/files/*" = "web"\n"/x" = "web"' },
  )
  expect(applied).toMatchObject({ exitCode: 0 })
  expect((await ask('/files/a')).body).toMatchObject({ pathname: '/files/a' })
  expect((await ask('/orders/7')).body).toMatchObject({ pathname: '/orders/7' })
  expect((await ask('/orders/7', { method: 'POST' })).status).toBe(405)
})
