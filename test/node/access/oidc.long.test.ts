import { hash } from 'node:crypto'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { describeGroups } from '../../../src/safeguards/user-text.ts'
import { freePort } from '../../support/fixture/port.ts'
import type { Server } from '../../support/fixture/server.ts'
import { Actor, addLocalUser, startCompany } from './fixture.ts'
import { browse, login, startProvider } from './openid-provider.ts'

let provider: Awaited<ReturnType<typeof startProvider>>
let admin: Actor
let server: Server

beforeAll(async () => {
  const port = await freePort()
  provider = await startProvider([`http://127.0.0.1:${port}`])
  const toml = `[sign_in]\nrecheck = "200ms"\n${provider.settings}`
  ;({ admin, server } = await startCompany(toml, { port }))
  await admin.ok('grant group:payments deploy --repository releases --group com.acme.payments')
})

afterAll(async () => {
  await server.stop()
  provider.close()
})

/** The holder of a build token of a new person in the group `payments`. */
async function buildsOf(name: string, ...flags: string[]): Promise<Actor> {
  provider.accounts.set(`id-${name}`, { preferred_username: name, groups: ['payments'] })
  const person = new Actor(admin.url)
  expect(await login(person, `id-${name}`, ...flags)).toEqual({
    exitCode: 0,
    output: expect.stringContaining(`${name}, ${describeGroups(['payments'])}`),
  })
  return person.createToken('builds --role deploy')
}

test('a person signs in with a browser, and has the rights of their groups', async () => {
  const builds = await buildsOf('alice')
  expect(await builds.deploy('com.acme.payments:ledger:1.0')).toBe(201)
  expect(await builds.deploy('com.acme.shop:cart:1.0')).toBe(403)
  expect(
    await admin.ok('access check user:alice deploy releases/com.acme.payments:ledger'),
  ).toMatch(/^yes: .* group:payments/)
})

test('a person on a machine without a browser pastes the answer', async () => {
  expect(await (await buildsOf('bob', '--no-browser')).status('/repository/')).toBe(200)
})

test('groups follow the provider, and tokens are suspended while the person has left', async () => {
  const builds = await buildsOf('carol')
  provider.accounts.set('id-carol', { preferred_username: 'carol', groups: [] })
  await expect.poll(() => builds.status('/repository/')).toBe(403)
  provider.accounts.delete('id-carol')
  await expect.poll(() => builds.status('/repository/')).toBe(401)
  provider.accounts.set('id-carol', { preferred_username: 'carol', groups: ['payments'] })
  await login(new Actor(admin.url), 'id-carol')
  expect(await builds.status('/repository/')).toBe(200)
})

test('builds go on while the provider is down, and afterwards', async () => {
  const builds = await buildsOf('dave')
  provider.isDown = true
  await expect.poll(() => provider.refused).toBeGreaterThan(2)
  const status = await builds.deploy('com.acme.payments:outage:1.0')
  provider.isDown = false
  expect(status).toBe(201)
  const confirmedMs = async () =>
    (await admin.json('user list')).users.find(({ name }) => name === 'dave').confirmedMs
  await expect.poll(confirmedMs).toBeGreaterThan(Date.now())
  expect(await builds.deploy('com.acme.payments:outage:2.0')).toBe(201)
})

test('nobody takes over a user by changing their own name', async () => {
  await buildsOf('erin')
  provider.accounts.set('id-other', { preferred_username: 'Erin' })
  expect(await login(new Actor(admin.url), 'id-other')).toEqual({
    exitCode: 1,
    output: expect.stringContaining('aether user remove <name>'),
  })
})

test('a local user and a user of the provider never share a name', async () => {
  await buildsOf('fred')
  const causeOf = async (command) =>
    JSON.parse((await admin.run(`${command} --json`)).stdout).error.cause
  expect(await causeOf('user add fred')).toBe('provider-has-name')
  for (const command of ['reset fred', 'set fred --member-of ops']) {
    expect(await causeOf(`user ${command}`)).toBe('not-local')
  }
  await addLocalUser(admin, 'gina', 'her password')
  provider.accounts.set('local', { preferred_username: 'Gina' })
  expect((await login(new Actor(admin.url), 'local')).output).toMatch(/local user/)
  const gina = new Actor(admin.url)
  await gina.ok('login --user gina', 'her password')
  const { refreshes } = provider
  await expect.poll(() => provider.refreshes).toBeGreaterThan(refreshes + 12)
  expect(await gina.ok('whoami')).toContain('user:gina')
})

test('the answer of the provider is useless without the code verifier, and works once', async () => {
  provider.accounts.set('id-frank', { preferred_username: 'frank' })
  const visitor = new Actor(admin.url)
  const [state, verifier] = ['s'.repeat(43), 'v'.repeat(43)]
  const redirectUri = `${admin.url}/api/v1/sign-in/callback`
  const codeChallenge = hash('sha256', verifier, 'base64url')
  const query = new URLSearchParams({ redirectUri, state, codeChallenge })
  const { url } = JSON.parse((await visitor.get(`/api/v1/sign-in/authorization?${query}`)).text)
  const callbackUrl = `${redirectUri}?${(await browse(url, 'id-frank')).trim().split('\n').at(-1)}`
  const finish = async (codeVerifier: string) => {
    const body = JSON.stringify({ callbackUrl, state, codeVerifier })
    return (await visitor.send('POST', '/api/v1/sign-in/code', body)).status
  }
  expect([await finish('w'.repeat(43)), await finish(verifier), await finish(verifier)]).toEqual([
    403, 200, 403,
  ])
})
