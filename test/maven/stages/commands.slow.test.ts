/** The commands and requests as the manual shows them, against one real node. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Publisher, Side } from '../../cli/commands/mirror/sides.ts'
import { aether } from '../../cli/fixture.ts'
import { startReceiver } from '../../node/audit/receiver.ts'
import { Wire } from '../protocol/client.ts'
import { chainOf, filesOf, pathOf, uploadsOf } from './release.ts'

let node: Side
let central: Publisher
const tokens = {}

beforeAll(async () => {
  ;[node, central] = await Promise.all([Side.start(), Publisher.start()])
  await node.json('repo', 'add', 'central', '--url', central.upstream.url)
  const roles = {
    ci: { role: 'deploy', groupIds: ['com.acme'], repositories: ['releases'] },
    mac: { role: 'deploy' },
    stranger: { role: 'deploy' },
    tester: { role: 'read', groupIds: ['com.acme.rights.open'] },
  }
  tokens.admin = node.server.token
  for (const [name, role] of Object.entries(roles)) {
    const created = await send('admin', 'POST', '/api/v1/tokens', JSON.stringify({ name, ...role }))
    tokens[name] = (await created.json()).token
  }
})

afterAll(() => Promise.all([node.stop(), central.upstream.close()]))

function send(by, method, path, body?) {
  // The header of a proxy takes the rights of loopback away.
  const headers = by
    ? { Authorization: `Bearer ${tokens[by]}` }
    : { 'X-Forwarded-For': '127.0.0.1' }
  return fetch(new URL(path, node.server.url), { method, headers, body })
}

const statusOf = async (...request) => (await send(...request)).status

const stage = (by, ...args) =>
  aether(['stage', ...args], { env: { AETHER_SERVER: node.server.url, AETHER_TOKEN: tokens[by] } })

async function staged(projects, { by = 'ci', flags = [], jarOf = undefined } = {}) {
  const opened = JSON.parse((await stage(by, 'open', '--json', ...flags)).stdout)
  await deploy(by, opened.url, projects, jarOf)
  return opened
}

async function deploy(by, url, projects, jarOf?) {
  for (const [path, body] of uploadsOf(projects, jarOf)) {
    const answer = await send(by, 'PUT', `${url}/${path}`, body)
    expect(answer.ok, await answer.text()).toBe(true)
  }
}

test('nothing shows until the stage is published, and then all does', async () => {
  const receiver = await startReceiver()
  await node.json('webhook', 'add', 'builds', receiver.url)
  const projects = chainOf('com.acme.shop', '1.0', 2)
  const upstream = central.artifact('com.acme.shop:old:0.9')
  const { id, url } = await staged(projects)
  const jar = pathOf('com.acme.shop:m1:1.0', 'jar')
  const found = async () => JSON.stringify(await node.json('search', 'com.acme.shop:m1'))
  expect(await (await send('mac', 'GET', `${url}/${jar}`)).text()).toBe(
    'jar of com.acme.shop:m1:1.0',
  )
  expect(await node.get(jar)).toBe(404)
  expect(await node.get('com/acme/shop/', 'releases')).toBe(404)
  expect(await node.versions('com/acme/shop/m1')).toEqual([])
  expect(await found()).not.toContain('1.0')
  expect(JSON.stringify(await node.json('claim', 'list'))).not.toContain('com.acme.shop')
  expect(await node.get(upstream.jar)).toBe('com.acme.shop:old:0.9')
  expect((await stage('ci', 'list')).stdout).toMatch(`${id}  open   releases    com.acme.shop:`)
  expect((await stage('ci', 'show', url)).stdout).toContain('No problems found.')
  expect(receiver.requests).toEqual([])

  const { stdout } = await stage('ci', 'publish', id)
  expect(stdout).toMatch(`Stage ${id} is published in releases (5 files, `)
  expect(stdout.match(/com.acme.shop:\w+/g).map((it) => it.split(':')[1])).toEqual([
    'parent',
    'm0',
    'm1',
  ])
  for (const [path, body] of filesOf(projects)) expect(await node.get(path)).toBe(body)
  expect(await node.versions('com/acme/shop/m1')).toEqual(['1.0'])
  expect(await found()).toContain('1.0')
  await expect.poll(() => receiver.requests.length).toBe(3)
  expect(await statusOf('ci', 'PUT', `/repository/releases/${jar}`, 'other')).toBe(409)
  expect(await statusOf('ci', 'POST', `/api/v1/stages/${id}/publish`)).toBe(200)
  expect((await stage('ci', 'drop', id)).stderr).toContain('aether delete com.acme.shop:parent:1.0')
  const late = await send('ci', 'PUT', `${url}/${jar}`, 'late')
  expect(late.statusText).toBe(`Read only: stage ${id} has ended: ci has published it`)
  await node.json('webhook', 'remove', 'builds')
})

test('only the opener, those whom it names and administrators fill, publish and drop', async () => {
  const { id, url } = await staged(
    { 'com.acme.rights:a:1': {} },
    { flags: ['--with', 'token:mac'] },
  )
  await deploy('mac', url, { 'com.acme.rights.open:b:1': {}, 'org.other:c:1': {} })
  const put = (by, name) => statusOf(by, 'PUT', `${url}/${pathOf(name, 'zip')}`, 'zip')
  const get = (by, name) => statusOf(by, 'GET', `${url}/${pathOf(name, 'jar')}`)
  expect(await put('stranger', 'com.acme.rights:a:1')).toBe(403)
  expect(await put(undefined, 'com.acme.rights:a:1')).toBe(401)
  expect(await put('ci', 'org.other:c:1')).toBe(403)
  expect(await put('ci', 'com.acme.rights:a:2-SNAPSHOT')).toBe(400)
  expect(await put('admin', 'com.acme.rights:a:1')).toBe(201)
  expect(await get('tester', 'com.acme.rights.open:b:1')).toBe(200)
  expect(await get('tester', 'com.acme.rights:a:1')).toBe(403)
  expect(await get(undefined, 'com.acme.rights.open:b:1')).toBe(401)
  for (const command of ['show', 'publish', 'drop'])
    expect((await stage('stranger', command, id)).stderr).toContain(
      `Stage ${id} is restricted to its creator 'ci'`,
    )
  expect((await stage('stranger', 'list')).stdout).not.toContain(id)
  expect((await stage('ci', 'publish', id)).stderr).toContain(
    'permission to deploy org.other in releases',
  )
  expect((await stage('ci', 'open', '--repository', 'infra')).exitCode).toBe(1)
  expect((await stage('mac', 'publish', id)).exitCode).toBe(0)
})

test('publishing names all faults at once, and the stage can be mended', async () => {
  await deploy('ci', '/repository/releases', { 'com.acme.f:taken:1': {} })
  const { id, url } = await staged({
    'com.acme.f:taken:1': {},
    'com.acme.f:blocked:1': {},
    'com.acme.f:child:1': { parent: 'com.acme.f:parent:1' },
    'com.acme.f:web:1': {
      parent: 'org.boot:starter:3',
      dependencies: ['com.acme.f:core:1', 'com.acme.f:tests:1 scope=test', 'org.x:y:2-SNAPSHOT'],
    },
  })
  await send('ci', 'PUT', `${url}/${pathOf('com.acme.f:cut:1', 'pom')}`, '<project/>')
  await node.json('block', 'com.acme.f:blocked', '--reason', 'CVE-1')
  const { exitCode, stderr } = await stage('ci', 'publish', id)
  expect(exitCode).toBe(1)
  for (const fault of [
    `Nothing was published, since stage ${id} has 7 errors`,
    'CVE-1',
    `com.acme.f:cut:1 is not complete in 'stage ${id}'`,
    "'releases' already has com.acme.f:taken:1",
    `com.acme.f:parent:1, parent of com.acme.f:child:1, is neither in 'stage ${id}' nor in 'releases'`,
    'com.acme.f:core:1, dependency of com.acme.f:web:1, is neither',
    'org.x:y:2-SNAPSHOT, dependency of com.acme.f:web:1, is a SNAPSHOT',
  ])
    expect(stderr).toContain(fault)
  expect(await node.get(pathOf('com.acme.f:web:1', 'jar'))).toBe(404)
  expect((await stage('ci', 'show', id)).exitCode).toBe(1)

  await node.json('unblock', 'com.acme.f:blocked')
  await node.json('delete', 'com.acme.f:taken:1')
  const rest = { 'com.acme.f:parent:1': { packaging: 'pom' }, 'com.acme.f:core:1': {} }
  await deploy(
    'ci',
    url,
    { ...rest, 'com.acme.f:cut:1': {}, 'com.acme.f:taken:1': {} },
    () => 'new',
  )
  expect((await stage('ci', 'publish', id)).stderr).toContain('--allow-snapshots')
  expect(await stage('ci', 'publish', id, '--allow-snapshots')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('is a SNAPSHOT'),
  })
  expect(await node.get(pathOf('com.acme.f:taken:1', 'jar'))).toBe('new')
})

test('an empty stage is not published, and a dropped one is gone', async () => {
  const { id, url } = await staged({})
  expect((await stage('ci', 'publish', id)).stderr).toContain('Nothing was deployed to the stage.')
  await deploy('ci', url, { 'com.acme.gone:a:1': {} })
  for (const _ of [1, 2])
    expect((await stage('ci', 'drop', id)).stdout).toBe(`Dropped stage ${id}.\n`)
  expect(await statusOf('ci', 'GET', `${url}/${pathOf('com.acme.gone:a:1', 'jar')}`)).toBe(404)
  expect((await stage('ci', 'publish', id)).stderr).toContain('ci has dropped it')
  expect((await stage('ci', 'list')).stdout).not.toContain(id)
  expect((await stage('ci', 'list', '--all')).stdout).toContain(id)
  expect((await stage('ci', 'show', id)).stdout).toContain('com.acme.gone:a:1 (2 files')
  const { entries } = await node.json('audit', '--action', 'drop-stage', '--subject', id)
  expect(entries).toMatchObject([{ detail: '1 module: com.acme.gone:a:1' }])
  expect((await stage('ci', 'show', 'nonsense')).stderr).toContain('There is no stage nonsense')
})

test('why names the open stage of a version to those who may read it', async () => {
  const { id } = await staged({ 'com.acme.early:a:1': {} })
  const why = (by) =>
    aether(['why', 'com.acme.early:a:1'], {
      env: { AETHER_SERVER: node.server.url, AETHER_TOKEN: tokens[by] },
    })
  const { stdout } = await why('stranger')
  expect(stdout).toMatch(new RegExp(`^It is in stage ${id}`))
  expect(JSON.stringify(await why('tester'))).not.toContain(id)
})

test('a stage names the blocked libraries that its modules need', async () => {
  const library = { 'com.acme.held:lib:1': { dependencies: ['org.held:deep:1'] } }
  await deploy('admin', `${node.server.url}/repository/releases`, library)
  const dependencies = ['com.acme.held:lib:1', 'org.held:direct:2']
  const { id } = await staged({ 'com.acme.held:app:3': { dependencies } }, { by: 'mac' })
  await node.json('block', 'org.held:deep:[1,2)', '--reason', 'leaks')
  await node.json('block', 'org.held:direct:2', '--reason', 'loses data')
  const { faults, warnings } = JSON.parse((await stage('mac', 'show', id, '--json')).stdout)
  expect([faults, warnings.sort()]).toEqual([
    [],
    [
      'com.acme.held:app:3 depends on org.held:deep:1, which is blocked: leaks.',
      'com.acme.held:app:3 depends on org.held:direct:2, which is blocked: loses data.',
    ],
  ])
})

test('an upload that ends after the stage was published is refused', async () => {
  const { id, path } = await staged({ 'com.acme.late:a:1': {} })
  const sources = pathOf('com.acme.late:a:1', 'zip')
  const wire = await Wire.connect(node.server.port)
  const headers = `Authorization: Bearer ${tokens.ci}\r\nContent-Length: 3\r\nExpect: 100-continue`
  await wire.write(`PUT ${path}/${sources} HTTP/1.1\r\nHost: 127.0.0.1\r\n${headers}\r\n\r\n`)
  expect((await wire.answer()).status).toBe(100)
  expect((await stage('ci', 'publish', id)).exitCode).toBe(0)
  await wire.write('zip')
  expect((await wire.answer()).status).toBe(405)
  wire.destroy()
  expect(await node.get(sources, 'releases')).toBe(404)
})

test("a stage uses its repository's quota, and brings a plugin's prefix", async () => {
  await node.json('repo', 'add', 'small', '--type', 'hosted', '--quota', '2KB')
  const flags = ['--repository', 'small']
  const { id, url } = await staged({ 'org.q:x-maven-plugin:1': {} }, { by: 'mac', flags })
  const plugin = '<plugin><prefix>x</prefix><artifactId>x-maven-plugin</artifactId></plugin>'
  await send(
    'mac',
    'PUT',
    `${url}/org/q/maven-metadata.xml`,
    `<metadata><plugins>${plugin}</plugins></metadata>`,
  )
  for (const target of [url, '/repository/small'])
    expect(await statusOf('mac', 'PUT', `${target}/org/q/b/1/b-1.jar`, 'x'.repeat(1_900))).toBe(507)
  expect(await node.get('org/q/maven-metadata.xml', 'small')).toBe(404)
  expect((await stage('mac', 'publish', id)).exitCode).toBe(0)
  expect(await node.get('org/q/maven-metadata.xml', 'small')).toContain('<prefix>x</prefix>')
})

test('promote refuses what a stage is refused for, unless its options allow it', async () => {
  await node.json('repo', 'add', 'candidates', '--type', 'hosted', '--no-public')
  await deploy('mac', '/repository/candidates', {
    'org.p:parent:1': { packaging: 'pom', managed: ['org.p:c:1'] },
    'org.p:a:1': { parent: 'org.p:parent:1', dependencies: ['org.p:b:1', 'org.x:y:2-SNAPSHOT'] },
  })
  const faults = [
    "org.p:b:1, dependency of org.p:a:1, is neither in 'candidates' nor in 'releases'.",
    'org.x:y:2-SNAPSHOT, dependency of org.p:a:1, is a SNAPSHOT.',
    "org.p:c:1, managed dependency of org.p:parent:1, would be missing from 'releases'.",
  ]
  const promote = [
    'promote',
    'org.p:parent:1',
    '--modules',
    '--from',
    'candidates',
    '--to',
    'releases',
  ]
  const { exitCode, stderr } = await node.run(promote)
  expect(exitCode).toBe(1)
  for (const fault of faults) expect(stderr).toContain(fault)
  const advised = stderr.match(/--allow-[a-z-]+/g)
  expect((await node.json(...promote, ...advised)).warnings).toEqual(faults)
  expect(await node.versions('org/p/a')).toEqual(['1'])
})

test('only a cached library is announced, with the command that keeps its upstream versions', async () => {
  for (const name of ['org.used:lib:1', 'org.known:sibling:1'])
    await node.get(central.artifact(name).jar)
  const libraries = ['org.known:lib', 'org.unused:lib', 'org.used:lib']
  const publish = async (version) => {
    const projects = Object.fromEntries(libraries.map((name) => [`${name}:${version}`, {}]))
    const { id } = await staged(projects, { by: 'mac' })
    return JSON.parse((await stage('mac', 'publish', id, '--json')).stdout).warnings
  }
  const warnings = await publish('1-patched')
  expect(warnings).toEqual([expect.stringContaining("org.used:lib through the proxy 'central'")])
  await node.json(...warnings[0].split(': aether ')[1].split(' '))
  expect(await node.get(central.artifact('org.used:lib:2').jar)).toBe('org.used:lib:2')
  expect(await publish('2-patched')).toEqual([])
})
