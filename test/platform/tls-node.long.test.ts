/** Applications on a node whose own certificate is for the names of clients, and not for the address at which they reach it. */
import { execFile } from 'node:child_process'
import { copyFileSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, test } from 'vitest'
import { RawClient } from '../cache/redis/place.ts'
import { writeJar } from '../cli/fixture.ts'
import { cleanEnvironment } from '../support/fixture/environment.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'

const FIXTURES = join(import.meta.dirname, '../support/fixture/tls')
const directory = temporaryDirectory()
let server: Server
let routerPort: number
let cachePort: number

/** In a process of its own, which alone reads whom to trust. */
async function run(...args: string[]): Promise<void> {
  const env = {
    ...cleanEnvironment(),
    AETHER_SERVER: `https://localhost:${server.port}`,
    AETHER_TOKEN: server.token ?? '',
    NODE_EXTRA_CA_CERTS: join(FIXTURES, 'localhost.pem'),
  }
  const launcher = join(import.meta.dirname, '../../bin/aether.mjs')
  await promisify(execFile)(process.execPath, [launcher, ...args], { env, cwd: directory })
}

beforeAll(async () => {
  for (const kind of ['pem', 'key']) {
    copyFileSync(join(FIXTURES, `localhost.${kind}`), join(directory, `tls.${kind}`))
  }
  routerPort = await freePort()
  cachePort = await freePort()
  const settings = `tls_certificate = "tls.pem"
    tls_key = "tls.key"
    [routing]
    port = ${routerPort}
    [caching]
    port = ${cachePort}`
  writeFileSync(join(directory, 'aether.toml'), settings)
  server = await startServer({ data: join(directory, 'data'), cwd: directory })
})

test('routes, maps and caches work', async () => {
  const main = `
    let visits, pages
    export const slice = {
      start(context) {
        visits = context.map('visits')
        pages = context.cache('pages')
      },
      methods: {
        count: {
          async invoke() {
            await visits.set('last', 'kept')
            await pages.set('last', 'cached')
            return [(await visits.get('last')).value, await pages.get('last')]
          },
        },
      },
    }`
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:front:1.0\nSlice-Main: main.mjs\n\n`
  const jar = await writeJar(directory, 'front.jar', {
    'META-INF/MANIFEST.MF': manifest,
    'main.mjs': main,
  })
  await run('infra', 'install', 'caching')
  await run('deploy', jar)
  const blueprint = `[blueprint]
    min_healthy_time = 0
    name = "front"
    requires = ["http-routing", "caching"]
    [slices]
    "com.acme:front:1.0" = 1
    [routing]
    "GET:/count" = "front:count()"`
  writeFileSync(join(directory, 'front.toml'), blueprint)
  await run('blueprint', 'apply', 'front.toml')
  const answer = await fetch(`http://127.0.0.1:${routerPort}/count`)
  expect([answer.status, await answer.json()]).toEqual([200, ['kept', 'cached']])
  const client = new RawClient(connect(cachePort, '127.0.0.1'))
  expect(await client.ask('ping')).toBe('+PONG')
  client.socket.destroy()
})
