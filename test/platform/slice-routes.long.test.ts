/** Routes that slices register, through the router of a real node. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { aether, type Ran, writeJar } from '../cli/fixture.ts'
import { describeRoutes, sendTo } from '../support/conformance/routes.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'
import { bundledSlice } from '../support/fixture/slice.ts'
import { until } from './cluster/site.ts'

const directory = temporaryDirectory()
const port = await freePort()
const router = `http://127.0.0.1:${port}`
let server: Server

beforeAll(async () => {
  writeFileSync(join(directory, 'aether.toml'), `[routing]\nport = ${port}\n`)
  server = await startServer({ data: join(directory, 'data'), cwd: directory })
  await store('routes', `export { slice } from './test/support/conformance/routes-slice.ts'`)
  const shown = expect.stringContaining(`${router}/items/{id}\n`)
  expect(await apply('routes')).toMatchObject({ exitCode: 0, stdout: shown })
  await until(async () => (await sendTo(router, `${router}/nothing`)).status === 204)
})

function run(...args: string[]): Promise<Ran> {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

async function store(name: string, source: string): Promise<void> {
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:${name}:1.0\nSlice-Main: main.mjs\n\n`
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': await bundledSlice(source) }
  const jar = await writeJar(directory, `${name}.jar`, files)
  const coordinates = ['--group', 'com.acme', '--artifact', name, '--version', '1.0']
  expect(await run('deploy', jar, ...coordinates)).toMatchObject({ exitCode: 0 })
}

/** A blueprint with one slice, and no `[routing]`. */
function apply(name: string): Promise<Ran> {
  const lines = [
    '[blueprint]',
    'min_healthy_time = 0',
    `name = "${name}"`,
    'requires = ["http-routing"]',
    '[slices]',
  ]
  writeFileSync(
    join(directory, `${name}.toml`),
    [...lines, `"com.acme:${name}:1.0" = 1`].join('\n'),
  )
  return run('blueprint', 'apply', `${name}.toml`)
}

describe('behind the router', () => {
  describeRoutes((url, init) => sendTo(router, url, init))
})

test('a slice that wants a route of another one does not start, and the command says whose it is', async () => {
  const source = `import { defineSlice, route } from 'aether/slice'
    export const slice = defineSlice({
      start: ({ http }) => http.register(route.get('/items/:other', () => 1)),
    })`
  await store('rival', source)
  const { exitCode, stderr } = await apply('rival')
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(/items.*"routes"/)])
  const answer = await sendTo(router, `${router}/items/7`)
  expect(await answer.json()).toEqual({ route: 'item', id: '7' })
})
