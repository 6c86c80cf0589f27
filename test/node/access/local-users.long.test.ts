import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { freePort } from '../../support/fixture/port.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, startCompany } from './fixture.ts'
import { login, startProvider } from './openid-provider.ts'

const NODES = ['n1', 'n2', 'n3']

test('local users hold on all nodes and in a backup', async () => {
  const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  const nodes = NODES.map((id) => cluster.node(id))
  const [n1, n2, n3] = nodes
  for (const node of nodes) node.launch()
  await Promise.all(nodes.map((node) => node.ready(90_000)))
  await cluster.authorize()
  const admin = new Actor(n1.origin, cluster.credentials.Authorization.replace('Bearer ', ''))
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

  await admin.ok('backup create out')
  const restored = await startCompany()
  onTestFinished(() => restored.server.stop())
  const restorer = new Admin(restored.server.url, restored.server.token, admin.home)
  await restorer.untilBackupsWork()
  await restorer.json('backup', 'restore', 'out')
  await new Actor(restored.server.url).ok('login --user ann', 'her password')
  expect(await builds.at(restored.server.url).deploy('com.acme:app:2.0')).toBe(201)

  await admin.ok('user reset ann')
  await expect.poll(() => builds.at(n2.origin).status('/api/v1/me')).toBe(401)
})

test("without its provider a user's tokens are refused, and their name stays taken", async () => {
  const port = await freePort()
  const provider = await startProvider([`http://127.0.0.1:${port}`])
  onTestFinished(provider.close)
  const before = await startCompany(provider.settings, { port })
  provider.accounts.set('1', { preferred_username: 'alice' })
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
