/** One node with the guide's settings gets its certificates from Pebble. */
import { once } from 'node:events'
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { rows } from '../../console/admin-fixture.ts'
import { checkPage, openConsole } from '../../console/fixture.ts'
import { type Certificate, issueCertificate } from '../../support/fixture/certificate.ts'
import { sendRequest } from '../../support/fixture/cluster.ts'
import { searchFiles } from '../../support/fixture/disk-search.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { isPebbleMissing, startPebble } from '../../support/fixture/pebble.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor } from '../access/fixture.ts'
import { PATIENCE, visit } from './fixture.ts'

const GUIDE = readFileSync(join(import.meta.dirname, '../../../docs/platform/https.md'), 'utf8')
const SETTINGS = /```toml\n(\[routing][^`]*)```/.exec(GUIDE)[1]
const TAKE_OVER = 'aether backup take-over'

const BLUEPRINT = `[blueprint]
  name = "shop"
  requires = ["http-routing"]
  route_host = "shop.test"
  min_healthy_time = 0
  [slices]
  "com.acme:web:1" = 1
  [routing]
  "/*" = "web"
  "/stock/*" = { slice = "web", internal = true }
  "*.shop.test/*" = "web"
  "127.0.0.1/*" = "web"
  "file.test/*" = "web"
  "broken.test/*" = "web"
