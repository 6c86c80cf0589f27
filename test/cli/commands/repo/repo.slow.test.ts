import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { Client, detailOf } from '../../../maven/protocol/client.ts'
import { file, metadataOf } from '../../../maven/proxy/proxy-fixture.ts'
import { type Server, startServer } from '../../../support/fixture/server.ts'
import { Upstream } from '../../../support/fixture/upstream.ts'
import { aether, temporaryDirectory, writeJar } from '../../fixture.ts'

const POM = 'org/lib/lib/1.0/lib-1.0.pom'

let upstream: Upstream
let server: Server
let client: Client

beforeAll(async () => {
  upstream = await Upstream.start()
  upstream.answer(POM, file('<project/>'))
  server = await startServer()
  client = new Client(server)
})

afterAll(async () => {
  client.close()
  await server.stop()
  await upstream.close()
})

let home: string
beforeEach(() => {
  home = temporaryDirectory()
})

afterEach(async () => {
  const headers = { Authorization: `Bearer ${server.token}` }
  await client.send('DELETE', '/repository/libs/com', { headers })
  for (const name of ['central', 'libs']) {
    await client.send('DELETE', `/api/v1/repositories/${name}`, { headers })
  }
  // Copies and the trash outlive their repository, and would keep its name from being reused.
  await repo('evict', 'central')
  await run('trash', 'purge', '--all', '--repository', 'libs')
})

/** With a home of its own, where there is no Maven unless a test puts one there. */
function repo(...args: readonly string[]) {
  return repoWith('', ...args)
}

function repoWith(stdin: string, ...args: readonly string[]) {
  return aether(['repo', ...args, '--server', server.url], { env: environment(), stdin })
}

function run(...args: readonly string[]) {
  return aether([...args, '--server', server.url], { env: environment() })
}

function environment() {
  return { HOME: home, PATH: join(home, 'bin'), AETHER_TOKEN: `${server.token}` }
}

function writeSettings(...mirrors: readonly (readonly [of: string, url: string])[]): void {
  const list = mirrors.map(
    ([of, url], at) =>
      `<mirror><id>m${at}</id><mirrorOf>${of}</mirrorOf><url>${url}</url></mirror>`,
  )
  const servers = '<servers><server><id>m9</id><username>ci</username></server></servers>'
  mkdirSync(join(home, '.m2'), { recursive: true })
  const settings = `<settings>${servers}<mirrors>${list.join('')}</mirrors></settings>`
  writeFileSync(join(home, '.m2', 'settings.xml'), settings)
}

test('builds have what another server has, from the command that adds it to the one that removes it', async () => {
  expect((await client.get(`public/${POM}`)).status).toBe(404)
  const added = await repo('add', 'central', '--url', `${upstream.url}/`)
  expect(added).toMatchObject({ exitCode: 0, stderr: '' })
  expect(added.stdout).toContain(upstream.url)
  expect((await client.get(`public/${POM}`)).body.toString()).toBe('<project/>')
  expect((await repo('list')).stdout).toMatch(
    new RegExp(`^central +proxy +${upstream.url}\n.*^public +group +.*central$`, 'ms'),
  )
  const again = await repo('add', 'central', '--url', upstream.url)
  expect(again).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('already') })
  expect((await repo('remove', 'central')).exitCode).toBe(0)
  expect((await client.get(`public/${POM}`)).status).toBe(404)
  expect((await client.get(`central/${POM}`)).status).toBe(404)
})

