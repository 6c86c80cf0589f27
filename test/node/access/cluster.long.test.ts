/** Local users and those of a provider: on three nodes, in backups, and after a change of settings. */
import { appendFileSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { Admin } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, addLocalUser, startCompany } from './fixture.ts'
import { login, startProvider } from './openid-provider.ts'

const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory: temporaryDirectory() })
const nodes = [...cluster.nodes.values()]
const [n1, n2, n3] = nodes
const provider = await startProvider([n1.origin])
const SIGN_IN = `[sign_in]\nrecheck = "300ms"\n${provider.settings}`

let admin: Actor

beforeAll(async () => {
  for (const node of nodes) {
    appendFileSync(node.config, SIGN_IN)
    node.launch()
  }
  await Promise.all(nodes.map((node) => node.ready()))
  await cluster.authorize()
  admin = new Actor(n1.origin, cluster.credentials.Authorization.replace('Bearer ', ''))
})

afterAll(async () => {
  await cluster.close()
  provider.close()
})

/** Backs the cluster up into `directory`, and returns the URL of a node that has restored it. */
async function restoreOnNewNode(directory: string, settings = ''): Promise<string> {
  await admin.ok(`backup create ${directory}`)
  const { server } = await startCompany(settings)
  onTestFinished(() => server.stop())
  const restorer = new Admin(server.url, server.token, admin.home)
  await restorer.untilBackupsWork()
  await restorer.json('backup', 'restore', directory)
  return server.url
}

// The last test ends the quorum.
describe('three nodes', { shuffle: false }, () => {
  test('local users hold on all nodes and in a backup', async () => {
    await admin.ok('grant group:developers deploy')
    const link = await admin.ok('user add ann --member-of developers')
    await new Actor(n2.origin).ok(
      `login --link ${link.replace(n1.origin, n2.origin)}`,
      'her password',
    )
    const ann = new Actor(n3.origin)
    await ann.ok('login --user ann', 'her password')
    const builds = await ann.createToken('builds --role deploy')
    expect(await builds.at(n2.origin).deploy('com.acme:app:1.0')).toBe(201)

    const restored = await restoreOnNewNode('local')
    await new Actor(restored).ok('login --user ann', 'her password')
    expect(await builds.at(restored).deploy('com.acme:app:2.0')).toBe(201)

    await admin.ok('user reset ann')
    await expect.poll(() => builds.at(n2.origin).status('/api/v1/me')).toBe(401)
  })

  test('offboarding works on all nodes', async () => {
    const expectOnAll = (actor: Actor, status: number, path = '/api/v1/me') =>
      expect
        .poll(() => Promise.all(nodes.map(({ origin }) => actor.at(origin).status(path))))
        .toEqual(nodes.map(() => status))

    for (const token of ['plain', 'limited --expires 1d'])
      await expectOnAll(await admin.createToken(token), 200)
    const removed = await (await addLocalUser(admin, 'bob')).createToken('build')
    await admin.ok('user remove bob')
    await expectOnAll(removed, 401)
    const bob = await addLocalUser(admin.at(nodes[1].origin), 'bob')
    const build = await bob.createToken('build')

    await admin.ok('user disable bob')
    await expectOnAll(build, 401)
    await admin.ok('user enable bob')
    for (let count = 0; count < 5; count++) await bob.run('login --user bob', 'wrong')
    await admin.ok('user unlock bob')
    await bob.ok('login --user bob', 'a password')
    await admin.ok('access require-tokens')
    await expectOnAll(new Actor(admin.url), 401, 'releases/')
  })

  test('a sign-in holds on all nodes, without a quorum, and in a backup', async () => {
    await admin.ok('grant group:shop deploy --group com.acme.shop')
    provider.accounts.set('1', { preferred_username: 'alice', groups: ['shop'] })
    const alice = new Actor(n1.origin)
    expect((await login(alice, '1')).exitCode).toBe(0)
    const [builds, spare] = [
      await alice.createToken('builds --role deploy'),
      await alice.createToken('spare'),
    ]
    expect(await builds.at(n2.origin).deploy('com.acme.shop:cart:1.0')).toBe(201)
    expect(await builds.at(n3.origin).deploy('com.acme.other:app:1.0')).toBe(403)

    // The provider ends the sign-in if two nodes use the same refresh token.
    await expect.poll(() => provider.refreshes).toBeGreaterThan(4)
    expect(await spare.at(n3.origin).status('/repository/')).toBe(200)
    await alice.ok('token revoke spare')
    expect(await spare.at(n3.origin).status('/repository/')).toBe(401)

    provider.isDown = true
    const restored = await restoreOnNewNode('out', SIGN_IN)
    const files = globSync('out/**', { cwd: admin.home, withFileTypes: true }).filter((it) =>
      it.isFile(),
    )
    const stored = files.map((it) => readFileSync(join(it.parentPath, it.name))).join('')
    expect(stored).not.toContain('"name":"alice"')
    expect(provider.refreshTokens.filter((token) => stored.includes(token))).toEqual([])
    expect(await builds.at(restored).deploy('com.acme.shop:cart:2.0')).toBe(201)

    await Promise.all([n2.kill(), n3.kill()])
    // Long enough for the cached token to be looked up again.
    const untilMs = Date.now() + 3_000
    while (await setTimeout(200, Date.now() < untilMs)) {
      expect(await builds.ok('whoami')).toContain('deploy com.acme.shop')
    }
  })
})

test("without its provider a user's tokens are refused, and their name stays taken", async () => {
  const port = await freePort()
  const own = await startProvider([`http://127.0.0.1:${port}`])
  onTestFinished(own.close)
  const before = await startCompany(own.settings, { port })
  own.accounts.set('1', { preferred_username: 'alice' })
  const alice = new Actor(before.admin.url)
  await login(alice, '1')
  const builds = await alice.createToken('builds')
  await before.server.stop()

  const { server } = await startCompany('', { data: before.server.data })
  onTestFinished(() => server.stop())
  const admin = before.admin.at(server.url)
  await admin.ok('user add ann')
  expect(await builds.at(server.url).status('/api/v1/me')).toBe(401)
  expect((await admin.run('user add alice')).stderr).toContain('aether user remove')
})
