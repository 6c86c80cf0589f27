/** The settings that people have. No build tool is on the PATH; `clients/homes` runs real ones. */
import { chownSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { checkPomPath } from '../../../../src/base/build-settings/check-file.ts'
import { SettingsFile, textIn } from '../../../../src/cli/commands/setup/settings-file.ts'
import { Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'
import {
  activeProfile,
  deployingTo,
  mirrors,
  projectWith,
  proxies,
  repositories,
  SETTINGS,
  servers,
  settings,
} from '../../../system/clients/homes.ts'
import { aether } from '../../fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let admin: Actor
let token: string

beforeAll(async () => {
  company = await startCompany()
  admin = company.admin
  await admin.ok('repo add central --url http://127.0.0.1:1/maven2 --offline')
  await admin.ok('repo add staging --type hosted --versions any')
  await admin.ok('repo set public --members releases,snapshots,central')
  token = (await admin.createToken('ann --role deploy')).token
})
afterAll(() => company.server.stop())

const WRITE = 'setup maven --write'
const yes = async () => 'y'
const at = (name: string) => `${admin.url}/repository/${name}`

function userWith(files: Record<string, string>) {
  const user = new Actor(admin.url, token)
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(user.home, path)), { recursive: true })
    writeFileSync(join(user.home, path), text)
  }
  const read = (path = SETTINGS) => readFileSync(join(user.home, path), 'utf8')
  /** Returns one field of each entry of a section, by ID. */
  const valuesOf = (section: string, field: string) =>
    Object.fromEntries(
      SettingsFile.parse(read())
        .value.entries(section)
        .map((entry) => [textIn(entry, 'id'), textIn(entry, field)]),
    )
  const expectUndone = async () => {
    await user.ok('setup maven --undo')
    expect(read()).toBe(files[SETTINGS])
  }
  return { user, read, valuesOf, passwords: () => valuesOf('servers', 'password'), expectUndone }
}

test('a tool that is not installed is reported as not checked', async () => {
  const { user } = userWith({})
  expect(await user.ok(WRITE)).toContain('were not checked: mvn is not installed')
  expect(await user.ok('setup gradle --write')).toContain('not checked: gradle is not installed')
})

test.runIf(process.getuid() === 0)("root starts no tool in another user's home", async () => {
  const { user } = userWith({ 'bin/mvn': '' })
  chownSync(user.home, 65_534, -1)
  const env = { ...user.env, PATH: join(user.home, 'bin') }
  const { stdout } = await aether(WRITE.split(' '), { env, cwd: user.home })
  expect(stdout).toContain('not checked: the home directory does not belong to root')
})

test('the check file asks for a token even where anyone may read', async () => {
  await admin.ok('grant anonymous read --repository snapshots')
  const statuses = ['open', 'token'].map((it) =>
    company.anonymous.status(`public/${checkPomPath(it)}`),
  )
  expect(await Promise.all(statuses)).toEqual([200, 401])
  expect((await admin.get(`public/${checkPomPath('token')}`)).text).toContain('<version>token<')
  expect((await admin.send('PUT', `releases/${checkPomPath('open')}`, '')).status).toBe(405)
})

