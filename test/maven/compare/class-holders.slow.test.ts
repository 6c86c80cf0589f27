import { afterAll, beforeAll, expect, test } from 'vitest'
import { jarOf } from '../../support/fixture/jar.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { indexed, openTestNode } from '../advisories/osv/fixture.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import { deployReleases } from './money.ts'

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream

const MAPPER = 'org.distant.json.Mapper'

const archiveOf = (extension, classNames) =>
  jarOf(
    [],
    classNames.map((name) => [name.replaceAll('.', '/') + extension, name]),
  )

async function call(method, input, token = node.token) {
  const response = await fetch(`${node.urlOf()}/api/v1/services/artifact-repo/${method}`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify(input),
  })
  return response.json()
}

async function holdersOf(jar?: string) {
  const { libraries } = await call('find-class', { className: MAPPER, jar })
  return libraries.map(({ artifactId, version, source }) => `${artifactId} ${version} ${source}`)
}

async function cache(name, ending, body) {
  upstream.answer(stemOf(name) + ending, { body })
  await node.send('GET', `/repository/public/${stemOf(name)}${ending}`)
}

beforeAll(async () => {
  node = await openTestNode()
  upstream = await Upstream.start()
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  const shaded = 'com.acme.jobs:batch:1'
  await deployReleases(node.urlOf(), node.token, {
    [shaded]: {
      '.jar': await archiveOf('.class', [MAPPER, 'app.Mapper', 'com.acme.Generated']),
      '-sources.jar': await archiveOf('.java', ['app.Mapper']),
      '.pom': pomOf(shaded),
    },
  })
  for (const name of ['json:1', 'json-core:1', 'json-core:2']) {
    await cache(`org.distant:${name}`, '.jar', await archiveOf('.class', [MAPPER]))
  }
  await cache('org.distant:json-core:2', '-sources.jar', await archiveOf('.java', [MAPPER]))
  await cache('org.distant:json-extras:1', '.jar', await archiveOf('.class', ['org.distant.Other']))
  await cache('org.distant:json:2', '.jar', await archiveOf('.class', [`${MAPPER}Successor`]))
  await indexed(node)
}, 120_000)

afterAll(() => Promise.all([node.close(), upstream.close()]))

test('all libraries with a class are offered, those with its source first', async () => {
  const requests = upstream.requests.length
  const all = ['json-core 2 stored', 'json 1 not-fetched', 'batch 1 none']
  await expect.poll(() => holdersOf()).toEqual(all)
  expect(await holdersOf('batch-1.jar')).toEqual(all)
  expect(await holdersOf('json-1.jar')).toEqual([all[1], all[0], all[2]])
  expect(upstream.requests.length).toBe(requests)
})

test("the company's classes exclude shaded libraries, and what the user may not read", async () => {
  const own = ['app.Mapper$1', 'com.acme.Generated', 'com.acme.jobs.NotYetDeployed']
  const classNames = [...own, MAPPER, 'app.Unknown', 'com.acme.jobsite.Page']
  await expect.poll(() => call('own-classes', { classNames })).toEqual({ classNames: own })
  const { token } = await node.json('token', 'create', 'a', '--role', 'read', '--group', 'org')
  expect(await call('own-classes', { classNames }, token)).toEqual({ classNames: [] })
})

test("a shaded library is not the company's for sharing a root such as io.github", async () => {
  const shaded = 'io.github.acme:tool:1'
  const classNames = ['io.github.acme.Tool', 'io.github.resilience4j.Retry']
  await deployReleases(node.urlOf(), node.token, {
    [shaded]: { '.jar': await archiveOf('.class', classNames), '.pom': pomOf(shaded) },
  })
  await expect
    .poll(async () => (await call('find-class', { className: classNames[1] })).libraries)
    .toHaveLength(1)
  expect(await call('own-classes', { classNames })).toEqual({ classNames: [classNames[0]] })
})
