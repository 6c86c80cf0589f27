import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { parsePasswordLink, passwordLink } from '../../../src/base/password-link.ts'
import { newLocalUser, requireLink } from '../../../src/node/access/users/local-user.ts'
import { suspendIfUnconfirmed } from '../../../src/node/access/users/suspension.ts'
import { freePort } from '../../support/fixture/port.ts'
import type { Server } from '../../support/fixture/server.ts'
import { Actor, addLocalUser, startCompany } from './fixture.ts'

let server: Server
let admin: Actor

beforeAll(async () => {
  ;({ server, admin } = await startCompany('[sign_in]\ntoken_lifetime = "30d"'))
  await admin.ok('grant group:developers deploy --group com.acme')
})

afterAll(() => server.stop())

const login = (name: string, password: string) =>
  new Actor(admin.url).run(`login --user ${name}`, password)

const useLink = (link: string, password: string) =>
  new Actor(admin.url).run(`login --link ${link}`, password)

test('a new user sets a password once, signs in, and builds with a token of her groups', async () => {
  const link = await admin.ok('user add Ann --member-of developers')
  expect((await login('ann', 'not set yet')).exitCode).toBe(1)
  expect(await admin.ok('user list')).toMatch(/ann \(local\) +never.*no password yet/s)
  expect((await useLink(link, 'short')).stderr).toContain('at least 8 characters')
  expect((await useLink(link, 'Grüße aus Köln')).stderr).toContain('in the groups developers')
  expect((await useLink(link, 'somebody else')).stderr).toContain('has been used')

  const ann = new Actor(admin.url)
  await ann.ok('login --user ANN', `\uFEFF${'Grüße aus Köln'.normalize('NFD')}\r\n`)
  const builds = await ann.createToken('builds --role deploy')
  expect(await builds.deploy('com.acme:app:1.0')).toBe(201)
  expect(await builds.deploy('org.other:app:1.0')).toBe(403)
  expect((await ann.run('token create long --expires 31d')).stderr).toContain(
    'personal token is 30d',
  )
  expect((await ann.run('user add eve')).exitCode).not.toBe(0)

  const Authorization = `Basic ${Buffer.from('ann:Grüße aus Köln').toString('base64')}`
  const withPassword = await admin.get('releases/', { Authorization })
  expect(withPassword).toMatchObject({ status: 401, text: expect.stringContaining('aether login') })

  const moved = await admin.run('user set ann --member-of developer')
  expect(moved.stderr).toContain('did you mean developers?')
  expect(await builds.deploy('com.acme:app:2.0')).toBe(403)
  expect(await admin.audit()).toEqual(
    expect.arrayContaining([
      'admin add user:ann (groups: developers)',
      'user:ann set password for user:ann',
      'admin change groups of user:ann to [developer]',
    ]),
  )
  const shown = (await admin.ok('user list --json')) + (await admin.ok('audit --json'))
  expect(shown).not.toMatch(new RegExp(`scrypt|Köln|${parsePasswordLink(link).code}`))
})

test('a link that names this machine comes with a remark', async () => {
  const { stdout, stderr } = await admin.run('user add remote')
  expect(parsePasswordLink(stdout).serverUrl).toBe(admin.url)
  expect(stderr).toContain(`replace ${admin.url} with an address that the user can reach`)
})

test('links begin with public_url, whichever address the administrator uses', async () => {
  // The fixture reads the port from the URL that the node prints.
  const port = await freePort()
  const publicUrl = `https://maven.test:${port}/aether`
  const company = await startCompany(`public_url = "${publicUrl}"`, { port })
  onTestFinished(() => company.server.stop())
  for (const command of ['user add ann', 'user reset ann']) {
    const { stdout, stderr } = await company.admin.run(command)
    expect(parsePasswordLink(stdout).serverUrl).toBe(publicUrl)
    expect(stderr).not.toContain('replace')
  }
})

test('of two who use a link at once, only one sets the password', async () => {
  const link = await admin.ok('user add twice')
  const both = await Promise.all([
    useLink(link, 'first password'),
    useLink(link, 'second password'),
  ])
  expect(both.map(({ exitCode }) => exitCode).sort()).toEqual([0, 1])
})

test('a reset ends the password, the tokens and the earlier link, and keeps the rights', async () => {
  const bob = await addLocalUser(admin, 'bob --member-of developers', 'old password')
  const builds = await bob.createToken('builds')
  const [earlier, link] = [await admin.ok('user reset bob'), await admin.ok('user reset bob')]
  expect(await builds.status('/api/v1/me')).toBe(401)
  expect((await login('bob', 'old password')).exitCode).toBe(1)
  expect((await useLink(earlier, 'new password')).exitCode).toBe(1)
  await bob.ok(`login --link ${link}`, 'new password')
  expect(await bob.ok('whoami')).toContain('deploy com.acme')
  expect((await admin.run('user reset bop')).stderr).toContain('did you mean bob?')
  expect((await admin.run('user add bob')).stderr).toContain('aether user reset')
})

test('a changed password ends the other sign-ins, but no build', async () => {
  const carl = await addLocalUser(admin, 'carl', 'old password')
  const builds = await carl.createToken('builds')
  const elsewhere = new Actor(admin.url)
  await elsewhere.ok('login --user carl', 'old password')
  expect((await carl.run('user password', 'wrong\nnew password\n')).exitCode).toBe(1)
  expect((await builds.run('user password', 'old password\nnew password\n')).exitCode).not.toBe(0)
  await carl.ok('user password', 'old password\nnew password\n')
  for (const actor of [carl, builds]) expect(await actor.ok('whoami')).toContain('user:carl')
  expect(await elsewhere.ok('whoami')).toContain('You are anonymous')
  expect((await login('carl', 'new password')).exitCode).toBe(0)
})

test('a name that is added again has neither the tokens nor the grants of before', async () => {
  const first = await addLocalUser(admin, 'dora')
  await admin.ok('grant user:dora admin')
  await admin.ok('user remove dora')
  const second = await addLocalUser(admin, 'dora')
  expect(await first.ok('whoami')).toContain('You are anonymous')
  expect(await second.ok('whoami')).toContain('may do nothing')
})

test('a name with grants, which may be meant for somebody else, is not free', async () => {
  await admin.ok('grant user:erik admin')
  expect((await admin.run('user add erik')).stderr).toContain('aether access list user:erik')
})

test('guesses are limited, and answered alike whether or not the name exists', async () => {
  await addLocalUser(admin, 'fay', 'right password')
  expect((await login('fay', 'wrong')).stderr).toBe((await login('nobody', 'wrong')).stderr)
  await Promise.all([1, 2, 3, 4].map((n) => login('fay', `wrong ${n}`)))
  expect((await login('fay', 'right password')).stderr).toContain('Too many sign-ins')
})

test('a link expires, and a local user needs no confirmation by a provider', () => {
  const user = newLocalUser('ann', [], { sha256: 'a', expiresMs: 100 })
  expect([99, 100].map((nowMs) => requireLink(user, 'a', nowMs).ok)).toEqual([true, false])
  const withToken = { ...user, tokens: [{ name: 'builds' }] }
  expect(suspendIfUnconfirmed(withToken, 1, Date.now())).toBe(withToken)
})

test('a link keeps its path prefix and any name', () => {
  const link = { serverUrl: 'https://a.test/maven', username: 'jörg+ci@a.test', code: 'a-b_c' }
  expect(parsePasswordLink(passwordLink(link))).toEqual(link)
})