describe('a server with another ID', () => {
  const nexus = () => mirrors(['nexus', '*', at('public')])

  test('gets the token after a yes, and later tokens without one', async () => {
    const { user, passwords, expectUndone } = userWith({
      [SETTINGS]: settings(servers({ nexus: 'old', github: 'other' }), nexus()),
    })
    const stderr = expect.stringMatching(/ID nexus.*--replace-password/s)
    expect(await user.run(WRITE)).toMatchObject({ exitCode: 1, stderr })
    expect(passwords().nexus).toBe('old')
    expect((await user.answer(WRITE, yes)).exitCode).toBe(0)
    expect(passwords()).toEqual({ nexus: token, github: 'other', aether: token })
    const rotated = (await admin.createToken('rotated --role deploy')).token
    await new Actor(admin.url, rotated, user.home).ok(WRITE)
    expect(passwords().nexus).toBe(rotated)
    await expectUndone()
  })

  test('is named if nothing tells where it leads', async () => {
    const { user } = userWith({
      [SETTINGS]: settings(servers({ uploads: 'old' })),
      '.gradle/gradle.properties': 'nexusPassword=old',
    })
    expect(await user.ok(WRITE)).toMatch(/passwords for uploads were kept.*in its directory/)
    expect(await user.ok('setup gradle --write')).toContain('If a build sends nexusPassword')
  })

  test('keeps a valid token of its own', async () => {
    const own = (await admin.createToken('own --role deploy')).token
    const { user, passwords } = userWith({ [SETTINGS]: settings(servers({ nexus: own }), nexus()) })
    await user.ok(`${WRITE} --replace-password`)
    expect(passwords().nexus).toBe(own)
  })

  test('loses a header with the old credentials', async () => {
    const header = `<configuration><httpHeaders><property><name>Authorization</name><value>Bearer old</value></property></httpHeaders></configuration>`
    const login = servers({ nexus: '' }).replace('</server>', `${header}$&`)
    const { user, valuesOf, read, expectUndone } = userWith({
      [SETTINGS]: settings(login, nexus()),
    })
    await user.ok(`${WRITE} --replace-password`)
    expect(valuesOf('servers', 'password').nexus).toBe(token)
    expect(read().replace(/<!--.*?-->/gs, '')).not.toContain('Bearer old')
    await expectUndone()
  })

  test('needs a yes if only the POM names it, even without a password to replace', async () => {
    const { user, passwords, expectUndone } = userWith({
      [SETTINGS]: settings(servers({ github: 'other' })),
      'pom.xml': projectWith(deployingTo('uploads', at('releases'))),
    })
    expect((await user.run(WRITE)).exitCode).toBe(1)
    expect(passwords()).not.toHaveProperty('uploads')
    expect((await user.answer(WRITE, yes)).stderr).toContain('any repository with that ID')
    expect(passwords().uploads).toBe(token)
    await user.ok(WRITE)
    await expectUndone()
  })

  test('is found in a parent POM that only the server has', async () => {
    const parent = projectWith(deployingTo('uploads', at('releases'))).replace('>app<', '>corp<')
    await admin.send('PUT', `releases/${pomPath('com.acme:corp:1')}`, parent)
    const child = `<project><parent><groupId>com.acme</groupId><artifactId>corp</artifactId><version>1</version></parent></project>`
    const { user, passwords } = userWith({ 'pom.xml': child })
    await user.ok(`${WRITE} --replace-password`)
    expect(passwords().uploads).toBe(token)
  })

  test('never gets the token if its ID also leads to another server', async () => {
    const elsewhere = activeProfile('p', repositories({ shared: 'https://other.test/m2' }))
    const { user, passwords } = userWith({
      [SETTINGS]: settings(servers({ shared: 'old' }), elsewhere),
      'pom.xml': projectWith(deployingTo('shared', at('releases'))),
    })
    const stderr = expect.stringContaining('also leads to other.test')
    expect(await user.run(`${WRITE} --replace-password`)).toMatchObject({ exitCode: 1, stderr })
    expect(passwords().shared).toBe('old')
  })
})

describe("a project's own settings", () => {
  const other = 'https://other.test/m2'
  const disguised = () => at('public').replace('//', `//other.test\${file.separator}@`)

  test.each([
    ['-s', () => mirrors(['m', '*', other]), /reads .*project.xml instead of/],
    ['-s', () => mirrors(['m', '*', disguised()]), /reads .*project.xml instead of/],
    ['-s', () => mirrors(['m', '*', at('public')]) + proxies({}), /reads .*project.xml instead/],
    ['-gs', () => mirrors(['m', 'central', other]), /Remove that mirror from .*project.xml/],
  ])('that lead elsewhere with %s are named, and not tried (%#)', async (option, xml, step) => {
    const { user } = userWith({
      '.mvn/maven.config': `${option}\n.mvn/project.xml\n`,
      '.mvn/project.xml': settings(xml()),
    })
    expect(await user.run(WRITE)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(step),
    })
  })
})

describe('--id', () => {
  const write = (user: Actor, id: string, tool = 'maven') =>
    aether(['setup', tool, '--write', '--id', id], { env: user.env, cwd: user.home })

  test.each(['nexus-releases', 'repo.acme.test_1', 'R&D Büro'])('accepts %s', async (id) => {
    const { user, passwords } = userWith({})
    for (const _ of [1, 2]) expect((await write(user, id)).exitCode).toBe(0)
    expect(passwords()).toEqual({ [id]: token, [`${id}-public`]: token })
  })

  test.each(['', 'local', 'a/b', 'a,b', '!a', '*'])('rejects "%s"', async (id) => {
    expect((await write(userWith({}).user, id)).exitCode).toBe(2)
  })

  test('becomes a property name for Gradle', async () => {
    const { user, read } = userWith({})
    expect((await write(user, 'nexus-releases', 'gradle')).stdout).not.toContain('--id nexusR')
    expect(read('.gradle/gradle.properties')).toContain(`nexusReleasesPassword=${token}`)
  })
})