describe('repositories of this cluster', () => {
  test('take deploys, and builds find them in public', async () => {
    const added = await repo('add', 'libs', '--type', 'hosted')
    expect(added).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('/libs') })
    expect((await client.put('libs/com/acme/lib/1/lib-1.pom', '<project/>')).status).toBe(201)
    expect((await client.get('public/com/acme/lib/1/lib-1.pom')).status).toBe(200)
    const args = ['--versions', 'snapshot', '--admin-only', '--json']
    const changed = await repo('set', 'libs', ...args)
    expect(JSON.parse(changed.stdout)).toMatchObject({ versions: 'snapshot', adminOnly: true })
    expect((await client.put('libs/com/acme/lib/2/lib-2.pom', '<project/>')).status).toBe(401)
  })

  test('can be members of groups, and of groups in groups', async () => {
    await repo('add', 'libs', '--type', 'hosted')
    await client.put('libs/com/acme/lib/1/lib-1.pom', '<project/>')
    await repo('add', 'inner', '--members', 'libs,snapshots')
    await repo('add', 'outer', '--members', 'releases, inner')
    expect((await client.get('outer/com/acme/lib/1/lib-1.pom')).status).toBe(200)
    const round = await repo('set', 'inner', '--members', 'outer')
    expect(round).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('cycle back') })
    const used = await repo('remove', 'inner')
    expect(used).toMatchObject({ exitCode: 1, stderr: expect.stringContaining("group 'outer'") })
    for (const name of ['outer', 'inner']) expect((await repo('remove', name)).exitCode).toBe(0)
    const full = await repo('remove', 'libs')
    expect(full).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('com/acme/lib') })
    const headers = { Authorization: `Bearer ${server.token}` }
    expect((await client.send('DELETE', '/repository/libs/com', { headers })).status).toBe(204)
    expect((await repo('remove', 'libs')).exitCode).toBe(0)
  })

  test('are listed in public until they are removed', async () => {
    await repo('add', 'gone', '--type', 'hosted')
    const named = await repo('set', 'public', '--members', 'gone,releases,snapshots')
    expect(named.stdout).toMatch(/ gone, releases, snapshots$/m)
    await repo('remove', 'gone')
    expect((await repo('list')).stdout).toMatch(/^public +group +releases, snapshots$/m)
    await repo('set', 'public', '--members', '')
  })

  test('have URLs of Nexus through groups of one', async () => {
    await repo('add', 'maven-releases', '--members', 'releases')
    const path = 'com/acme/nexus/1/nexus-1.pom'
    expect((await client.put(`maven-releases/${path}`, '<project/>')).status).toBe(201)
    expect((await client.get(`releases/${path}`)).status).toBe(200)
    await repo('remove', 'maven-releases')
  })
})

describe('a remote repository', () => {
  test('is asked with a password that nobody sees again', async () => {
    const args = ['--url', upstream.url, '--username', 'ci', '--password', '--exclusive', '']
    const added = await repoWith('s3cret\n', 'add', 'private', ...args)
    expect(added).toMatchObject({ exitCode: 0, stderr: '' })
    await client.get('private/org/lib/lib/2.0/lib-2.0.pom')
    const authorization = `Basic ${Buffer.from('ci:s3cret').toString('base64')}`
    expect(upstream.requests.at(-1)).toMatchObject({ headers: { authorization } })
    const listed = await repo('list', '--json')
    expect(listed.stdout).toContain('"username": "ci"')
    expect(added.stdout + listed.stdout).not.toContain('s3cret')
    const moved = await repo('set', 'private', '--url', 'http://127.0.0.1:1/')
    expect(moved).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('a different server'),
    })
    expect((await repo('list')).stdout).toContain('username ci')
    expect((await repo('set', 'private', '--username', '')).stdout).not.toContain('username')
    await repo('remove', 'private')
  })

  test('is asked with a token in the way that was named last', async () => {
    // What was missing for one login is requested again for the next.
    const sent = async () => {
      await client.get('gitlab/org/token/lib/1/lib-1.pom')
      const { authorization, 'private-token': token } = upstream.requests.at(-1)?.headers ?? {}
      return [authorization, token]
    }
    await repoWith('one\n', 'add', 'gitlab', '--url', upstream.url, '--header', 'Private-Token')
    expect(await sent()).toEqual([undefined, 'one'])
    const changed = await repoWith('s3cret\r\n', 'set', 'gitlab', '--bearer', '--json')
    expect(JSON.parse(changed.stdout)).toMatchObject({ bearer: true, password: 'stored' })
    expect(await sent()).toEqual(['Bearer s3cret', undefined])
    await repo('set', 'gitlab', '--no-bearer')
    expect(await sent()).toEqual([undefined, undefined])
    await repo('remove', 'gitlab')
  })

  test('is mended by the commands that its errors name', async () => {
    await repo('add', 'odd', '--url', upstream.url)
    const mend = async (path: string) => {
      const detail = detailOf(await client.get(`odd/${path}`))
      const command = detail.slice(detail.lastIndexOf('aether repo ')).split(' ').slice(2)
      expect(await repo(...command)).toMatchObject({ exitCode: 0, stderr: '' })
    }
    const [missing = '', ...wrong] = [1, 2, 3].map((at) => `org/odd/lib/${at}/lib-${at}.pom`)
    upstream.answer(missing, { status: 403 })
    await mend(missing)
    expect((await client.get(`odd/${missing}`)).status).toBe(404)
    for (const path of wrong) {
      upstream.answer(path, { ...file('other'), body: '<project/>' })
      await mend(path)
    }
    for (const path of wrong) expect((await client.get(`odd/${path}`)).status).toBe(200)
    expect((await repo('list')).stdout).toContain('not-found-statuses 403; checksum-overrides (2)')
    await repo('remove', 'odd')
  })

  test('is listed with what differs from the usual', async () => {
    await repo('add', 'big', '--url', upstream.url, '--storage-bytes-max', '50GB')
    const changed = await repo('set', 'big', '--metadata-max-age-minutes', '10')
    expect(changed.stdout).toContain('storage-bytes-max 50 GB; metadata-max-age-minutes 10')
    const usual = await repo('set', 'big', '--metadata-max-age-minutes', '')
    expect(usual.stdout).not.toContain('metadata')
    await repo('remove', 'big')
  })

  test('is left alone while it is offline, or all are', async () => {
    await repo('add', 'central', '--url', upstream.url)
    const ask = async (name: string) => {
      const before = upstream.requests.length
      await client.get(`central/org/lib/${name}/1.0/${name}-1.0.pom`)
      return upstream.requests.length > before
    }
    expect((await repo('set', 'central', '--offline')).stdout).toContain('offline')
    expect(await ask('a')).toBe(false)
    await repo('set', 'central', '--no-offline')
    expect(await ask('b')).toBe(true)
    expect((await repo('set', '--all', '--offline')).exitCode).toBe(0)
    expect(await ask('c')).toBe(false)
    await repo('set', '--all', '--no-offline')
    expect(await ask('d')).toBe(true)
    await repo('remove', 'central')
  })
})

