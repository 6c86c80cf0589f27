/** Cases beside those of the model in `model-based/versions`. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { jarOf } from '../../../support/fixture/jar.ts'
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

async function offer(name, project = {}) {
  for (const [ending, body] of await filesOf(name, project)) {
    upstream.answer(fileOf('any', name, ending).replace('/repository/any/', ''), file(body))
  }
}

async function fetchThrough(proxy, name, project = {}) {
  await offer(name, project)
  for (const ending of ['.jar', '.pom']) {
    expect((await node.send('GET', fileOf(proxy, name, ending))).status).toBe(200)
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
    expect((await check(user)).exitCode).toBe(1)
    expect((await check(user, '--allow-unchecked')).exitCode).toBe(0)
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

test('what Maven 4 has built gets the versions that its libraries manage', async () => {
  await fetchThrough('central', `${LOG4J}:2.17.1`)
  await fetchThrough('central', 'org.four:wire:1', { dependencies: [`${LOG4J}:2.17.1`] })
  const client = { dependencies: ['org.four:wire:1'], managed: [FLAW] }
  await fetchThrough('central', 'org.four:client:1', client)
  const project = { dependencies: ['org.four:client:1'] }
  for (const name of ['com.acme:three:1', 'com.acme:four:1']) await deploy(name, project)
  const buildPom = fileOf('releases', 'com.acme:four:1', '-build.pom')
  await node.send('PUT', buildPom, pomOf('com.acme:four:1', project))

  expect((await check('com.acme:three:1')).exitCode).toBe(0)
  expect((await check('com.acme:four:1')).stdout).toContain('CVE-2021-44228')
  expect([await isAffected('three'), await isAffected('four')]).toEqual([false, true])
  expect((await node.run('sbom', 'com.acme:four:1')).stdout).toContain('log4j-core@2.14.1')
  const method = '/api/v1/services/artifact-repo/dependency-tree'
  const tree = await node.send('GET', `${method}?artifact=com.acme:four&version=1`)
  expect(JSON.parse(tree.text).entries.at(-1)).toMatchObject({
    version: '2.14.1',
    decidedBy: { rule: 'managed', pom: 'org.four:client:1' },
  })

  const classPathAfter = async (build: string, ...endings: string[]) => {
    const directory = '/repository/snapshots/com/acme/thin/1-SNAPSHOT'
    const pom = pomOf('com.acme:thin:1-SNAPSHOT', project)
    const stem = `${directory}/thin-1-20260101.00000${build}-${build}`
    await node.send('PUT', `${stem}.jar`, await jarOf(['Main-Class: App'], []))
    for (const ending of endings) await node.send('PUT', stem + ending, pom)
    await node.send('PUT', `${directory}/maven-metadata.xml`, '<metadata/>')
    const slice = '[slices."com.acme:thin:1-SNAPSHOT"]\nclasspath = "pom"\njava = 17\ninstances = 0'
    const blueprint = node.write('thin.toml', `[blueprint]\nname = "thin"\n${slice}`)
    return (await node.json('blueprint', 'apply', blueprint, '--dry-run')).classPaths.thin
  }
  expect(await classPathAfter('1', '.pom', '-build.pom')).toContain(FLAW)
  expect(await classPathAfter('2', '.pom')).toContain(`${LOG4J}:2.17.1`)
})

test('an SBOM first fetches what is missing from known groupIds', async () => {
  await fetchThrough('central', 'org.listed:known:1')
  await offer('org.listed:deep:1')
  await offer('org.listed:starter:1', { dependencies: ['org.listed:deep:1'] })
  await deploy('com.acme:listed:1', { dependencies: ['org.listed:starter:1'] })
  expect(await node.run('sbom', 'com.acme:listed:1')).toMatchObject({
    exitCode: 0,
    stdout: expect.stringContaining('org.listed/deep@1'),
  })
})

test.each(['stored', 'local', 'staged'])(
  'the gate of a %s version first fetches what is missing from known groupIds',
  async (kind) => {
    const [group, app] = [`org.${kind}`, `com.acme:${kind}-app`]
    await fetchThrough('central', `${group}:known:1`)
    await offer(`${group}:parent:1`, { packaging: 'pom' })
    await offer(`${group}:clean:1`, { parent: `${group}:parent:1` })
    await offer(`${group}:starter:1`, { dependencies: [`${group}:clean:1`] })
    await offer(`${group}:starter:2`, { dependencies: [`${group}:flawed:1`] })
    await offer(`${group}:flawed:1`, { dependencies: [FLAW] })
    const gate = async (version, dependency, ...flags) => {
      const [name, project] = [`${app}:${version}`, { dependencies: [dependency] }]
      if (kind === 'staged') {
        const { id } = await node.json('stage', 'open')
        await deploy(name, project, `stage-${id}`)
        return node.run('stage', 'publish', id, '--fail-on', 'high', ...flags)
      }
      if (kind === 'stored') await deploy(name, project)
      const pom = [`META-INF/maven/${app.replace(':', '/')}/pom.xml`, pomOf(name, project)]
      const properties = `groupId=com.acme\nartifactId=${kind}-app\nversion=${version}`
      const jar = await jarOf([], [pom, [pom[0].replace(/xml$/, 'properties'), properties]])
      return check(kind === 'stored' ? name : node.write('app.jar', jar), ...flags)
    }
    expect(await gate(1, `${group}:starter:1`)).toMatchObject({ exitCode: 0 })
    const flawed = await gate(2, `${group}:starter:2`, '--allow-unchecked')
    expect([flawed.exitCode, flawed.stdout + flawed.stderr]).toEqual([
      1,
      expect.stringContaining('CVE-2021-44228'),
    ])
    if (kind === 'staged') return

    await offer('org.unknown:secret:1')
    const unread = await gate(3, 'org.unknown:secret:1')
    expect([unread.exitCode, unread.stdout]).toEqual([1, expect.stringContaining('--allow-unch')])
    expect((await gate(4, 'com.acme:secret:1')).exitCode).toBe(1)
    expect(JSON.stringify(upstream.requests)).not.toContain('secret')
  },
)
