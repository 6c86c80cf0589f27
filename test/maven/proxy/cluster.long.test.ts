import { expect, onTestFinished, test } from 'vitest'
import { Actor, pomPath } from '../../node/access/fixture.ts'
import { sharedCluster } from '../../support/fixture/shared-cluster.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { file } from './proxy-fixture.ts'

const cluster = await sharedCluster()

test('one node explains and resets the pause of another node', async () => {
  const upstream = await Upstream.start()
  onTestFinished(() => upstream.close())
  const token = Object.values(cluster.credentials).join().replace('Bearer ', '')
  const [n1, n2] = ['n1', 'n2'].map((id) => new Actor(cluster.node(id).origin, token))
  const pom = pomPath('org.lib:lib:1')
  upstream.answer(pom, { status: 429, headers: { 'Retry-After': '1800' }, body: 'Slow down' })
  await n2.ok(`repo add central --url ${upstream.url}`)
  expect(await n2.status(`public/${pom}`)).toBe(503)
  await expect.poll(() => n1.ok('why org.lib:lib:1')).toContain('Slow down')
  upstream.answer(pom, file('<project/>'))
  await n1.ok('repo reset central')
  await expect.poll(() => n2.status(`public/${pom}`)).toBe(200)
})
