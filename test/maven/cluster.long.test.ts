/** The features of the repository on three real nodes, most of them while one is killed. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { Actor, pomPath } from '../node/access/fixture.ts'
import { startReceiver } from '../node/audit/receiver.ts'
import { NODES, sharedCluster } from '../support/fixture/shared-cluster.ts'
import { Upstream } from '../support/fixture/upstream.ts'
import { hostedWith } from './advisories/contents/fixture.ts'
import { hex } from './protocol/client.ts'
import { file } from './proxy/proxy-fixture.ts'
import { found, publish, read, zipOf } from './search/on-nodes/fixture.ts'

const EVENTUALLY = { timeout: 60_000, interval: 200 }

const cluster = await sharedCluster()

function admins(): Actor[] {
  const token = cluster.credentials.Authorization.replace('Bearer ', '')
  return NODES.map((id) => new Actor(cluster.node(id).origin, token))
}

// The first two tests need a cluster without deploys.
describe('three nodes', { shuffle: false }, () => {
  test('a search finds nothing at first', async () => {
    expect(await found(admins()[0], '')).toEqual([])
  })

  test('another node sends the webhooks of one that was killed', async () => {
    const all = admins()
    const n3 = all[2]
    let status = 503
    const receiver = await startReceiver(() => status)
    const { secret } = await n3.json(`webhook add all ${receiver.url}`)
    for (const [at, id] of NODES.entries()) {
      expect((await all[at].send('PUT', `releases/g/${id}/1/${id}-1.jar`, id)).status).toBe(201)
    }
    const webhooks = async () => (await n3.json('webhook list')).webhooks
    const audited = async () =>
      (await n3.json('audit --action deploy')).entries
        .map(({ artifact }) => artifact.artifactId)
        .sort()
    await expect.poll(audited, EVENTUALLY).toEqual(NODES)
    await expect.poll(webhooks, EVENTUALLY).toMatchObject([{ pending: 3 }])

    await cluster.node('n1').kill()
    status = 204
    await expect.poll(webhooks, EVENTUALLY).toMatchObject([{ pending: 0 }])
    // A message that was still in the killed node's outbox can come twice, with the same id.
    const names = receiver.accepted(secret).map(({ data }) => data.artifactId)
    expect(new Set(names)).toEqual(new Set(NODES))
    expect(new Set(receiver.requests.map((it) => it.headers['webhook-id'])).size).toBe(NODES.length)
    await n3.ok('webhook remove all')
  })

  test('each node finds what the others took, even if one dies', async () => {
    const [a, b, c] = admins()
    const files = { '-javadoc.jar': await zipOf({ 'index.html': 'docs' }) }
    const jar = await publish(a, 'com.acme:first:1', { classes: ['com.acme.Pioneer'], files })
    expect(await found(b, 'Pioneer')).toEqual(['com.acme:first:1'])
    expect(await found(c, hex('sha256', jar))).toEqual(['com.acme:first:1'])
    const { javadocPath } = await read(b, 'artifacts/com.acme:first/versions/1')
    expect(await (await fetch(`${c.url}/${javadocPath}`)).text()).toBe('docs')

    await Promise.all([a, b, c].map((actor, at) => publish(actor, `com.acme:shared:${at}`)))
    const versions = async () => (await read(c, 'search', { q: 'shared' })).hits[0]?.versions
    await expect.poll(versions, EVENTUALLY).toBe(3)

    await publish(a, 'com.acme:last:1', {
      classes: ['com.acme.LastWords'],
      needs: ['com.acme:first:1'],
    })
    await cluster.node('n1').kill()
    await expect.poll(() => found(b, 'LastWords'), EVENTUALLY).toEqual(['com.acme:last:1'])
    expect(await hostedWith(c, 'com.acme:first')).toEqual(['first 1: itself', 'last 1: dependency'])
  })

  test('each node counts a file once, and names a node that is down', async () => {
    const all = admins()
    await all[0].ok('repo add archives --type hosted')
    for (const [at, admin] of all.entries()) {
      await expect.poll(() => admin.ok('repo list')).toContain('archives')
      const path = `archives/com/acme/app/${at}/app-${at}.zip`
      expect((await admin.send('PUT', path, Buffer.alloc(100_000, at))).status).toBe(201)
    }
    const summaryOf = (admin) => async () => {
      const { space } = JSON.parse((await admin.run('storage --json')).stdout)
      const { bytes } = space.consumers.find(({ repository }) => repository === 'archives')
      return [bytes, space.disks.map(({ node }) => node), space.unmeasuredNodes]
    }
    for (const admin of all) {
      await expect.poll(summaryOf(admin), EVENTUALLY).toEqual([300_000, ['n1', 'n2', 'n3'], []])
    }
    await cluster.node('n1').kill()
    await expect.poll(summaryOf(all[1]), EVENTUALLY).toEqual([300_000, ['n2', 'n3'], ['n1']])
    expect(await all[2].ok('storage')).toMatch(/report .*\bn1\b/)
  })

  test('one node explains and resets the pause of another node', async () => {
    const upstream = await Upstream.start()
    onTestFinished(() => upstream.close())
    const [n1, n2] = admins()
    const pom = pomPath('org.lib:lib:1')
    upstream.answer(pom, { status: 429, headers: { 'Retry-After': '1800' }, body: 'Slow down' })
    await n2.ok(`repo add central --url ${upstream.url}`)
    expect(await n2.status(`public/${pom}`)).toBe(503)
    await expect.poll(() => n1.ok('why org.lib:lib:1')).toContain('Slow down')
    upstream.answer(pom, file('<project/>'))
    await n1.ok('repo reset central')
    await expect.poll(() => n2.status(`public/${pom}`)).toBe(200)
  })

  test('without a quorum a build cache misses and discards, until the lease has run out', async () => {
    const [first, second] = admins()
    const entry = (digit: string) => `outputs/${digit.repeat(32)}`
    await first.ok('repo add outputs --type cache --size 100MB')
    await expect.poll(async () => (await second.send('PUT', entry('a'), 'x')).status).toBe(201)
    expect(await first.status(entry('a'))).toBe(200)
    await Promise.all([cluster.node('n2').kill(), cluster.node('n3').kill()])
    const answers = await Promise.all([first.get(entry('b')), first.send('PUT', entry('c'), 'x')])
    expect(answers.map(({ status }) => status)).toEqual([404, 202])
    await expect.poll(() => first.status(entry('a')), EVENTUALLY).toBe(503)
    await cluster.node('n2').start()
    await expect.poll(() => first.status(entry('a')), EVENTUALLY).toBe(200)
  })
})
