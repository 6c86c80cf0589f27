import { globSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { BUILD_TOOLS } from '../../../../src/base/build-settings/snippet.ts'
import { Actor, startCompany } from '../../../node/access/fixture.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let withoutCentral: typeof company
let token: string

beforeAll(async () => {
  ;[company, withoutCentral] = await Promise.all([startCompany(), startCompany()])
  await company.admin.ok('repo add central --url http://127.0.0.1:1/maven2 --offline')
  token = (await company.admin.createToken('ann --role deploy')).token
})
afterAll(() => Promise.all([company.server.stop(), withoutCentral.server.stop()]))

const SETTINGS = '.m2/settings.xml'
const PROPERTIES = '.gradle/gradle.properties'
const REPOSITORIES = '.sbt/repositories'
const REPLACE = '--replace-mirror --replace-password'

const NEXUS_SETTINGS = `<settings>
  <!-- mine -->
  <servers>
    <server>
      <id>nexus</id>
      <username>ann</username>
      <password>{encrypted}</password>
    </server>
  </servers>
  <mirrors>
    <mirror>
      <!-- the old server -->
      <id>nexus</id>
      <mirrorOf>*</mirrorOf>
      <url>https://nexus.test/repository/maven--public</url>
    </mirror>
  </mirrors>
  <profiles>
    <profile>
      <id>nexus</id>
      <repositories>
        <repository><id>nexus</id><url>https://nexus.test/repository/all</url></repository>
      </repositories>
    </profile>
  </profiles>
  <activeProfiles>
    <activeProfile>nexus</activeProfile>
  </activeProfiles>
</settings>
`

const NEXUS_FILES = {
  [SETTINGS]: NEXUS_SETTINGS,
  [PROPERTIES]:
    '# mine\r\norg.gradle.parallel=true\r\nnexusUsername=ann\r\nnexusPassword=secret\r\n',
  [REPOSITORIES]: '[repositories]\n  local\n  nexus: https://nexus.test/all\n  maven-central\n',
  '.sbt/nexus.credentials': 'realm=Nexus\nhost=nexus.test\nuser=ann\npassword=secret\n',
}

function userWith(files: Record<string, string>, user = new Actor(company.admin.url, token)) {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(user.home, path)), { recursive: true })
    writeFileSync(join(user.home, path), text)
  }
  return user
}

/** Returns the user's build settings, without the backups. */
function filesOf({ home }: Actor): Record<string, string> {
  const paths = globSync('.{m2,gradle,sbt}/**', { cwd: home })
    .filter((path) => statSync(join(home, path)).isFile())
    .filter((path) => !path.includes('.aether-backup'))
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(home, path), 'utf8')]))
}

/** Has neither a server nor a token. */
const offline = ({ home }: Actor) => new Actor('http://127.0.0.1:1', undefined, home)

test.each([
  ['no files', {}, 'aether'],
  ['the files for another server', NEXUS_FILES, 'aether'],
  ['the files for another server with the same ID', NEXUS_FILES, 'nexus'],
  ['an ID that only Maven accepts', NEXUS_FILES, 'nexus.acme-releases'],
  ['CRLF', { [SETTINGS]: NEXUS_SETTINGS.replaceAll('\n', '\r\n') }, 'aether'],
  ['Central turned off', { [REPOSITORIES]: '[repositories]\nlocal\n# maven-central\n' }, 'aether'],
])('with %s, the command that --write prints restores every byte', async (_, files, id) => {
  const user = userWith(files)
  for (const tool of BUILD_TOOLS) {
    const write = `setup ${tool} --write --id ${id} ${REPLACE}`
    const [, undo] = /^To undo, run: aether (.*)/m.exec(await user.ok(write))
    if (tool === 'maven') await user.ok(`${write} --parallel`)
    expect(filesOf(user)).not.toEqual(files)
    expect(await offline(user).ok(undo)).toContain('The token is still valid')
    expect(filesOf(user)).toEqual(files)
    expect(await offline(user).ok(undo)).toMatch(/^Nothing to undo/)
    expect(filesOf(user)).toEqual(files)
  }
})

test('a mirror that release 0.12.0 has narrowed applies to all repositories again', async () => {
  const user = userWith(NEXUS_FILES, await withoutCentral.admin.createToken('bob --role deploy'))
  await user.ok('setup maven --write')
  userWith({ [SETTINGS]: filesOf(user)[SETTINGS].replace('>*<', '>!aether,*<') }, user)
  await user.ok('setup maven --undo')
  expect(filesOf(user)).toEqual(NEXUS_FILES)
})

test("the user's later changes stay, and the output lists what was changed", async () => {
  const user = userWith(NEXUS_FILES)
  await user.ok('setup maven --write --replace-mirror')
  const edit = (text: string) => text.replace('<!-- mine -->', '<offline>true</offline>')
  userWith({ [SETTINGS]: edit(filesOf(user)[SETTINGS]) }, user)
  expect(await user.ok('setup maven --undo')).toContain(
    '  removed the server aether\n  removed the server aether-public\n  removed the profile aether\n  removed the mirror aether-public\n  restored the mirror nexus\n',
  )
  expect(filesOf(user)[SETTINGS]).toBe(edit(NEXUS_SETTINGS))
})

test('the entries of another Aether server stay', async () => {
  const user = userWith(NEXUS_FILES)
  for (const tool of BUILD_TOOLS) await user.ok(`setup ${tool} --write --replace-mirror`)
  await user.ok('setup maven --write --parallel')
  const before = filesOf(user)
  const other = userWith({}, await withoutCentral.admin.createToken('cy --role deploy'))
  const both = new Actor(other.url, other.token, user.home)
  for (const tool of BUILD_TOOLS) {
    await both.ok(`setup ${tool} --write --id second`)
    await both.ok(`setup ${tool} --undo --id second`)
  }
  expect(filesOf(user)).toEqual(before)
})

test('a damaged settings.xml is not changed, and --undo takes no flag of --write', async () => {
  const user = userWith({ [SETTINGS]: '<settings>' })
  expect(await user.run('setup maven --undo')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Nothing was changed'),
  })
  expect(await user.run('setup maven --undo --parallel')).toMatchObject({ exitCode: 2 })
})

test('an unreadable backup is an error, since it may hold the login to restore', async () => {
  const user = userWith(NEXUS_FILES)
  await user.ok(`setup maven --write --id nexus ${REPLACE}`)
  const backup = join(user.home, `${SETTINGS}.aether-backup`)
  rmSync(backup)
  mkdirSync(backup)
  const before = filesOf(user)
  expect(await user.run('setup maven --undo --id nexus')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining(backup),
  })
  expect(filesOf(user)).toEqual(before)
})