`

describe.skipIf(isPebbleMissing)('a node with ACME', { shuffle: false }, () => {
  const ports = {}
  let pebble: Awaited<ReturnType<typeof startPebble>>
  let file: Certificate
  let home: string
  let server: Server
  let admin: Actor
  let first: object

  async function start() {
    const own = SETTINGS.replace(/= 80\b/, `= ${ports.http}`).replace(/= 443\b/, `= ${ports.https}`)
    const settings = `${own.replace('0.0.0.0', '127.0.0.1')}
      acme_directory = "${pebble.directory}"
      acme_port = ${ports.certbot}
      certificates = "${file.path}.pem"`
    chmodSync(home, 0o755)
    writeFileSync(join(home, 'aether.toml'), settings)
    const env = {
      NODE_EXTRA_CA_CERTS: pebble.apiCertificate,
      AETHER_ENCRYPTION_KEY: 'k'.repeat(32),
    }
    const data = join(home, 'data')
    server = await startServer({ cwd: home, data, port: ports.node, env, controlsJobs: true })
    admin = new Actor(server.url, server.token ?? admin.token, admin?.home)
  }

  function apply(blueprint: string, actor = admin) {
    writeFileSync(join(actor.home, 'shop.toml'), blueprint)
    return actor.run('blueprint apply shop.toml')
  }

  const open = (host, ca = pebble.root) => visit(host, { port: ports.https, ca })
  const list = async () => (await admin.json('route list')).certificates
  const statusOf = async (name) => (await list()).find(({ host }) => host === name)

  async function findings() {
    const all = JSON.parse((await admin.run('doctor --json')).stdout).findings
    return all.filter(({ check }) => check === 'certificates')
  }

  beforeAll(async () => {
    for (const name of ['node', 'http', 'https', 'certbot']) ports[name] = await freePort()
    pebble = await startPebble({ httpPort: ports.http })
    await pebble.names.fail('broken.test')
    file = issueCertificate('file.test')
    home = temporaryDirectory()
    await start()
    const jar = await moduleJarOf('export default () => new Response("hello")')
    writeFileSync(join(admin.home, 'web.jar'), jar)
    await admin.ok('deploy web.jar --group com.acme --artifact web --version 1')
  })

  test("the guide's five lines bring HTTPS to the hosts of a blueprint", async () => {
    expect(SETTINGS.trim().split('\n')).toHaveLength(5)
    await server.runJob('certificate-orders')
    expect(pebble.log.requests).toBe(0)
    const applied = await apply(BLUEPRINT)
    expect(applied.exitCode, applied.stderr).toBe(0)
    await expect.poll(() => open('shop.test'), PATIENCE).toMatchObject({ body: 'hello' })
    first = await open('shop.test')
    const headers = { Host: 'shop.test' }
    expect((await sendRequest(`http://127.0.0.1:${ports.http}/`, { headers })).status).toBe(308)
    expect(await open('file.test', file.cert)).toMatchObject({ body: 'hello' })
    expect(await admin.audit()).toContain('aether set certificate shop.test')
  })

  test('the list, doctor, the metrics and the console say why a host has no certificate', async () => {
    await expect.poll(list, PATIENCE).toMatchObject([
      { host: '*.shop.test', state: 'unmanaged', obstacle: { kind: 'wildcard' } },
      { host: '127.0.0.1', state: 'unmanaged', obstacle: { kind: 'address' } },
      { host: 'broken.test', state: 'missing', obstacle: { kind: 'refused' } },
      { host: 'file.test', state: 'valid', source: 'file' },
      { host: 'shop.test', state: 'valid', source: 'acme' },
    ])
    const { reason } = (await statusOf('broken.test')).obstacle
    expect(reason).toContain('broken.test')
    expect(await admin.ok('route list')).toContain(reason)
    expect((await findings()).map(({ status }) => status)).toEqual([
      'warning',
      'warning',
      'problem',
    ])
    const metrics = (await admin.get('/metrics')).text
    expect(metrics).toContain(
      'aether_route_certificate_state{host="broken.test",state="missing"} 1',
    )
    const page = await openConsole(admin.url, '/applications', { token: admin.token })
    await rows(page, 'Certificates', 'broken.test', reason).waitFor()
    await rows(page, 'Certificates', 'shop.test', 'expires in 23 h').waitFor()
    await checkPage(page, 'certificates')
    await page.close()
  })

  test('an unknown challenge goes to acme_port', async () => {
    const certbot = createServer((_, response) => response.end('certbot'))
    onTestFinished(() => void certbot.close())
    await once(certbot.listen(ports.certbot, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${ports.http}/.well-known/acme-challenge/other`
    expect((await sendRequest(url)).body).toBe('certbot')
  })

  test('neither a request nor a release token causes an order', async () => {
    await expect(open('any.shop.test')).rejects.toThrow()
    const pipeline = await admin.createToken('ci --role release --blueprint shop --group com.acme')
    expect((await apply(`${BLUEPRINT}"more.test/*" = "web"`, pipeline)).exitCode).not.toBe(0)
    await server.runJob('certificate-orders')
    expect(await list()).toHaveLength(5)
    expect(pebble.log.orders).toBe(2)
  })

  test('no private key is on the disk in plain text', () => {
    const search = (text) => searchFiles(join(server.data, 'consensus'), [text])
    expect(search('acme/host/shop.test')).not.toEqual([])
    expect(search('PRIVATE KEY')).toEqual([])
  })

  test('a restart keeps the certificate in use, and the back-off', async () => {
    const failed = await statusOf('broken.test')
    await server.kill()
    let isStarted = false
    const starting = start().finally(() => {
      isStarted = true
    })
    while (!isStarted) expect(await open('shop.test')).toEqual(first)
    await starting
    await expect.poll(() => statusOf('broken.test'), PATIENCE).toEqual(failed)
    await server.runJob('certificate-orders')
    expect(await statusOf('broken.test')).toEqual(failed)
    expect(await open('shop.test')).toEqual(first)
  })

  test('an administrator can retry at once', async () => {
    await pebble.names.mend('broken.test')
    const retry = await admin.json('route order-certificates')
    expect(retry).toMatchObject({ wasPaused: false, retried: ['broken.test'] })
    await expect.poll(() => open('broken.test'), PATIENCE).toMatchObject({ status: 200 })
    expect(pebble.log.orders).toBe(3)
  })

  // The second backup is that of a restored server on which orders were allowed.
  test.each(['one', 'two'])(
    'restore %s serves the certificates, and orders only when told to',
    async (name) => {
      await admin.ok(`backup create ${name} --key backup.key`)
      await server.kill()
      await killRunner(server.data)
      const { requests } = pebble.log
      home = temporaryDirectory()
      await start()
      expect(await admin.ok(`backup restore ${name} --key backup.key`)).toContain(TAKE_OVER)
      const { serialNumber } = first
      await expect.poll(() => open('shop.test'), PATIENCE).toMatchObject({ serialNumber })
      await server.runJob('certificate-orders')
      expect((await admin.run('route renew-certificate shop.test')).stderr).toContain(TAKE_OVER)
      expect((await admin.run('route order-certificates')).stderr).toContain(TAKE_OVER)
      expect(pebble.log.requests).toBe(requests)
      await admin.ok('backup take-over')
      expect(await apply(`${BLUEPRINT}"${name}.test/*" = "web"`)).toMatchObject({ exitCode: 0 })
      await expect.poll(() => open(`${name}.test`), PATIENCE).toMatchObject({ status: 200 })
    },
  )

  test('while a new authority is down, the certificate of the old one stays in use', async () => {
    await server.stop()
    const other = await startPebble({ httpPort: ports.http })
    await other.stop()
    pebble = { ...other, root: pebble.root }
    await start()
    const failed = { state: 'valid', obstacle: { kind: 'unavailable' } }
    await expect.poll(() => statusOf('shop.test'), PATIENCE).toMatchObject(failed)
    await expect.poll(() => open('shop.test'), PATIENCE).toEqual(first)
  })
})
