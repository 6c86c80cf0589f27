/** A node with `auto_https` on another port than 443, which its router validates for it. */

import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import { killRunner } from '../../../src/platform/runner/start.process.ts'
import { rows } from '../../console/admin-fixture.ts'
import { checkPage, openConsole } from '../../console/fixture.ts'
import { moduleJarOf } from '../../support/fixture/jar.ts'
import { isPebbleMissing, startPebble } from '../../support/fixture/pebble.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { run } from '../../system/clients/maven.ts'
import { Actor } from '../access/fixture.ts'
import { PATIENCE, visit } from './fixture.ts'

const LAUNCHER = join(import.meta.dirname, '../../../bin/aether.mjs')
const MAC_KEY = Buffer.alloc(32, 0xfb).toString('base64url')

const BLUEPRINT = `[blueprint]
  name = "shop"
  requires = ["http-routing"]
  min_healthy_time = 0
  [slices]
  "com.acme:web:1" = 1
  [routing]
  "shop.test/*" = "web"`

describe.skipIf(isPebbleMissing)('a node with auto_https', { shuffle: false }, () => {
  const ports = {}
  let pebble: Awaited<ReturnType<typeof startPebble>>
  let home: string
  let server: Server
  let admin: Actor

  async function start(routing = '', hosts = []) {
    const settings = `public_url = "https://repo.test:${ports.repository}"
      auto_https = true
      hosts = ${JSON.stringify(hosts)}
      acme_directory = "${pebble.directory}"
      acme_email = "ops@corp.test"
      acme_eab_key_id = "aether"
      acme_eab_key_file = "eab.key"
      [routing]
      port = ${ports.http}
      ${routing}`
    chmodSync(home, 0o755)
    writeFileSync(join(home, 'aether.toml'), settings)
    writeFileSync(join(home, 'eab.key'), MAC_KEY, { mode: 0o600 })
    const env = { NODE_EXTRA_CA_CERTS: pebble.apiCertificate }
    const data = join(home, 'data')
    server = await startServer({ cwd: home, data, port: ports.node, env, controlsJobs: true })
    // The greeting, and so `server.url`, has the port of `public_url`.
    admin = new Actor(`http://127.0.0.1:${ports.node}`, server.token ?? admin.token, admin?.home)
  }

  const open = (port = ports.repository, host = 'repo.test') =>
    visit(host, { port, ca: pebble.root })
  const serial = async () => (await open()).serialNumber

  async function findings(name: string) {
    const all = JSON.parse((await admin.run('doctor --json')).stdout).findings
    return all.filter(({ check }) => check === name)
  }

  beforeAll(async () => {
    for (const name of ['node', 'repository', 'http', 'https']) ports[name] = await freePort()
    const externalAccountMACKeys = { aether: MAC_KEY }
    const settings = { externalAccountBindingRequired: true, externalAccountMACKeys }
    pebble = await startPebble({ httpPort: ports.http, settings })
    home = temporaryDirectory()
    await start()
  })

  test('starts without a certificate, and doctor and the alert say that it needs a router', async () => {
    await server.runJob('certificate-orders')
    await expect(open()).rejects.toThrow()
    const [finding] = await findings('certificates')
    expect(finding).toMatchObject({ status: 'problem', next: expect.stringContaining('port 80') })
    const missing = 'aether_route_certificate_state{host="repo.test",state="missing"} 1'
    expect((await admin.get('/metrics')).text).toContain(missing)
    expect((await admin.run('route renew-certificate repo.test')).exitCode).toBe(1)
    const page = await openConsole(admin.url, '/applications', { token: admin.token })
    await rows(page, 'Certificates', 'repo.test', 'port 80').locator('.badge.bad').waitFor()
    expect(pebble.log.requests).toBe(0)
  })

  test("the start check accepts the running node's port, which no other node gets", async () => {
    const check = (data) => {
      const args = [LAUNCHER, 'start', '--check', '--data', data, '--port', '0']
      return run(process.execPath, args, { cwd: home })
    }
    expect(await check(server.data)).toEqual({ code: 0, output: expect.not.stringMatching('warn') })
    const inUse = /auto_https .*public_url.*EADDRINUSE/
    expect((await check(join(home, 'other'))).output).toMatch(inUse)
    await expect(startServer({ cwd: home })).rejects.toThrow(inUse)
  })

  test('gets it once a router runs, and orders nothing for the application', async () => {
    const jar = await moduleJarOf('export default () => new Response("hello")')
    writeFileSync(join(admin.home, 'web.jar'), jar)
    writeFileSync(join(admin.home, 'shop.toml'), BLUEPRINT)
    await admin.ok('deploy web.jar --group com.acme --artifact web --version 1')
    expect(await admin.ok('blueprint apply shop.toml')).toContain(`http://shop.test:${ports.http}/`)
    await expect.poll(() => open(), PATIENCE).toMatchObject({ status: 401 })
    await server.runJob('certificate-orders')
    expect(pebble.log.orders).toBe(1)
    for (const name of ['tls', 'certificates']) {
      expect(await findings(name)).toMatchObject([{ status: 'ok' }])
    }
  })

  test("with ACME for routes, the address has HTTPS, and the router lacks the repository's key", async () => {
    await server.kill()
    await killRunner(server.data)
    await start(`acme = true\nhttps_port = ${ports.https}`)
    await expect.poll(() => open(ports.https, 'shop.test'), PATIENCE).toMatchObject({ status: 200 })
    expect(await admin.ok('blueprint status shop')).toContain(`https://shop.test:${ports.https}/`)
    await expect(open(ports.https)).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
  })

  test("the console's Certificates card shows both hosts as valid", async () => {
    const page = await openConsole(admin.url, '/applications', { token: admin.token })
    for (const host of ['repo.test', 'shop.test']) {
      const row = rows(page, 'Certificates', host, /renew/i)
      await row.waitFor()
      expect(await row.locator('.badge.bad').count()).toBe(0)
    }
    await checkPage(page, 'certificates')
  })

  test('an administrator renews one host at once, without a restart', async () => {
    const [before, { orders }] = [await serial(), pebble.log]
    await admin.ok('route renew-certificate Repo.test')
    await expect.poll(serial, PATIENCE).not.toBe(before)
    await server.runJob('certificate-orders')
    expect(pebble.log.orders).toBe(orders + 1)
    expect(await admin.audit()).toContain('admin renew certificate Repo.test')
    expect((await admin.run('route renew-certificate other.test')).stderr).toContain('route list')
  })

  test('each name in hosts gets a certificate, and a late one when a client asks for it', async () => {
    await pebble.names.fail('late.test')
    await server.kill()
    await start(`acme = true\nhttps_port = ${ports.https}`, ['late.test', 'nexus.test'])
    const openAs = (host) => open(ports.repository, host)
    await expect.poll(() => openAs('nexus.test'), PATIENCE).toMatchObject({ status: 401 })
    await expect(open(ports.https, 'nexus.test')).rejects.toThrow()
    const failed = [{ status: 'problem', next: expect.stringMatching(/\bhosts\b.*aether route /) }]
    await expect.poll(() => findings('certificates'), PATIENCE).toMatchObject(failed)
    await pebble.names.mend('late.test')
    await expect.poll(() => openAs('late.test'), PATIENCE).toMatchObject({ status: 401 })
    expect(await findings('certificates')).toMatchObject([{ status: 'ok' }])
  })

  test("no output has the binding's key", async () => {
    const diagnostics = await admin.get('/api/v1/diagnostics')
    expect(diagnostics.text).toContain('acme_eab_key_id')
    expect(JSON.stringify([diagnostics.text, server.output])).not.toContain(MAC_KEY)
  })

  test('a restored server serves the certificate, and renews it only when told to', async () => {
    const before = await serial()
    await admin.ok('backup create out --key backup.key')
    await server.kill()
    await killRunner(server.data)
    home = temporaryDirectory()
    await start()
    await admin.ok('backup restore out --key backup.key')
    await expect.poll(serial, PATIENCE).toBe(before)
    const refused = await admin.run('route renew-certificate repo.test')
    expect(refused.stderr).toContain('aether backup take-over')
  })
})
