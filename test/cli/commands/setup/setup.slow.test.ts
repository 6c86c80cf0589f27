import { chownSync, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { BUILD_TOOLS, DEFAULT_ID } from '../../../../src/base/build-settings/snippet.ts'
import { setupSnippets } from '../../../../src/base/build-setup.ts'
import { saveToken } from '../../../../src/cli/session/kept-tokens.ts'
import { Actor, startCompany } from '../../../node/access/fixture.ts'
import { startServer } from '../../../support/fixture/server.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let token: string

beforeAll(async () => {
  company = await startCompany('realm = "Our Nexus"')
  await company.admin.ok('repo add central --url http://127.0.0.1:1/maven2 --offline')
  await company.admin.ok('repo add outputs --type cache --size 1GB')
  token = (await company.admin.createToken('ann --role deploy')).token
})
afterAll(() => company.server.stop())

const SETTINGS = '.m2/settings.xml'

/** Someone who has these files below the home directory, and nothing but a token. */
function userWith(files: Record<string, string>, user = new Actor(company.admin.url, token)) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(user.home, path)), { recursive: true })
    writeFileSync(join(user.home, path), text)
  }
  return { user, read: (path: string) => readFileSync(join(user.home, path), 'utf8') }
}

test.each(BUILD_TOOLS)('the settings of %s are printed without the token', async (tool) => {
  const { user } = userWith({})
  const printed = await user.ok(`setup ${tool}`)
  expect(printed).toContain('AETHER_TOKEN')
  expect(printed.includes('/repository/outputs')).toBe(tool !== 'sbt')
  expect(['.m2', '.gradle', '.sbt'].filter((it) => existsSync(join(user.home, it)))).toEqual([])
  expect(printed + (await user.ok(`setup ${tool} --write`))).not.toContain(token)
})

test('the start page has the same text as the command', async () => {
  const { user } = userWith({})
  const page = (await user.get('/')).text.replace(/^ {4}/gm, '')
  for (const tool of ['maven', 'gradle']) {
    const { snippets } = await user.json(`setup ${tool}`)
    const shown = snippets.filter(({ kind }) => kind !== 'optional')
    expect(shown).toHaveLength(2)
    for (const { text } of shown) expect(page).toContain(text)
  }
})

test('the manual has the same text as the command', () => {
  const manual = readFileSync(join(import.meta.dirname, '../../../../docs/repository/clients.md'))
  const proxies = { hasCentral: true, urls: [] }
  const access = { id: DEFAULT_ID, baseUrl: 'https://repo.example.com', proxies }
  const texts = BUILD_TOOLS.flatMap((tool) => setupSnippets(tool, access)).map(({ text }) => text)
  const settings = String(manual).split('## Ivy')[0]
  const blocks = [...settings.matchAll(/^```(?!yaml)\w+\n(?!aether |npm )(.*?)\n```/gms)].map(
    ([, it]) => it,
  )
  expect(blocks.length).toBeGreaterThan(2)
  expect(blocks.filter((block) => !texts.includes(block))).toEqual([])
})

test('--write adds to the files of the user, and a second time changes nothing', async () => {
  const before = {
    [SETTINGS]:
      '<settings>\n  <!-- mine -->\n  <servers><server><id>a</id></server></servers>\n</settings>',
    '.gradle/gradle.properties': '# mine\r\norg.gradle.parallel=true',
    '.sbt/repositories':
      '# mine\n[repositories]\n  local\n  partner: https://p.test/m\n  maven-central',
  }
  const { user, read } = userWith(before)
  const writeAll = async () => {
    for (const tool of BUILD_TOOLS) await user.ok(`setup ${tool} --write`)
    return Object.keys(before).map(read)
  }
  const [settings, properties, repositories] = await writeAll()
  expect(settings).toMatch(/mine.*<id>a<.*<password>aether_.*<pluginRepository>.*<snapshots>/s)
  expect(properties).toBe(
    `# mine\r\norg.gradle.parallel=true\r\naetherUsername=token\r\naetherPassword=${token}\r\n`,
  )
  expect(repositories).toMatch(
    /^# mine\n.*\n {2}local\naether: .*\n {2}partner: .*\n# +maven-central/,
  )
  expect(read('.sbt/aether.credentials')).toContain('realm=Our Nexus\nhost=127.0.0.1\n')
  expect(statSync(join(user.home, '.sbt/aether.credentials')).mode & 0o077).toBe(0)
  expect(await writeAll()).toEqual([settings, properties, repositories])
})

const PARALLEL = '<activeProfile>aether-parallel</activeProfile>'

