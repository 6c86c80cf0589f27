/** Both sides of a claim on an organisation: internal names stay in, and public libraries come. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { pomOf, temporaryDirectory } from '../../fixture.ts'
import { Publisher, Side } from '../mirror/sides.ts'

const NEEDS =
  '<dependencies><dependency><groupId>a</groupId><artifactId>b</artifactId><version>1</version></dependency></dependencies>'

let node: Side
let central: Publisher
let count = 0

beforeAll(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', '--url', central.upstream.url)
})

afterAll(() => Promise.all([node.stop(), central.upstream.close()]))

function filesOf(groupId: string, more = NEEDS) {
  const name = `own${++count}`
  const stem = `${groupId.replaceAll('.', '/')}/${name}/1/${name}-1`
  const pom = pomOf(groupId, name, '1').replace('</project>', `${more}$&`)
  return Object.entries({ [`${stem}.jar`]: name, [`${stem}.pom`]: pom })
}

async function deploy(groupId: string, { more = NEEDS, on = node } = {}) {
  for (const [path, body] of filesOf(groupId, more)) await on.client.put(`releases/${path}`, body)
}

/** Reports whether a new artifact of the groupId comes from the upstream. If not, it was not asked. */
async function isFetched(groupId: string, from = central) {
  const name = `${groupId}:lib${++count}:1`
  const { jar } = from.artifact(name)
  const isServed = (await node.get(jar)) === name
  expect(from.upstream.requests.some(({ path }) => path === jar)).toBe(isServed)
  return isServed
}

test.each([
  ['com.tarn.shop', ['com.tarn', 'com.tarn.billing', 'com.tarn.shop.api'], 'com.tarnish'],
  ['uk.co.fell.shop', ['uk.co.fell.billing'], 'uk.co.other'],
  ['io.github.alice.tools', ['io.github.alice.web'], 'io.github.bob'],
])("a build's deploy to %s keeps %j in, and leaves %s", async (groupId, own, other) => {
  await deploy(groupId)
  for (const each of own) expect(await isFetched(each)).toBe(false)
  expect(await isFetched(other)).toBe(true)
})

test.each([
  ['com.ibm', '', 'com.ibm.icu'],
  ['com.vendor', '', 'com.vendor.sdk'],
  ['com.oracle', NEEDS, 'com.oracle.database.jdbc'],
  ['com.google.guava', NEEDS, 'com.google.code.gson'],
  ['org.apache.commons', NEEDS, 'org.apache.commons.io'],
  ['io.github', NEEDS, 'io.github.carol'],
])('an upload to %s with "%s" leaves %s public', async (groupId, more, other) => {
  await deploy(groupId, { more })
  expect(await isFetched(other)).toBe(true)
})

test('an organisation that an upstream has supplied is claimed only by command', async () => {
  await isFetched('org.known.core')
  await expect.poll(() => node.get('org/known/', 'central')).not.toBe(404)
  await deploy('org.known.fork')
  expect(await isFetched('org.known.web')).toBe(true)
  expect(await node.json('claim', 'add', 'org.known')).toMatchObject({ suppliers: ['central'] })
  expect(await isFetched('org.known.web')).toBe(false)
})

test('an import claims no organisation, even by a user who cannot send dates', async () => {
  const root = temporaryDirectory()
  for (const [path, body] of filesOf('net.moved.lib')) {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), body)
  }
  const { token } = await node.json('token', 'create', 'mover', '--role', 'deploy')
  await node.json('import', root, '--token', token)
  expect(await isFetched('net.moved.lib')).toBe(false)
  expect(await isFetched('net.moved.other')).toBe(true)
})

test('a stage claims its organisation when it is published', async () => {
  const { id, url } = await node.json('stage', 'open')
  const headers = { Authorization: `Bearer ${node.server.token}` }
  for (const [path, body] of filesOf(
    'com.staged.shop',
    NEEDS.replace('</version>', '$&<scope>test</scope>'),
  )) {
    await fetch(`${url}/${path}`, { method: 'PUT', headers, body })
  }
  expect((await node.json('claim', 'list', 'com.staged')).claims).toEqual([])
  await node.json('stage', 'publish', id)
  expect(await isFetched('com.staged.billing')).toBe(false)
})

test('shares, removed claims and exclusive win, also after further deploys', async () => {
  await deploy('com.wins.shop')
  expect((await node.json('claim', 'list', 'com.wins.oss')).claims).toMatchObject([
    { target: 'com.wins.*' },
  ])
  await node.json('claim', 'share', 'com.wins.oss', '--with', 'central')
  await node.json('claim', 'remove', 'com.wins.sdk')
  const legacy = await Publisher.start()
  onTestFinished(() => legacy.upstream.close())
  await node.json('repo', 'add', 'old', '--url', legacy.upstream.url, '--exclusive', 'com.wins.old')
  await deploy('com.wins.shop')
  expect(await isFetched('com.wins.oss')).toBe(true)
  expect(await isFetched('com.wins.sdk')).toBe(true)
  expect(await isFetched('com.wins.old', legacy)).toBe(true)
  expect(await isFetched('com.wins.billing')).toBe(false)

  await node.json('claim', 'unshare', 'com.wins.oss', '--with', 'central')
  expect(await isFetched('com.wins.oss')).toBe(false)
})

test('doctor proposes the claim, and only that command brings a removed one back', async () => {
  const on = await Side.start()
  onTestFinished(() => on.stop())
  await on.json('repo', 'add', 'central', '--url', central.upstream.url)
  // Aether's own services are claimed, but are not the user's organisation.
  await deploy('dev.aether.infra', { on, more: '' })
  expect((await on.run(['doctor'])).stdout).not.toContain('aether claim add')
  await deploy('com.older.shop', { on })
  await on.json('claim', 'remove', 'com.older.*')
  await deploy('com.older.shop', { on })
  expect((await on.run(['doctor'])).stdout).toContain('aether claim add com.older')
  await on.json('claim', 'add', 'com.older')
  expect((await on.run(['doctor'])).stdout).not.toContain('aether claim add')
  expect(await on.get(central.artifact('com.older.billing:lib:1').jar)).toBe(404)
})

test.each(['com', 'io.github', 'com.acme.shop', 'com.acme:app'])(
  '%s cannot be claimed as an organisation',
  async (name) => {
    expect((await node.run(['claim', 'add', name])).stderr).toContain('is not an organisation')
  },
)
