import { afterAll, beforeAll, expect, test } from 'vitest'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { fileOf, openTestNode } from '../../advisories/osv/fixture.ts'
import { pomOf, stemOf, zipOf } from './fixture.ts'

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream

async function download(name, ending, times) {
  upstream.answer(stemOf(name) + ending, {
    body: ending === '.pom' ? pomOf(name) : await zipOf({ name }),
  })
  for (let count = 0; count < times; count++) await node.send('GET', fileOf('public', name, ending))
}

beforeAll(async () => {
  ;[node, upstream] = await Promise.all([openTestNode(), Upstream.start()])
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  await download('io.aws:spring-bom:1', '.pom', 5)
  await download('org.rare:spring-extra:1', '.jar', 1)
  await download('org.spring:spring-core:1.0', '.jar', 1)
  await download('org.spring:spring-core:2.0', '.jar', 1)
  await download('org.other:for-spring:1', '.jar', 4)
})

afterAll(() => Promise.all([node.close(), upstream.close()]))

async function hitsFor(q) {
  // This stores the pending download counts.
  await node.json('affected', 'g:a')
  return JSON.parse((await node.send('GET', `/api/v1/search?q=${q}`)).text).hits
}

test('orders equally good matches by use, in which a POM counts little', async () => {
  await expect
    .poll(async () => (await hitsFor('spring')).map(({ artifactId }) => artifactId), {
      timeout: 30_000,
    })
    .toEqual(['spring-core', 'spring-extra', 'spring-bom', 'for-spring'])
})

test('finds name:version, and says when a version is only the highest that is cached', async () => {
  await expect
    .poll(() => hitsFor('spring-core'), { timeout: 30_000 })
    .toMatchObject([{ version: '2.0', isHighestCached: true }])
  const hits = await hitsFor('spring-core:1.0')
  expect(hits).toMatchObject([{ groupId: 'org.spring', version: '1.0' }])
  expect(hits[0].isHighestCached).toBeUndefined()
})
