import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import type { Upstream } from '../../../support/fixture/upstream.ts'
import { openTestNode } from '../osv/fixture.ts'
import { proxyLibraries, TEXT } from './fixture.ts'

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream

beforeAll(async () => {
  node = await openTestNode()
  upstream = await proxyLibraries(node)
})

afterAll(() => Promise.all([node.close(), upstream.close()]))

async function call(method, input, token?) {
  const response = await fetch(`${node.urlOf()}/api/v1/services/artifact-repo/${method}`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${token ?? node.token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify(input),
  })
  return { status: response.status, ...(await response.json()) }
}

test('lists the offered, cached and used versions, with their own advisories', async () => {
  const finding = { count: 1, severity: 'moderate' }
  const library = await call('library', { artifact: TEXT })
  expect(library).toMatchObject({ repository: 'public', newest: '2.1' })
  expect(library.versions).toEqual([
    { version: '3.0-beta1', usedBy: [], totalUsedBy: 0 },
    { version: '2.1', usedBy: [], totalUsedBy: 0 },
    {
      version: '2.0',
      cached: 'files',
      usedBy: ['com.acme:shop'],
      totalUsedBy: 1,
      findings: finding,
    },
    { version: '1.0', cached: 'pom', usedBy: [], totalUsedBy: 0, findings: finding },
  ])
})

test('counts an artifact as a user of its parent', async () => {
  const { versions } = await call('library', { artifact: 'org.lib:lib-bom', offline: true })
  expect(versions).toMatchObject([{ version: '1', usedBy: ['com.acme:shop'] }])
})

test('the newest version is one that builds are offered', async () => {
  await node.json('block', `${TEXT}:2.1`, '--reason', 'broken')
  onTestFinished(() => node.json('unblock', `${TEXT}:2.1`))
  expect(await call('library', { artifact: TEXT })).toMatchObject({ newest: '2.0' })
})

test('queries no upstream when offline, nor for a library that no build has requested', async () => {
  const { versions } = await call('library', { artifact: 'org.lib:lib-bom', offline: true })
  expect(versions).toMatchObject([{ version: '1' }])
  for (const artifact of ['org.secret:plan', 'com.acme:shop'])
    expect(await call('library', { artifact })).toMatchObject({ status: 404 })
  const paths = upstream.requests.map(({ path }) => path)
  expect(paths.filter((path) => /secret|acme|lib-bom\/maven-metadata/.test(path))).toEqual([])
})

test('names no user that the reader may not see', async () => {
  const { token } = await node.json('token', 'create', 'lib', '--role', 'read', '--group', 'org')
  const library = await call('library', { artifact: TEXT }, token)
  expect(library.newest).toBe('2.1')
  expect(JSON.stringify(library)).not.toContain('acme')
})

test('a check of its own files finds what it bundles, and misses no dependency', async () => {
  const check = (ownOnly) => call('check-version', { artifact: TEXT, version: '2.0', ownOnly })
  const idsIn = ({ findings }) => findings.map(({ advisory }) => advisory.id)
  const own = await check(true)
  expect([idsIn(own), own.doubts]).toEqual([['X-own', 'X-shaded'], []])
  expect(idsIn(await check(undefined))).toContain('X-optional')
})
