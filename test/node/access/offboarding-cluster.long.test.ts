import { expect, onTestFinished, test } from 'vitest'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'
import { Actor, addLocalUser } from './fixture.ts'

const NODES = ['n1', 'n2', 'n3']

test('offboarding works on all nodes', async () => {
  const cluster = await ClusterFixture.found(NODES, { directory: temporaryDirectory() })
  onTestFinished(() => cluster.close())
  const nodes = NODES.map((id) => cluster.node(id))
  for (const node of nodes) node.launch()
  await Promise.all(nodes.map((node) => node.ready(90_000)))
  await cluster.authorize()
  const admin = new Actor(nodes[0].origin, cluster.credentials.Authorization.replace('Bearer ', ''))
  const expectOnAll = (actor: Actor, status: number, path = '/api/v1/me') =>
    expect
      .poll(() => Promise.all(nodes.map(({ origin }) => actor.at(origin).status(path))))
      .toEqual(NODES.map(() => status))

  for (const token of ['plain', 'limited --expires 1d'])
    await expectOnAll(await admin.createToken(token), 200)
  const removed = await (await addLocalUser(admin, 'ann')).createToken('build')
  await admin.ok('user remove ann')
  await expectOnAll(removed, 401)
  const ann = await addLocalUser(admin.at(nodes[1].origin), 'ann')
  const build = await ann.createToken('build')

  await admin.ok('user disable ann')
  await expectOnAll(build, 401)
  await admin.ok('user enable ann')
  for (let count = 0; count < 5; count++) await ann.run('login --user ann', 'wrong')
  await admin.ok('user unlock ann')
  await ann.ok('login --user ann', 'a password')
  await admin.ok('access require-tokens')
  await expectOnAll(new Actor(admin.url), 401, 'releases/')
})