describe('where an artifact comes from', () => {
  const LIB = 'org/why/lib'
  const POM = `${LIB}/1.0/lib-1.0.pom`
  const why = (artifact: string) => run('why', artifact)

  test('is told, with those who are not asked and the reason', async () => {
    await client.put('releases/com/acme/own/1.0/own-1.0.pom', '<project/>')
    const added = await repo('add', 'central', '--url', upstream.url, '--deny', 'org.denied')
    expect(added.stdout).toMatch(
      /^central will not be queried for .* deployed to this.*com\.acme/ms,
    )
    upstream.answer(POM, file('<project/>'))
    expect((await why('org.why:lib:1.0')).stdout).toMatch(/is not in public; .*central/)
    await client.get(`public/${POM}`)
    // The client has the file a moment before it is on the disk.
    await expect
      .poll(async () => (await why('org.why:lib:1.0')).stdout)
      .toMatch(/comes from central: .*maven2/)
    const own = await why('com.acme:own:1.0')
    expect(own.stdout).toMatch(
      /comes from releases: deployed by.*central is not queried.*deployed/s,
    )
    expect((await why('org.denied:lib:1.0')).stdout).toContain(
      "the groupId is on the proxy's deny list",
    )
    expect((await why('org.why:lib')).stdout).toContain('org.why:lib 1.0')
    expect((await why('org.why')).exitCode).toBe(2)
    await repo('set', 'central', '--offline')
    expect((await why('org.why:lib:3.0')).stdout).toMatch(/no upstream is queried.*it is offline/s)
    await repo('set', 'central', '--no-offline')
  })

  test('is asked again at once when somebody says so', async () => {
    await repo('add', 'central', '--url', upstream.url)
    const later = POM.replaceAll('1.0', '2.0')
    const versions = async () => (await client.get(`public/${LIB}/maven-metadata.xml`)).body
    upstream.answer(`${LIB}/maven-metadata.xml`, metadataOf('1.0'))
    expect((await versions()).toString()).toContain('1.0')
    expect((await client.get(`public/${later}`)).status).toBe(404)
    upstream.answer(later, file('<project/>'))
    upstream.answer(`${LIB}/maven-metadata.xml`, metadataOf('1.0', '2.0'))
    expect((await client.get(`public/${later}`)).status).toBe(404)
    expect((await versions()).toString()).not.toContain('2.0')
    expect((await run('refresh', 'org.why:lib')).exitCode).toBe(0)
    expect((await client.get(`public/${later}`)).status).toBe(200)
    expect((await versions()).toString()).toContain('2.0')
    await repo('remove', 'central')
  })
})

