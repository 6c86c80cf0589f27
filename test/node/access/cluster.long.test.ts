import { appendFileSync, globSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { Admin } from '../../backup/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, pomPath, startCompany } from './fixture.ts'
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

test('beside nodes and an artifact-repo of 0.2.0 a limited token gets less, never more', async () => {
  const old = join(unpackReleasedProgram('0.2.0', temporaryDirectory()), 'bin/aether.mjs')
  const current = join(import.meta.dirname, '../../../bin/aether.mjs')
  // Each node starts through a file that can be pointed to the other program.
  const directory = temporaryDirectory()
  const launcher = (id: string) => join(directory, `${id}.mjs`)
  const use = (id: string, program: string) => {
    rmSync(launcher(id), { force: true })
    symlinkSync(program, launcher(id))
  }
  for (const id of NODES) use(id, old)
  const { nodes, start } = await found({ launcher })
  const admin = await start()
  const upgrade = async (node) => {
    await node.stop()
    use(node.id, current)
    await node.start()
    await node.ready(90_000)
  }
  await expect.poll(async () => (await admin.run('infra list')).stdout).toContain('0.2.0')
  await admin.deploy('com.acme.shop:cart:1.0')
  await upgrade(nodes[0])
  for (const command of [
    'token create a --group com.acme',
    'token create a --expires 1d',
    'grant group:a read',
  ]) {
    expect((await admin.run(command)).stderr, command).toContain('does not support this')
  }
  const plain = await admin.createToken('plain --role deploy')
  await expect.poll(() => plain.at(nodes[1].origin).deploy('com.acme.shop:cart:1.1')).toBe(201)

  await upgrade(nodes[1])
  await upgrade(nodes[2])
  await expect.poll(async () => (await admin.run('grant group:a read')).exitCode).toBe(0)
  const shop = await admin.createToken('shop --role deploy --group com.acme.shop')
  expect(await shop.status(`releases/${pomPath('com.acme.shop:cart:1.0')}`)).toBe(403)
  expect(await shop.deploy('com.acme.other:app:1.0')).toBe(403)
  expect(await shop.status('/api/v1/services/artifact-repo/search?text=cart')).toBe(403)
})
