import { rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { unpackReleasedProgram } from '../../support/fixture/released.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, addLocalUser } from './fixture.ts'

const NODES = ['n1', 'n2', 'n3']
const CURRENT = join(import.meta.dirname, '../../../bin/aether.mjs')

test('offboarding works beside nodes of 0.5.0, and on all nodes after the upgrade', async () => {
  const old = join(unpackReleasedProgram('0.5.0', temporaryDirectory()), 'bin/aether.mjs')
  const directory = temporaryDirectory()
  const launcher = (id: string) => join(directory, `${id}.mjs`)
  for (const id of NODES) symlinkSync(old, launcher(id))
  const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory(), launcher })
  onTestFinished(() => cluster.close())
  const nodes = NODES.map((id) => cluster.node(id))
  for (const node of nodes) node.launch()
  await Promise.all(nodes.map((node) => node.ready(90_000)))
  await cluster.authorize()
  const admin = new Actor(nodes[0].origin, cluster.credentials.Authorization.replace('Bearer ', ''))
  const upgrade = async (node) => {
    await node.stop()
    rmSync(launcher(node.id))
    symlinkSync(CURRENT, launcher(node.id))
    await node.start()
    await node.ready(90_000)
  }
  const expectOnAll = (actor: Actor, status: number, path = '/api/v1/me') =>
    expect
      .poll(() => Promise.all(nodes.map(({ origin }) => actor.at(origin).status(path))))
      .toEqual(NODES.map(() => status))

  await upgrade(nodes[0])
  for (const token of ['plain', 'limited --expires 1d'])
    await expectOnAll(await admin.createToken(token), 200)
  const removed = await (await addLocalUser(admin, 'ann')).createToken('build')
  await admin.ok('user remove ann')
  await expectOnAll(removed, 401)
  const ann = await addLocalUser(admin.at(nodes[1].origin), 'ann')
  const build = await ann.createToken('build')
  for (const command of ['user disable ann', 'access require-tokens']) {
    expect((await admin.run(command)).stderr).toContain('does not support this')
  }

  await upgrade(nodes[1])
  await upgrade(nodes[2])
  await expect.poll(async () => (await admin.run('user disable ann')).exitCode).toBe(0)
  await expectOnAll(build, 401)
  await admin.ok('user enable ann')
  for (let count = 0; count < 5; count++) await ann.run('login --user ann', 'wrong')
  await admin.ok('user unlock ann')
  await ann.ok('login --user ann', 'a password')
  await admin.ok('access require-tokens')
  await expectOnAll(new Actor(admin.url), 401, 'releases/')
})
