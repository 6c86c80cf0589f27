/** What the release 0.5.0 stored, as `fixture/released-0.5.0/README.md` lists it. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../backup/fixture.ts'
import { freePort } from '../support/fixture/port.ts'
import { findRelease, releasedFile, unpackReleasedSample } from '../support/fixture/released.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { Actor, pomPath, startCompany } from './access/fixture.ts'

/** The node runs on the day after the data was written, so that the stage has not expired. */
const SET_CLOCK = `const { now } = Date, shift = Date.parse('2026-12-31') - now(); Date.now = () => now() + shift`

const inPublic = (coordinates: string) => `public/${pomPath(coordinates)}`

test('the data directory of 0.5.0 opens whole with its settings', async () => {
  const directory = temporaryDirectory()
  const data = unpackReleasedSample('0.5.0', 'data', directory)
  const settings = readFileSync(join(directory, 'aether.toml'), 'utf8')
    .replace(/^(data|port) = .*/gm, '')
    .replaceAll('_file = "', `_file = "${directory}/`)
    .replace(':18405', `:${await freePort()}`)
  const { url } = await start(settings, { data })
  const admin = new Actor(url, findRelease('0.5.0').adminToken)
  await expectWhole(admin)
  await admin.ok('infra upgrade artifact-repo')
  await expectWhole(admin)
  await admin.ok('stage publish 1ed10a1b5f60')
  expect(await admin.status(inPublic('com.acme:one:2'))).toBe(200)
})

test('the backup of 0.5.0 restores whole', async () => {
  const fresh = await start()
  unpackReleasedSample('0.5.0', 'backup', fresh.home)
  await new Admin(fresh.url, fresh.token, fresh.home).untilBackupsWork()
  await fresh.ok('backup verify backup --key backup.key')
  await fresh.ok('backup restore backup --key backup.key --take-over')
  await expectWhole(new Actor(fresh.url, findRelease('0.5.0').adminToken))
})

/** Starts a node offline, because anything may listen on the port of the former upstream. */
async function start(settings = '', options = {}) {
  const env = { NODE_OPTIONS: `--import=data:text/javascript;base64,${btoa(SET_CLOCK)}` }
  const port = await freePort()
  const company = await startCompany(`offline = true\n${settings}`, { env, port, ...options })
  onTestFinished(async () => void (await company.server.kill()))
  return company.admin
}

async function expectWhole(admin: Actor) {
  await expect.poll(() => admin.status(inPublic('org.lib:lib:1.0'))).toBe(200)
  expect(await admin.status(inPublic('org.lib:lib:1.0-acme'))).toBe(200)
  expect(await admin.ok('claim list')).toContain('vendor')
  for (const coordinates of ['com.acme:one:1', 'com.acme:two:1']) {
    expect((await admin.get(inPublic(coordinates))).text).toContain('written by 0.5.0')
  }
  expect(await admin.status(inPublic('com.acme:one:2'))).toBe(404)
  const signIn = await fetch(`${admin.url}/api/v1/sign-in/password`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ username: 'ann', password: 'password-of-ann' }),
  })
  expect(signIn.ok, await signIn.text()).toBe(true)
  const plan = await admin.json(`config plan ${releasedFile('0.5.0', 'company.toml')} --prune`)
  expect(plan).toEqual({ changes: [] })
  expect((await admin.json('verify')).isIntact).toBe(true)
}
