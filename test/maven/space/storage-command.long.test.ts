import { expect, onTestFinished, test } from 'vitest'
import { Actor } from '../../node/access/fixture.ts'
import { ClusterFixture } from '../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../support/fixture/server.ts'

const EVENTUALLY = { timeout: 60_000, interval: 500 }

test('each node counts a file once, and names a node that is down', async () => {
  const directory = temporaryDirectory()
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], { directory })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await cluster.authorize()
  const token = cluster.credentials.Authorization.slice('Bearer '.length)
  const admins = nodes.map(({ origin }) => new Actor(origin, token))
  for (const [at, admin] of admins.entries()) {
    const path = `releases/com/acme/app/${at}/app-${at}.zip`
    expect((await admin.send('PUT', path, Buffer.alloc(100_000, at))).status).toBe(201)
  }
  const summaryOf = (admin) => async () => {
    const { space } = JSON.parse((await admin.run('storage --json')).stdout)
    const { bytes } = space.consumers.find(({ repository }) => repository === 'releases')
    return [bytes, space.disks.map(({ node }) => node), space.unmeasuredNodes]
  }
  for (const admin of admins) {
    await expect.poll(summaryOf(admin), EVENTUALLY).toEqual([300_000, ['n1', 'n2', 'n3'], []])
  }
  await nodes[0].kill()
  await expect.poll(summaryOf(admins[1]), EVENTUALLY).toEqual([300_000, ['n2', 'n3'], ['n1']])
  expect(await admins[2].ok('storage')).toMatch(/report .*\bn1\b/)
})