test('--parallel is offered for Maven only, and is off by default', async () => {
  const { user, read } = userWith({})
  for (const command of ['setup maven', 'setup maven --write']) {
    const printed = await user.ok(command)
    expect(printed).toContain('aether setup maven --write --parallel')
    expect(printed).not.toContain('aether-parallel')
  }
  expect(read(SETTINGS)).not.toContain('aether-parallel')
  const printed = await user.ok('setup maven --parallel')
  expect(printed).toContain(PARALLEL)
  expect(printed).toMatch(/aether setup maven --write --parallel$/)
  expect(await user.ok('setup gradle')).not.toContain('--parallel')
  expect(await user.run('setup gradle --parallel')).toMatchObject({ exitCode: 2 })
})

test('a later --write keeps the parallel profile, and only --parallel reactivates it', async () => {
  const { user, read } = userWith({})
  await user.ok('setup maven --write')
  await user.ok('setup maven --write --parallel')
  const tuned = read(SETTINGS).replace('bf.threads>16', 'bf.threads>8')
  userWith({ [SETTINGS]: tuned }, user)
  for (const command of ['setup maven --write', 'setup maven --write --parallel']) {
    expect(await user.ok(command)).toContain('bf.threads is 8')
    expect(read(SETTINGS)).toBe(tuned)
  }
  userWith({ [SETTINGS]: tuned.replace(PARALLEL, '') }, user)
  await user.ok('setup maven --write')
  expect(read(SETTINGS)).not.toContain(PARALLEL)
  await user.ok('setup maven --write --parallel')
  expect(read(SETTINGS)).toBe(tuned)
})

test.each([
  ['reports an active', '<activeProfile>mine</activeProfile>', true],
  ['ignores an inactive', '', false],
])('--parallel %s profile that selects another collector', async (_, active, isReported) => {
  const name = 'aether.dependencyCollector.impl'
  const profile = `<profile><id>mine</id><properties><${name}>df</${name}></properties></profile>`
  const { user, read } = userWith({
    [SETTINGS]: `<settings><profiles>${profile}</profiles><activeProfiles>${active}</activeProfiles></settings>`,
  })
  const printed = await user.ok('setup maven --write --parallel')
  expect(printed.includes(`${name} is df`)).toBe(isReported)
  expect(read(SETTINGS)).toContain(profile)
})

test.each([
  ['3.8.9', 'classworlds', /one at a time/],
  ['3.9.3', 'classworlds $MAVEN_ARGS', /StackOverflowError/],
  ['3.9.4', 'classworlds $MAVEN_ARGS', /^$/],
  ['3.9.11', 'classworlds $MAVEN_ARGS', /^$/],
])('--parallel checks whether Maven %s is too old', async (version, script, warning) => {
  const home = '.sdkman/candidates/maven/current'
  const { user } = userWith({
    [`${home}/bin/mvn`]: script,
    [`${home}/lib/maven-core-${version}.jar`]: '',
  })
  const ran = await user.run('setup maven --write --parallel')
  expect(ran).toMatchObject({ exitCode: 0, stderr: expect.stringMatching(warning) })
})

const OTHER =
  '<repositories><repository><id>aether</id><url>https://other.test/r</url></repository></repositories>'

test.each([
  [
    'maven',
    SETTINGS,
    `<settings><profiles><profile><id>aether</id>${OTHER}</profile></profiles></settings>`,
  ],
  ['sbt', '.sbt/repositories', '[repositories]\naether: https://other.test/r\n'],
])('another server of the same id stays in the settings of %s', async (tool, path, text) => {
  const { user, read } = userWith({ [path]: text })
  expect((await user.run(`setup ${tool} --write`)).stderr).toMatch(/another server.*--id/s)
  expect(read(path)).toBe(text)
  await user.ok(`setup ${tool} --write --replace-mirror`)
  expect(read(path)).toContain(`${user.url}/repository/public`)
  expect(read(path)).toMatch(/(<!--|#) .*other\.test/)
})

test.each([
  ['a damaged file', '<settings><servers></settings>', () => token, 'cannot be read: line 1'],
  ['a wrong token', '<settings/>', () => 'aether_wrong', 'token'],
  ['no token', '<settings/>', () => undefined, 'token'],
])('with %s nothing is written', async (_, text, tokenOf, message) => {
  const { user, read } = userWith({ [SETTINGS]: text }, new Actor(company.admin.url, tokenOf()))
  const ran = await user.run('setup maven --write')
  expect(ran).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(message) })
  expect(read(SETTINGS)).toBe(text)
})

