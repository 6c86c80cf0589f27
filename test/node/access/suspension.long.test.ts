import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { OTHER_PROVIDER } from '../../../src/node/access/users/identity-provider.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Directory, isSlapdMissing, login as loginWithPassword } from './directory.ts'
import { Actor, startCompany } from './fixture.ts'
import { login } from './openid-provider.ts'
import { startStandIn } from './provider-stand-in.ts'

const ALICE = { preferred_username: 'alice', groups: ['shop'] }

/** A node that can be started again with other settings, and its clock set by some days. */
async function company(settings: string) {
  const place = { port: await freePort(), data: join(temporaryDirectory(), 'data') }
  const start = (provider: string, env = {}) =>
    startCompany(`[sign_in]\nrecheck = "300ms"\n${provider}`, { ...place, env })
  let { admin, server } = await start(settings)
  onTestFinished(() => server.stop())
  await admin.ok('grant authenticated read')
  const restart = async (provider: string, days = 0) => {
    const clock = join(temporaryDirectory(), 'clock.mjs')
    writeFileSync(clock, `const { now } = Date\nDate.now = () => now() + ${days * 86_400_000}\n`)
    await server.stop()
    ;({ server } = await start(provider, { NODE_OPTIONS: `--import ${clock}` }))
  }
  return { admin, restart }
}

async function standIn(name: string) {
  const provider = await startStandIn(name)
  onTestFinished(provider.close)
  provider.accounts.set('1', ALICE)
  return provider
}

async function buildsOfAlice(admin: Actor): Promise<Actor> {
  const alice = new Actor(admin.url)
  expect((await login(alice, '1')).exitCode).toBe(0)
  return alice.createToken('builds')
}

test('an outage of six days stops no build, one of eight does until it ends', async () => {
  const dex = await standIn('dex')
  const { admin, restart } = await company(dex.settings)
  // The sign-in lies in the past, since a node distrusts a clock that jumps into the future.
  await restart(dex.settings, -8)
  const builds = await buildsOfAlice(admin)
  dex.failure = [500, { error: 'invalid_request' }]
  await restart(dex.settings, -2)
  expect(await builds.status('')).toBe(200)
  await restart(dex.settings)
  expect((await builds.get('')).text).toContain('seven days')
  await expect.poll(async () => (await admin.audit()).join()).toContain('suspend user:alice')
  dex.failure = undefined
  await expect.poll(() => builds.status('')).toBe(200)
})

test('the sign-in frequency of Entra ID suspends, and only user remove is final', async () => {
  const entra = await standIn('entra')
  const { admin } = await company(entra.settings)
  const builds = await buildsOfAlice(admin)
  const expire = async () => {
    entra.accounts.clear()
    await expect.poll(() => builds.status('')).toBe(401)
    entra.accounts.set('1', ALICE)
  }
  await expire()
  await login(new Actor(admin.url), '1')
  expect(await builds.status('')).toBe(200)
  await expire()
  await admin.ok('user remove alice')
  await login(new Actor(admin.url), '1')
  expect(await builds.status('')).toBe(401)
})

test.skipIf(isSlapdMissing)('a switch of provider suspends until it is undone', async () => {
  const directory = await Directory.create()
  await directory.addUser('alice')
  const { admin, restart } = await company(directory.settings())
  const alice = new Actor(admin.url)
  await loginWithPassword(alice, 'alice')
  const builds = await alice.createToken('builds')
  await restart((await standIn('dex')).settings)
  await expect.poll(() => builds.status('')).toBe(401)
  expect(await admin.ok('user list')).toContain(OTHER_PROVIDER.reason)
  await restart(directory.settings())
  await expect.poll(() => builds.status('')).toBe(200)
})
