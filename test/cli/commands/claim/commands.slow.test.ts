/** Claims as users meet them, on real nodes. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { temporaryDirectory } from '../../../support/fixture/server.ts'
import { pomOf } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

let node: Side
let other: Side
let central: Publisher

beforeAll(async () => {
  ;[node, other, central] = await Promise.all([Side.start(), Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([node.stop(), other.stop(), central.upstream.close()]))

async function deploy(name: string) {
  const [group, artifact, version] = name.split(':')
  const stem = `${group.replaceAll('.', '/')}/${artifact}/${version}/${artifact}-${version}`
  await node.client.put(`releases/${stem}.jar`, name)
  await node.client.put(`releases/${stem}.pom`, pomOf(group, artifact, version))
  return [`${stem}.jar`, `${stem}.pom`]
}

async function call(method: string, input: object, token = node.server.token) {
  const { body } = await node.client.send('POST', `/api/v1/services/artifact-repo/${method}`, {
    headers: { Authorization: `Bearer ${token}` },
    body: JSON.stringify(input),
  })
  return JSON.parse(body.toString())
}

/** The different answers to which version of `org.newest:lib` is the newest. */
async function newest() {
  const get = (path: string) => fetch(node.server.url + path)
  const nexus = '/service/rest/v1/search'
  const query = '?group=org.newest&name=lib&maven.extension=jar&sort=version'
  const resolved = await node.run(['resolve', 'org.newest:lib:RELEASE'], {
    cwd: temporaryDirectory(),
  })
  const versionIn = (text: string) => /lib-([\d.]+)\.jar/.exec(text)?.[1]
  const answers = [
    (await node.versions('org/newest/lib')).at(-1),
    versionIn(resolved.stdout),
    versionIn((await get(`${nexus}/assets/download${query}`)).url),
    (await (await get(nexus + query)).json()).items[0].version,
    /maven: ([\d.]+)/.exec(await (await get('/badge/org.newest/lib.svg')).text())?.[1],
    /lib\/([\d.]+)/.exec((await get('/javadoc/org.newest/lib/latest/')).url)?.[1],
    (await call('find', { q: 'org.newest:lib' })).hits[0].version,
    (await call('browse', { path: 'org/newest' })).entries[0].version,
    (await call('artifact', { artifact: 'org.newest:lib' })).latest,
  ]
  return [...new Set(answers)]
}

test('a share opens a patched library, which doctor has named', async () => {
  const [one, two, three] = [1, 2, 3].map((it) => central.artifact(`org.lib:lib:${it}`))
  central.listing('org/lib/lib', '1', '2')
  await node.get(one.jar)
  // A client has a small file before it is stored.
  await expect.poll(() => call('explain', { artifact: 'org.lib:lib:1' })).toHaveProperty('found')
  await deploy('org.lib:lib:1-acme')
  const command = 'claim share org.lib:lib --with central'
  expect(await node.get(two.jar)).toBe(404)
  expect((await node.run(['doctor'])).stdout).toContain("claim share 'org.lib.*' --with central")

  await node.json(...command.split(' '))
  await deploy('org.lib:lib:1-acme2')
  expect(await node.get(two.jar)).toBe('org.lib:lib:2')
  expect(await node.versions('org/lib/lib')).toEqual(['1', '1-acme', '1-acme2', '2'])
  expect(await node.get(central.file('org/lib/lib/1-acme/lib-1-acme.module', '{}'))).toBe(404)
  expect((await node.json('claim', 'list', 'org.lib')).claims).toMatchObject([
    { target: 'org.lib:lib', sharedWith: ['central'], hides: [] },
  ])
  await node.json('claim', 'unshare', 'org.lib:lib', '--with', 'central')
  expect(await node.get(three.jar)).toBe(404)
  await node.json('claim', 'remove', 'org.lib:lib')
  expect(await node.get(three.jar)).toBe('org.lib:lib:3')
  const { stdout } = await node.run(['audit'])
  for (const action of ['share', 'unshare', 'unclaim']) {
    expect(stdout).toMatch(new RegExp(` ${action} .*org.lib:lib`))
  }
})

test('one artifact of a claimed group can be shared, or all', async () => {
  await deploy('org.db:six:1')
  const jars = ['six', 'eight', 'nine'].map((it) => central.artifact(`org.db:${it}:2`).jar)
  const served = () => Promise.all(jars.map(async (jar) => (await node.get(jar)) !== 404))
  await call('share-claim', { target: 'org.db:eight', upstream: 'central' })
  expect(await served()).toEqual([false, true, false])
  await call('share-claim', { target: 'org.db', upstream: 'central' })
  expect(await served()).toEqual([true, true, true])
})

test('a reader sees only the claims on what it may read', async () => {
  await deploy('com.seen:app:1')
  await deploy('com.hidden:app:1')
  const flags = ['--role', 'read', '--group', 'com.seen']
  const { token } = await node.json('token', 'create', 'reader', ...flags)
  const { claims } = await call('claims', {}, token)
  expect(claims.map(({ target }) => target)).toEqual(['com.seen', 'com.seen:app'])
})

test('all APIs agree on the newest version', async () => {
  for (const path of Object.values(central.artifact('org.newest:lib:9'))) await node.get(path)
  central.listing('org/newest/lib', '9')
  for (const version of [1, 2]) await deploy(`org.newest:lib:${version}`)
  await node.client.put('releases/org/newest/lib/3/lib-3.jar', 'without a POM')
  await call('block', { target: 'org.newest:lib:2', reason: 'broken' })
  expect(await newest()).toEqual(['1'])
  await call('share-claim', { target: 'org.newest:lib', upstream: 'central' })
  expect(await newest()).toEqual(['9'])
  await node.json('repo', 'set', 'central', '--min-age', '3d')
  onTestFinished(() => node.json('repo', 'set', 'central', '--min-age', ''))
  expect(await newest()).toEqual(['1'])
})

test('inside a closed network, an own version that may still arrive is no 404', async () => {
  const recorded = 'com/acme/lib/0/lib-0.pom'
  await node.record('site', ...(await deploy('com.acme:lib:1')), recorded)
  await other.import(await node.export('site'))
  expect(await other.get('com/acme/lib/2/lib-2.pom')).toBe(403)
  expect(await other.get('com/acme/next/1/next-1.pom')).toBe(403)
  expect(await other.get('com/acme/lib/2/lib-2.pom', 'releases')).toBe(404)
  for (const path of [recorded, 'com/acme/lib/1/lib-1.module', 'org/else/lib/1/lib-1.pom']) {
    expect(await other.get(path), path).toBe(404)
  }
  expect(await node.get('com/acme/lib/2/lib-2.pom')).toBe(404)

  await other.json('claim', 'add', 'com.awaited')
  expect(await other.get('com/awaited/billing/lib/1/lib-1.pom')).toBe(403)
})
