import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Actor, startCompany } from '../../../node/access/fixture.ts'
import { ClusterFixture } from '../../../support/fixture/cluster.ts'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { hostedWith } from '../../advisories/contents/fixture.ts'
import { hex } from '../../protocol/client.ts'
import { found, publish, read, zipOf } from './fixture.ts'

const EVENTUALLY = { timeout: 60_000, interval: 200 }

test('each of three nodes finds what the others took, even if one dies', async () => {
  const cluster = await ClusterFixture.found(['n1', 'n2', 'n3'], {
    directory: temporaryDirectory(),
  })
  onTestFinished(() => cluster.close())
  const nodes = [...cluster.nodes.values()]
  await Promise.all(nodes.map((node) => node.start()))
  await cluster.authorize()
  const token = cluster.credentials.Authorization.slice('Bearer '.length)
  const [a, b, c] = nodes.map(({ origin }) => new Actor(origin, token))
  expect(await found(a, '')).toEqual([])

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
  await nodes[0].kill()
  await expect.poll(() => found(b, 'LastWords'), EVENTUALLY).toEqual(['com.acme:last:1'])
  expect(await hostedWith(c, 'com.acme:first')).toEqual(['first 1: itself', 'last 1: dependency'])
})

test('a restored server builds its index, which no backup has', async () => {
  const [source, target] = await Promise.all([startCompany(), startCompany()])
  await publish(source.admin, 'com.acme:kept:1', { classes: ['com.acme.Survivor'] })
  expect(await found(source.admin, 'Survivor')).toHaveLength(1)
  expect(await found(target.admin, 'Survivor')).toEqual([])
  const directory = join(temporaryDirectory(), 'backup')
  await source.admin.ok(`backup create ${directory}`)
  await new Actor(target.server.url, target.admin.token, source.admin.home).ok(
    `backup restore ${directory}`,
  )
  const restored = source.admin.at(target.server.url)
  await expect.poll(() => found(restored, 'Survivor'), EVENTUALLY).toEqual(['com.acme:kept:1'])
  expect(await hostedWith(restored, 'com.acme:kept')).toEqual(['kept 1: itself'])
  await Promise.all([source.server.stop(), target.server.stop()])
})