test("the administrator's token that a node has kept does not get into builds", async () => {
  const open = await startServer()
  onTestFinished(() => open.stop())
  const { user, read } = userWith({}, new Actor(open.url))
  saveToken(open.url, open.token, user.env)
  await user.ok('setup maven --write')
  expect(read(SETTINGS)).not.toContain('<server>')
})

test.each([
  ['maven', SETTINGS],
  ['gradle', '.gradle/gradle.properties'],
  ['sbt', '.sbt/aether.credentials'],
])("an administrator's %s builds get a token that only reads and deploys", async (tool, file) => {
  const { url, token: adminToken } = company.admin
  const { user, read } = userWith({}, new Actor(url))
  saveToken(url, adminToken, user.env)
  const storedToken = () => /aether_[\w-]{43}/.exec(read(file))[0]
  await user.ok(`setup ${tool} --write`)
  const first = storedToken()
  const { name, permissions } = await new Actor(url, first).json('whoami')
  expect(new Set(permissions.map(({ action }) => action))).toEqual(new Set(['deploy']))

  const explicit = new Actor(url, adminToken, user.home)
  await explicit.ok(`setup ${tool} --write`)
  expect(storedToken()).toBe(first)
  await company.admin.ok(`token revoke ${name}`)
  await explicit.ok(`setup ${tool} --write`)
  expect([first, adminToken]).not.toContain(storedToken())
})

const PROPERTIES = '.gradle/gradle.properties'

test("Gradle keeps another server's token, with and without an init script", async () => {
  const second = await startCompany()
  onTestFinished(() => second.server.stop())
  for (const [first, next] of [
    [company.admin, second.admin],
    [second.admin, company.admin],
  ]) {
    const { token: own } = await first.createToken('own --role deploy')
    const { user, read } = userWith({}, new Actor(first.url, own))
    await user.ok('setup gradle --write')
    const other = new Actor(next.url, next.token, user.home)
    expect((await other.run('setup gradle --write')).stderr).toMatch(/another server.*--id/s)
    await other.ok('setup gradle --write --id other')
    expect(read(PROPERTIES)).toContain(`aetherPassword=${own}`)
    const rotated = await first.createToken('rotated --role deploy')
    await new Actor(first.url, rotated.token, user.home).ok('setup gradle --write')
    expect(read(PROPERTIES)).toContain(`aetherPassword=${rotated.token}`)
  }
})

const withPassword = (password) =>
  `<settings><servers><server><id>aether</id><password>${password}</password></server></servers></settings>`

test.each([
  ['maven', SETTINGS, 0, withPassword('{COQLCE6DU6GtcS5P=}')],
  ['maven', SETTINGS, 0, withPassword(`\${env.AETHER_TOKEN}`)],
  ['maven', SETTINGS, 1, withPassword('of-another-server')],
  ['gradle', PROPERTIES, 1, 'aetherPassword=of-another-server'],
  ['sbt', '.sbt/aether.credentials', 1, 'host=other.test\npassword=secret'],
])('a password of %s is replaced only with consent (%#)', async (tool, path, exitCode, text) => {
  const { user, read } = userWith({ [path]: text })
  const ran = await user.run(`setup ${tool} --write`)
  expect(ran.exitCode).toBe(exitCode)
  expect(ran.stdout + ran.stderr).toContain(exitCode ? '--replace-password' : 'aether was kept')
  expect(read(path)).not.toContain(token)
  expect(await user.ok(`setup ${tool} --write --replace-password`)).toContain('.aether-backup')
  expect(read(path)).toContain(token)
  expect(read(`${path}.aether-backup`)).toBe(text)
})

test('files and backup copies belong to the owner of the home, also when root writes them', async () => {
  const { user } = userWith({ [SETTINGS]: '<settings/>' })
  const owner = process.getuid() || 65_534
  for (const path of ['', SETTINGS]) chownSync(join(user.home, path), owner, -1)
  for (const tool of ['maven', 'gradle']) await user.ok(`setup ${tool} --write`)
  for (const path of [SETTINGS, `${SETTINGS}.aether-backup`, '.gradle/init.d', PROPERTIES])
    expect(statSync(join(user.home, path)).uid, path).toBe(owner)
})

test('an inactive profile that names the server does not replace ours', async () => {
  const stage = OTHER.replace('https://other.test/r', `${company.admin.url}/repository/stage-1`)
  const profile = `<profile><id>test</id>${stage}</profile>`
  const { user, read } = userWith({
    [SETTINGS]: `<settings><profiles>${profile}</profiles></settings>`,
  })
  await user.ok('setup maven --write')
  expect(read(SETTINGS)).toContain('<activeProfile>aether</activeProfile>')
})
