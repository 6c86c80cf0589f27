/** Cases beside those of the model in `model-based/versions`. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { pomOf } from '../../dependencies/poms.ts'
import { file } from '../../proxy/proxy-fixture.ts'
import { libraryOf } from '../contents/fixture.ts'
import { fileOf, indexed, openTestNode } from '../osv/fixture.ts'
import { LOG4J, LOG4SHELL } from '../osv/osv.ts'

const FLAW = `${LOG4J}:2.14.1`

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream
let ci: string

beforeAll(async () => {
  upstream = await Upstream.start()
  node = await openTestNode()
  await node.load(LOG4SHELL)
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  await node.json('repo', 'add', 'vendor', '--url', upstream.url, '--no-public')
  await node.json('repo', 'add', 'staging', '--type', 'hosted', '--no-public')
  ci = (await node.json('token', 'create', 'ci', '--role', 'deploy', '--group', 'com.acme')).token
  await fetchThrough('central', FLAW)
})

afterAll(async () => {
  await node.close()
  await upstream.close()
})

const filesOf = async (name, project) =>
  Object.entries({ '.jar': await libraryOf(name), '.pom': pomOf(name, project) })

async function deploy(name, project = {}, repository = 'releases') {
  for (const [ending, body] of await filesOf(name, project))
    expect((await node.send('PUT', fileOf(repository, name, ending), body)).status).toBe(201)
}

async function fetchThrough(proxy, name, project = {}) {
  for (const [ending, body] of await filesOf(name, project)) {
    const path = fileOf(proxy, name, ending)
    upstream.answer(path.replace(`/repository/${proxy}/`, ''), file(body))
    expect((await node.send('GET', path)).status).toBe(200)
  }
}

const check = (name, ...flags) =>
  node.runAs(ci, 'advisories', 'check', name, '--fail-on', 'high', ...flags)

async function isAffected(artifactId) {
  await indexed(node)
  return (await node.json('affected', FLAW)).hosted.some((it) => it.artifactId === artifactId)
}

test.each([
  ['hosted', deploy],
  ['vendor', (name, project) => fetchThrough('vendor', name, project)],
])(
  'a check says the same of an unreadable %s dependency as of an absent one',
  async (kind, add) => {
    const [user, hidden] = [`com.acme:${kind}:1`, `org.${kind}:hidden:1`]
    await deploy(user, { dependencies: [hidden] })
    const gaps = async () => (await check(user)).stdout.match(/^Not checked.*/gm)
    const ofAbsent = await gaps()
    expect(ofAbsent.join()).toContain(
      `${hidden} is not here, or you do not have permission to read it`,
    )
    await add(hidden, { dependencies: [FLAW] })
    expect(await isAffected(kind)).toBe(true)
    expect(await gaps()).toEqual(ofAbsent)
    expect((await check(user)).exitCode).toBe(0)
    expect((await check(user, '--strict')).exitCode).toBe(1)
  },
)

test("a POM takes the place of an upstream's only from a repository in public", async () => {
  await fetchThrough('central', 'org.web:kit:1', { dependencies: [FLAW] })
  await deploy('org.web:kit:1', {}, 'staging')
  await deploy('com.acme:web:1', { dependencies: ['org.web:kit:1'] })
  expect((await check('com.acme:web:1')).exitCode).toBe(1)
  expect(await isAffected('web')).toBe(true)
  await deploy('org.web:kit:1')
  expect(await isAffected('web')).toBe(false)
})

test('a version is judged again when its parent is replaced', async () => {
  await deploy('com.acme:parent:3', { packaging: 'pom' })
  await deploy('com.acme:child:1', { parent: 'com.acme:parent:3' })
  expect(await isAffected('child')).toBe(false)
  await node.json('delete', 'com.acme:parent:3', '--force')
  await deploy('com.acme:parent:3', { packaging: 'pom', dependencies: [FLAW] })
  expect((await check('com.acme:child:1')).exitCode).toBe(1)
  expect(await isAffected('child')).toBe(true)
})

test('a finding outlasts the copy of the POM that leads to it', async () => {
  await fetchThrough('central', 'org.old:kit:1', { dependencies: [FLAW] })
  await deploy('com.acme:old:1', { dependencies: ['org.old:kit:1'] })
  await indexed(node)
  await node.json('delete', 'org.old:kit:1', '--repository', 'central')
  expect((await check('com.acme:old:1')).exitCode).toBe(1)
})

test('a delete names the open stage that needs the version', async () => {
  await deploy('com.acme:base:2')
  const { id } = await node.json('stage', 'open')
  await deploy('com.acme:held:1', { dependencies: ['com.acme:base:2'] }, `stage-${id}`)
  const { stderr } = await node.run('delete', 'com.acme:base')
  expect(stderr).toContain(`com.acme:base:2: dependency of com.acme:held:1 in stage ${id}`)
})

test('no listing reveals the reason for a block on a hidden artifact', async () => {
  await deploy('org.secret:merger:1.0')
  await deploy('org.secret:merger:2-SNAPSHOT', {}, 'snapshots')
  await node.json('block', 'org.secret:merger', '--reason', 'confidential')
  const { token } = await node.json(
    'token',
    'create',
    'guest',
    '--role',
    'read',
    '--repository',
    'central',
  )
  for (const artifact of ['org/secret/merger', 'org.secret/merger']) {
    for (const rest of ['', '1.0', '1.0/', '1.0/jars/', '1.0/jars/a.jar', '2-SNAPSHOT/']) {
      const response = await node.send(
        'GET',
        `/repository/public/${artifact}/${rest}`,
        undefined,
        token,
      )
      expect(response.status, `${artifact}/${rest}`).toBe(404)
      expect(JSON.stringify(response)).not.toContain('confidential')
    }
  }
  expect((await node.send('GET', '/repository/public/org/secret/merger/1.0/')).status).toBe(403)
})

test('after an unconfirmed export, the next leaves out what builds no longer get', async () => {
  const api = async (method, path, body?) =>
    (await node.send(method, `/api/v1/mirror/${path}`, body)).text
  const { name, token } = JSON.parse(await api('POST', 'recordings', '{"site": "inside"}'))
  for (const ending of ['.jar', '.pom'])
    await node.send('GET', fileOf('public', FLAW, ending), undefined, token)
  await api('DELETE', `recordings/${name}`)
  const isShipped = async () => (await api('GET', 'sites/inside/next')).includes('/pom.properties')
  expect(await isShipped()).toBe(true)
  await node.json('repo', 'set', 'central', '--refuse', 'critical')
  expect(await isShipped()).toBe(false)
  await node.json('repo', 'set', 'central', '--refuse', '')
  expect(await isShipped()).toBe(true)
})