test.each([
  [['remove', 'central'], "no repository 'central'"],
  [['remove', 'releases'], 'is built in'],
  [['add', 'releases', '--url', 'http://127.0.0.1/'], 'already'],
  [['add', 'other', '--url', 'ftp://127.0.0.1/'], 'URL of a Maven repository'],
  [['add', 'other', '--url', 'http://me:secret@127.0.0.1/'], 'without a username'],
  [
    ['add', 'other', '--url', 'http://127.0.0.1/', '--header', 'Job-Token: x'],
    'only the header name',
  ],
  [['add', 'other', '--url', 'http://127.0.0.1/', '--bearer'], 'no token was entered'],
  [
    ['add', 'other', '--url', 'http://127.0.0.1/', '--not-found-statuses', '500'],
    'only 401 and 403',
  ],
  [['add', 'other', '--url', 'http://127.0.0.1/', '--checksum-overrides', 'a.pom'], 'SHA-256'],
  [
    [
      'add',
      'other',
      '--url',
      'http://127.0.0.1/',
      '--bearer',
      '--username',
      'ci',
      '--password-file',
      'f',
    ],
    'only one of',
  ],
  [['add', 'other'], 'aether repo add other --url'],
  [['add', 'central'], 'aether repo add central --url'],
  [['add', 'other', '--members', 'nowhere'], 'nowhere, which does not exist'],
  [['set', 'releases', '--deny', 'com.acme'], 'deny applies only to proxy repositories'],
  [['set', 'releases'], 'no settings to change'],
  [['set', 'none', '--offline'], "no repository 'none'"],
  [['set', '--all', '--deny', 'com.acme'], '--offline or --no-offline'],
])('%j says what is wrong', async (args, why) => {
  const ran = await repo(...args)
  expect(ran.exitCode).toBeGreaterThan(0)
  expect(ran.stderr).toContain(why)
})

describe('the address of central', () => {
  /** As `repo list` has it after `repo add central`, which is then undone. */
  async function found(): Promise<string> {
    const added = await repo('add', 'central', '--offline', '--json')
    await repo('remove', 'central')
    const { url, error } = JSON.parse(added.stdout) as { url?: string; error?: { message: string } }
    return url ?? error?.message ?? ''
  }

  test('is that of its mirror, of any other only without one, and never this node', async () => {
    writeSettings(
      ['*', `http://localhost:${server.port}/repository/public`],
      ['external:*,!central', 'http://127.0.0.1/not'],
      ['*', 'http://127.0.0.1/any'],
    )
    expect(await found()).toBe('http://127.0.0.1/any')
    writeSettings(['*', 'http://127.0.0.1/any'], ['central', 'http://127.0.0.1/own'])
    expect(await found()).toBe('http://127.0.0.1/own')
  })

  test('is named as a mirror, for which no grant is advised', async () => {
    writeSettings(['*', 'http://127.0.0.1/company'])
    const { stdout, stderr } = await repo('add', 'central', '--offline')
    await repo('remove', 'central')
    expect(stderr).toContain(`a mirror in ${join(home, '.m2', 'settings.xml')}`)
    expect(stdout).toMatch(/^Added central/)
    expect(stdout).not.toContain('aether grant')
  })

  test('is that of the POM from which all inherit, when no settings have another', async () => {
    const maven = join(home, 'maven')
    for (const directory of ['lib', 'bin']) mkdirSync(join(maven, directory), { recursive: true })
    mkdirSync(join(home, 'bin'))
    writeFileSync(join(maven, 'bin', 'mvn'), '')
    symlinkSync(join(maven, 'bin', 'mvn'), join(home, 'bin', 'mvn'))
    const repository = '<repository><id>central</id><url>http://127.0.0.1/super</url></repository>'
    await writeJar(join(maven, 'lib'), 'maven-model-builder-3.9.jar', {
      'org/apache/maven/model/pom-4.0.0.xml': `<project><repositories>${repository}</repositories></project>`,
    })
    expect(await found()).toBe('http://127.0.0.1/super')
  })

  test('is not taken from settings that have a password for it', async () => {
    const nine = Array.from({ length: 9 }, () => ['other', 'http://127.0.0.1/x'] as const)
    writeSettings(...nine, ['central', 'http://127.0.0.1/secret'])
    expect(await found()).toContain('needs a password')
  })
})
