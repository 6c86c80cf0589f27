/** What the release 0.7.0 stored, as `fixture/released-0.7.0/README.md` lists it. */
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../backup/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { released070, unpackReleased070 } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Actor, pomPath, startCompany } from './access/fixture.ts'

const JAR_SHA256 = 'ce703a6d506b1e7c324569313ac6bd776d8e598728b84a7f6e985f967dc8d5fa'

test('the data directory of 0.7.0 opens whole with its settings', { tags: ['ci'] }, async () => {
  const directory = temporaryDirectory()
  const data = unpackReleased070('data', directory)
  const routerPort = await freePort()
  const settings = readFileSync(join(directory, 'aether.toml'), 'utf8')
    .replace('port = 18411', `port=${routerPort}`)
    .replace(/^(data|port) = .*/gm, '')
    .replaceAll('_file = "', `_file = "${directory}/`)
    .replace(':18415', `:${await freePort()}`)
  const { url } = await start(settings, { data })
  const admin = new Actor(url, released070.adminToken)
  await expectWhole(admin)
  const shop = async () => (await fetch(`http://127.0.0.1:${routerPort}/shop/via`)).text()
  await expect.poll(shop, { timeout: 120_000 }).toContain('java 17')
  expect((await fetch(`http://127.0.0.1:${routerPort}/stock/`)).status).toBe(404)
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin)
})

test('the backup of 0.7.0 restores whole', { tags: ['ci'] }, async () => {
  const fresh = await start()
  unpackReleased070('backup', fresh.home)
  await new Admin(fresh.url, fresh.token, fresh.home).untilBackupsWork()
  await fresh.ok('backup verify backup --key backup.key')
  await fresh.ok('backup restore backup --key backup.key')
  await expectWhole(new Actor(fresh.url, released070.adminToken))
})

/** Starts a node offline, because anything may listen on the port of the former upstream. */
async function start(settings = '', options = {}) {
  const port = await freePort()
  const company = await startCompany(`offline = true\n${settings}`, { port, ...options })
  onTestFinished(async () => void (await company.server.kill()))
  return company.admin
}

async function expectWhole(admin: Actor) {
  await expect.poll(() => admin.status(`public/${pomPath('com.partner:sdk:1.0')}`)).toBe(200)
  const jar = await fetch(`${admin.url}/repository/public/com/acme/lib/1.0/lib-1.0.jar`, {
    headers: { authorization: `Bearer ${released070.adminToken}` },
  })
  expect(hash('sha256', await jar.bytes())).toBe(JAR_SHA256)
  expect((await admin.get('public/com/acme/lib/maven-metadata.xml')).text).toContain('1.1-SNAPSHOT')
  const snapshot = await admin.get('public/com/acme/lib/1.1-SNAPSHOT/lib-1.1-SNAPSHOT.jar')
  expect(snapshot.text).toContain('build 120')
  expect(await admin.status('public/com/acme/lib/0.9/lib-0.9.jar')).toBe(404)
  const plan = await admin.json(`config plan ${released070.configuration} --prune`)
  expect(plan).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
}