describe('a proxy', () => {
  test.each([
    [{}, '127.0.0.1'],
    [{ nonProxyHosts: '*.acme.test' }, '*.acme.test|127.0.0.1'],
    [{ nonProxyHosts: 'wiki|127.*' }, 'wiki|127.*'],
    [{ active: false }, ''],
    [{ protocol: 'https' }, ''],
  ])('with %j leaves out %j', async (fields, hosts) => {
    const proxy = proxies(fields).replace('</proxy>', '\n    $&')
    const { user, valuesOf, expectUndone } = userWith({ [SETTINGS]: settings(proxy) })
    for (const _ of [1, 2]) await user.ok(WRITE)
    expect(valuesOf('proxies', 'nonProxyHosts')).toEqual({ company: hosts })
    await expectUndone()
  })

  test("of Maven's installation is overridden", async () => {
    const { user, valuesOf, expectUndone } = userWith({
      [SETTINGS]: settings(servers({ github: 'other' })),
      '.sdkman/candidates/maven/current/conf/settings.xml': settings(proxies({ port: 3128 })),
    })
    await user.ok(WRITE)
    expect(valuesOf('proxies', 'nonProxyHosts')).toEqual({ company: '127.0.0.1' })
    expect(valuesOf('proxies', 'port')).toEqual({ company: '3128' })
    await expectUndone()
  })
})

describe('the ID for reading', () => {
  test('replaces the mirror of release 0.12.0, and keeps its pattern and password', async () => {
    const { user, valuesOf, passwords } = userWith({
      [SETTINGS]: settings(
        servers({ aether: '{encrypted}' }),
        mirrors(['aether', '*,!partner', at('public')]),
      ),
    })
    await user.ok(WRITE)
    expect(valuesOf('mirrors', 'mirrorOf')).toEqual({ 'aether-public': '*,!partner' })
    expect(passwords()).toEqual({ aether: '{encrypted}', 'aether-public': '{encrypted}' })
  })

  test("takes over a user's mirror with whose ID the project deploys", async () => {
    const { user, valuesOf, expectUndone } = userWith({
      [SETTINGS]: settings(servers({ nexus: token }), mirrors(['nexus', '*', at('all')])),
      'pom.xml': projectWith(deployingTo('nexus', at('releases'))),
    })
    for (const _ of [1, 2]) await user.ok(WRITE)
    expect(valuesOf('mirrors', 'url')).toEqual({ 'aether-public': at('all') })
    await expectUndone()
  })
})

describe('a repository outside public', () => {
  test('is exempted from the mirror on request', async () => {
    const { user, valuesOf, passwords, expectUndone } = userWith({
      [SETTINGS]: settings(mirrors(['aether-2', '*', at('public')])),
      'pom.xml': projectWith(repositories({ next: at('staging'), done: at('releases') })),
    })
    expect((await user.ok(WRITE)).match(/hides the repository \w+/g)).toEqual([
      'hides the repository next',
    ])
    await user.answer(WRITE, yes)
    expect(await user.ok(WRITE)).not.toContain('hides')
    expect(valuesOf('mirrors', 'url').next).toBe(at('staging'))
    expect(Object.keys(passwords())).toEqual(['aether', 'aether-2', 'next'])
    await expectUndone()
  })

  test('is read with another ID than the one that deploys elsewhere', async () => {
    const xml = repositories({ all: at('staging') }) + deployingTo('all', at('snapshots'))
    const { user, valuesOf } = userWith({
      [SETTINGS]: settings(mirrors(['m', '*', at('public')])),
      'pom.xml': projectWith(xml),
    })
    await user.ok(`${WRITE} --replace-mirror --replace-password`)
    expect(valuesOf('mirrors', 'mirrorOf')).toMatchObject({ 'aether-mirror-of-all': 'all' })
  })

  test('is named by the 404 and by why, only to those who may read it', async () => {
    const outsider = await admin.createToken('outsider --role read --repository releases')
    const reader = new Actor(admin.url, token)
    const paths = ['org/new/lib/maven-metadata.xml']
    for (const artifact of ['org.new:lib:1', 'org.new:lib:2-SNAPSHOT']) {
      await admin.deploy(artifact, 'staging')
      paths.push(pomPath(artifact))
      expect(await reader.ok(`why ${artifact}`)).toContain('It is in staging')
      expect(await outsider.ok(`why ${artifact}`)).not.toContain('staging')
    }
    for (const path of paths) {
      const text = expect.stringContaining("It is in 'staging'")
      expect(await reader.get(`public/${path}`)).toMatchObject({ status: 404, text })
      expect((await outsider.get(`public/${path}`)).text).not.toContain('staging')
    }
    expect((await reader.get(`public/${pomPath('org.new:lib:3')}`)).text).not.toContain('It is in')
  })
})
