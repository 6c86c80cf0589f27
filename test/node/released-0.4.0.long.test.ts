/** What the release 0.4.0 stored, as `fixture/released-0.4.0/README.md` lists it. */
import { copyFileSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../backup/fixture.ts'
import { aether } from '../cli/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { findRelease, releasedFile, unpackReleasedSample } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Actor, startCompany } from './access/fixture.ts'

const CACHE_ENTRY = 'bc/0123456789abcdef0123456789abcdef'
const LIBRARY = 'public/org/lib/lib/1.0/lib-1.0.jar'

/** The node runs on the day after the data was written, so that nothing has expired. */
const SET_CLOCK = `const { now } = Date, shift = Date.parse('2026-12-29') - now(); Date.now = () => now() + shift`

test('the encrypted data directory of 0.4.0 opens whole', async () => {
  const directory = temporaryDirectory()
  const data = unpackReleasedSample('0.4.0', 'data', directory)
  const { url } = await start(`encryption_key_file = "${directory}/encryption.key"`, { data })
  const admin = new Actor(url, findRelease('0.4.0').adminToken)
  await expectWhole(admin)
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin)
  expect((await admin.get(CACHE_ENTRY)).text).toContain('written by 0.4.0')
})

test('the backup of 0.4.0 restores whole', async () => {
  const fresh = await start()
  unpackReleasedSample('0.4.0', 'backup', fresh.home)
  await untilBackupsWork(fresh)
  await fresh.ok('backup verify backup --key backup.key')
  await fresh.ok('backup restore backup --key backup.key --take-over')
  const admin = new Actor(fresh.url, findRelease('0.4.0').adminToken)
  await expectWhole(admin)
  expect(await admin.status(CACHE_ENTRY)).toBe(404)
})

test('a new server takes the configuration and the bundle of 0.4.0', async () => {
  const bundle = unpackReleasedSample('0.4.0', 'bundle', temporaryDirectory())
  const key = readFileSync(join(bundle, 'outside.pub'), 'utf8').trim()
  const admin = await start(`[mirror]\ntrusted_keys = ["${key}"]`)
  const env = { ...admin.env, VENDOR_PASSWORD: 'upstream-password' }
  const applied = await aether(['config', 'apply', releasedFile('0.4.0', 'company.toml')], { env })
  const onlyProposal = /^aether: warning: vendor: exclusive is not set.*\n$/
  expect(applied).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(onlyProposal) })
  for (const part of readdirSync(bundle).filter((name) => name.endsWith('.zip'))) {
    await admin.ok(`mirror import ${join(bundle, part)}`)
  }
  expect(await admin.status(LIBRARY)).toBe(200)
  expect(await admin.ok('advisories status')).toContain('443')
})

/** Offline, since anything may listen on the port of the upstream that is gone. */
async function start(toml = '', options = {}) {
  const env = { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(SET_CLOCK)}` }
  const { server, admin } = await startCompany(`offline = true\n${toml}`, {
    env,
    port: await freePort(),
    ...options,
  })
  onTestFinished(async () => void (await server.kill()))
  return admin
}

function untilBackupsWork({ url, token, home }: Actor) {
  return new Admin(url, token, home).untilBackupsWork()
}

async function expectWhole(admin: Actor) {
  await expect.poll(() => admin.status(LIBRARY)).toBe(200)
  const affected = async () => (await admin.run('affected CVE-2021-44228')).stdout
  await expect.poll(affected, { timeout: 60_000 }).toContain('com.acme:shop')
  expect(await admin.ok('sbom com.acme:shop:1.0 --allow-unchecked')).toContain('written by 0.4.0')
  const jenkins = { Authorization: `Basic ${btoa('jenkins:old-password-of-ci')}` }
  const deployed = await admin.send('PUT', 'releases/com/acme/kept/1/kept-1.jar', 'jar', jenkins)
  expect(deployed.status).toBeLessThan(300)
  expect(await admin.ok('secret list')).toMatch(/\bdb\b/)
  copyFileSync(releasedFile('0.4.0', 'company.toml'), join(admin.home, 'company.toml'))
  expect(await admin.json('config plan company.toml --prune')).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
}
