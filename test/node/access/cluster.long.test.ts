import { appendFileSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, startCompany } from './fixture.ts'
import { login, startProvider } from './openid-provider.ts'

const NODES = ['n1', 'n2', 'n3']

async function found(options = {}) {
  const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory(), ...options })
  onTestFinished(() => cluster.close())
  const nodes = NODES.map((id) => cluster.node(id))
  const start = async () => {
    for (const node of nodes) node.launch()
    await Promise.all(nodes.map((node) => node.ready(90_000)))
    await cluster.authorize()
    return new Actor(nodes[0].origin, cluster.credentials.Authorization.replace('Bearer ', ''))
  }
  return { nodes, start }
}

test('a sign-in holds on all nodes, without a quorum, and in a backup', async () => {
  const { nodes, start } = await found()
  const [n1, n2, n3] = nodes
  const provider = await startProvider([n1.origin])
  onTestFinished(provider.close)
  const signIn = `[sign_in]\nrecheck = "300ms"\n${provider.settings}`
  for (const { config } of nodes) appendFileSync(config, signIn)
  const admin = await start()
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
  await admin.ok('backup create out')
  const files = globSync('out/**', { cwd: admin.home, withFileTypes: true }).filter((it) =>
    it.isFile(),
  )
  const stored = files.map((it) => readFileSync(join(it.parentPath, it.name))).join('')
  expect(stored).not.toContain('"name":"alice"')
  expect(provider.refreshTokens.filter((token) => stored.includes(token))).toEqual([])
  const restored = await startCompany(signIn)
  const restorer = new Admin(restored.server.url, restored.server.token, admin.home)
  await restorer.untilBackupsWork()
  await restorer.json('backup', 'restore', 'out')
  expect(await builds.at(restored.server.url).deploy('com.acme.shop:cart:2.0')).toBe(201)
  await restored.server.stop()

  await Promise.all([n2.kill(), n3.kill()])
  // Long enough for the cached token to be looked up again.
  const untilMs = Date.now() + 3_000
  while (await setTimeout(200, Date.now() < untilMs)) {
    expect(await builds.ok('whoami')).toContain('deploy com.acme.shop')
  }
})
