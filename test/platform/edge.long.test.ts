import { execFile } from 'node:child_process'
import { chmodSync, copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, expect, test } from 'vitest'
import { aether, type Ran, writeJar } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../support/fixture/server.ts'

const FIXTURES = join(import.meta.dirname, '../support/fixture/tls')
const directory = temporaryDirectory()
const certificates = join(directory, 'certificates')
let server: Server
let port: number
let httpsPort: number

function install(name: string): void {
  for (const end of ['pem', 'key']) {
    copyFileSync(join(FIXTURES, `${name}.${end}`), join(certificates, `shop.${end}`))
  }
}

function run(...args: string[]): Promise<Ran> {
  const env = { AETHER_SERVER: server.url, AETHER_TOKEN: server.token ?? '' }
  return aether(args, { env, cwd: directory })
}

/** Asks for a path of `shop.test`, as a browser on another machine would. */
async function curl(scheme: 'http' | 'https', path: string, ...args: string[]): Promise<string> {
  const at = scheme === 'http' ? port : httpsPort
  const places = [port, httpsPort].flatMap((it) => ['--resolve', `shop.test:${it}:127.0.0.1`])
  const trusted = ['--cacert', join(certificates, 'shop.pem')]
  const url = `${scheme}://shop.test:${at}${path}`
  const all = ['--silent', '--show-error', ...places, ...trusted, ...args, url]
  return (await promisify(execFile)('curl', all)).stdout
}

beforeAll(async () => {
  chmodSync(directory, 0o755)
  mkdirSync(certificates)
  install('shop-ec')
  port = await freePort()
  httpsPort = await freePort()
  const settings = ['[routing]', `port = ${port}`, `https_port = ${httpsPort}`]
  writeFileSync(
    join(directory, 'aether.toml'),
    [...settings, 'certificates = "certificates"'].join('\n'),
  )
  server = await startServer({ data: join(directory, 'data'), cwd: directory })
  const main = `export default { fetch: async (request) => Response.json({
    id: request.headers.get('x-request-id'),
    scheme: request.headers.get('x-forwarded-proto'),
    body: await request.text(),
  }) }`
  const manifest = `Manifest-Version: 1.0\nSlice-Artifact: com.acme:front:1.0\nSlice-Main: main.mjs\n\n`
  const files = { 'META-INF/MANIFEST.MF': manifest, 'main.mjs': main }
  const jar = await writeJar(directory, 'front.jar', files)
  expect(await run('run', jar, '--min-healthy-time', '0')).toMatchObject({
    exitCode: 0,
  })
})

test('an application is reached with TLS, and without it the client is sent there', async () => {
  const answer = { id: 'mine-1', scheme: 'https', body: 'sent' }
  const args = ['--header', 'X-Request-Id: mine-1', '--data', 'sent']
  expect(JSON.parse(await curl('https', '/front/', ...args))).toEqual(answer)
  expect(JSON.parse(await curl('http', '/front/', '--location', ...args))).toEqual(answer)
})

test('a renewed certificate is in use without a restart', async () => {
  install('shop-rsa')
  // It trusts the new one alone.
  await expect
    .poll(() => curl('https', '/front/').catch(() => ''), { timeout: 60_000 })
    .toContain('"scheme":"https"')
})

test('a request can be followed in the log and is counted in the metrics', async () => {
  await curl('https', '/front/a?password=secret', '--header', 'X-Request-Id: mine-2')
  await expect
    .poll(async () => (await run('logs', 'http-routing')).stdout, { timeout: 60_000 })
    .toContain('"requestId":"mine-2","method":"GET"')
  expect((await run('logs', 'http-routing')).stdout).not.toContain('secret')
  const counted = /aether_route_requests_total{route="\/front\/\*",[^}]*status="2xx"} [1-9]/
  const metrics = async () => (await fetch(`${server.url}/metrics`)).text()
  await expect.poll(metrics, { timeout: 60_000 }).toMatch(counted)
})
