import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { upstreamDigest } from '../../../../src/base/upstream-digest.ts'
import { SettingsFile, textIn } from '../../../../src/cli/commands/setup/settings-file.ts'
import { Directory, isSlapdMissing } from '../../../node/access/directory.ts'
import { Actor, startCompany } from '../../../node/access/fixture.ts'
import { aether } from '../../fixture.ts'

const mirror = (id: string, of: string, more = '') =>
  `<mirror><id>${id}</id><mirrorOf>${of}</mirrorOf><url>https://old.test/all</url>${more}</mirror>`

/** The server is on localhost, which `external:*` leaves out. */
const ALL = 'aether-public external:*,aether'

const settingsWith = (...mirrors: string[]) =>
  `<settings><mirrors>${mirrors.join('')}</mirrors></settings>`

describe.skipIf(isSlapdMissing)('aether login and mirrors', () => {
  let company: Awaited<ReturnType<typeof startCompany>>
  let directory: Directory

  beforeAll(async () => {
    directory = await Directory.create()
    await directory.addUser('alice', 'all')
    await directory.addUser('bob', 'own')
    company = await startCompany(directory.settings())
    await company.admin.ok('repo add central --url https://upstream.test/maven2 --offline')
    await company.admin.ok('grant group:all read')
    await company.admin.ok('grant group:own read --repository releases')
  }, 60_000)
  afterAll(() => Promise.all([company.server.stop(), directory.stop()]))

  /** A user with these files below the home directory. Maven is installed in `maven` there. */
  function userWith(files: Record<string, string | Buffer>, name = 'alice') {
    const { home, env } = new Actor(company.admin.url)
    for (const [path, content] of Object.entries({
      'maven/lib/maven-core-3.9.0.jar': '',
      ...files,
    })) {
      mkdirSync(dirname(join(home, path)), { recursive: true })
      writeFileSync(join(home, path), content)
    }
    const read = (path: string, encoding = 'utf8') => readFileSync(join(home, path), encoding)
    return {
      home,
      read,
      login: (...flags: string[]) =>
        aether(['login', '--user', name, '--write-settings', ...flags], {
          env: { ...env, MAVEN_HOME: join(home, 'maven') },
          cwd: home,
          stdin: `password of ${name}\n`,
        }),
      mirrors: () =>
        SettingsFile.parse(read(SETTINGS))
          .value.entries('mirrors')
          .map((each) => `${textIn(each, 'id')} ${textIn(each, 'mirrorOf')}`),
    }
  }
  const SETTINGS = '.m2/settings.xml'
  const SCRIPT = '.gradle/init.d/aether.gradle'

  test('Central comes from the server for those who may read its proxy', async () => {
    const [alice, bob] = [userWith({}), userWith({}, 'bob')]
    expect((await alice.login()).stdout).toContain(
      'Maven uses this server as the mirror of: external:*',
    )
    expect(alice.mirrors()).toEqual([ALL])
    expect(alice.read(SCRIPT)).toContain('def all = true')
    expect(alice.read(SCRIPT)).toContain(`"${upstreamDigest('https://upstream.test/maven2')}"]`)
    expect((await bob.login()).stdout).toContain('no proxy named central that you can read')
    expect([bob.mirrors(), existsSync(join(bob.home, SCRIPT))]).toEqual([
      ['aether-public aether'],
      false,
    ])
  })

  test('settings that have another name for this server are kept, with a warning', async () => {
    const localhost = company.admin.url.replace('127.0.0.1', 'localhost')
    const { login, read } = userWith({})
    expect((await login('--server', localhost)).stderr).not.toContain('Maven 3.10')
    const { stderr } = await login()
    expect(stderr).toContain(`keeps ${localhost} for this server. Use that in your POMs too`)
    expect(read(SETTINGS)).not.toContain(company.admin.url)
  })

  test('a mirror that stays without a proxy of Central is explained, with the fix', async () => {
    const own = mirror('aether', 'external:*').replace(
      'https://old.test/all',
      `${company.admin.url}/repository/public`,
    )
    const bob = userWith({ [SETTINGS]: settingsWith(own) }, 'bob')
    expect((await bob.login()).stdout).toMatch(/get no new public libraries.*repo add central/s)
    expect(bob.mirrors()).toEqual([ALL])
  })

  test('a later login keeps the choice of central, and says how to change it', async () => {
    const user = userWith({})
    for (const flags of [[], ['--mirror-of', 'central']]) await user.login(...flags)
    expect((await user.login()).stdout).toContain("--mirror-of 'external:*'")
    expect(user.mirrors()).toEqual(['aether-public central,aether'])
    expect(user.read(SCRIPT)).toContain('def all = false')
    await user.login('--mirror-of', 'external:*')
    expect(user.mirrors()).toEqual([ALL])
  })

  test('the repositories of the project that lack a proxy are named, with the command', async () => {
    const repository = (id, url, tag = 'repository') =>
      `<${tag}><id>${id}</id><url>${url}</url></${tag}>`
    const user = userWith({
      [SETTINGS]: settingsWith(mirror('p', 'partner')),
      'pom.xml': `<project><artifactId>all</artifactId><modules><module>app</module></modules>
        <repositories>
          ${repository('proxied', 'https://upstream.test/maven2/')}
          ${repository('partner', 'https://partner.test')}
          ${repository('lib', 'file:///lib')}
          ${repository('Vendor.Releases', 'https://me:secret@vendor.test/m2/')}
        </repositories></project>`,
      'app/pom.xml': `<project><properties><host>tools.test</host></properties><pluginRepositories>
        ${repository('tools', `https://\${host}`, 'pluginRepository')}</pluginRepositories></project>`,
    })
    expect((await user.login()).stdout.match(/aether repo add .*/g)).toEqual([
      'aether repo add vendor-releases --url https://vendor.test/m2',
      'aether repo add tools --url https://tools.test',
    ])
    expect((await user.login('--mirror-of', 'central')).stdout).not.toContain('repo add')
  })

  test.each([
    ['alice', mirror('nexus', '*', '<!-- a comment -->'), ['aether-public *']],
    ['alice', mirror('nexus', 'external:*,!partner'), ['aether-public external:*,!partner,aether']],
    ['alice', mirror('nexus', '*,!central'), [ALL]],
    ['alice', mirror('nexus', 'central'), [ALL]],
  ])('%s is told of an older mirror, which goes only on request (%#)', async (name, old, after) => {
    const user = userWith({ [SETTINGS]: settingsWith(old) }, name)
    const warning = expect.stringMatching(/still uses the mirror nexus.*--replace-mirror/s)
    expect(await user.login()).toMatchObject({ exitCode: 1, stderr: warning })
    expect(user.read(SETTINGS)).toContain(old)
    expect((await user.login('--replace-mirror')).stderr).not.toContain('mirror')
    expect(user.mirrors()).toEqual(after)
    expect(user.read(SETTINGS)).toContain('https://old.test/all')
  })

  test('a user who built without Central is told once that Maven remembers the 404s', async () => {
    const earlier = userWith({}, 'bob')
    await earlier.login()
    const withoutToken = earlier.read(SETTINGS).replace(/<servers>.*<\/servers>/s, '')
    const user = userWith({ [SETTINGS]: withoutToken })
    expect((await user.login()).stdout).toContain('mvn -U')
    expect((await user.login()).stdout).not.toContain('mvn -U')
    expect((await userWith({}).login()).stdout).not.toContain('mvn -U')
  })

  test('mirrors of other repositories, and the blocker of HTTP, stay behind ours', async () => {
    const others = [
      mirror('p', 'partner'),
      mirror('b', 'external:http:*', '<blocked>true</blocked>'),
    ]
    const user = userWith({ [SETTINGS]: settingsWith(...others) })
    expect((await user.login()).stderr).not.toContain('mirror')
    expect(user.mirrors()).toEqual([ALL, 'p partner', 'b external:http:*'])
  })

  test.each([
    ['*', [ALL]],
    ['central', [ALL, 'nexus !*']],
  ])("a mirror of %s in Maven's installation is preceded", async (of, own) => {
    const user = userWith({ 'maven/conf/settings.xml': settingsWith(mirror('nexus', of)) })
    expect((await user.login()).exitCode).toBe(0)
    expect(user.mirrors()).toEqual(own)
  })

  test('without Central, a mirror of another server stays for all other repositories', async () => {
    const user = userWith({ [SETTINGS]: settingsWith(mirror('nexus', '*')) }, 'bob')
    expect((await user.login()).exitCode).toBe(0)
    expect(user.mirrors()).toEqual(['aether-public aether', 'nexus *'])
  })

  test('a mirror on the same host is this server only below its paths', async () => {
    const at = (path: string) =>
      settingsWith(mirror('all', '*').replace('https://old.test/all', company.admin.url + path))
    for (const path of ['/repository/public', '/nexus/content/groups/all', '/artifactory/all']) {
      const user = userWith({ [SETTINGS]: at(path) })
      expect([(await user.login()).exitCode, user.mirrors()]).toEqual([0, ['all *']])
    }
    const other = await userWith({ [SETTINGS]: at('/other/repository/public') }).login()
    expect(other.stderr).toContain('still uses the mirror all')
  })

  test('the token is not written for a mirror of another server with the same id', async () => {
    const before = settingsWith(mirror('aether', 'aether'))
    const user = userWith({ [SETTINGS]: before })
    expect([(await user.login()).exitCode, user.read(SETTINGS)]).toEqual([1, before])
  })

  test("a file in UTF-16 stays so, and the user's own init script stays", async () => {
    const utf16 = Buffer.from('\ufeff<settings><!-- Jürgen ✓ --></settings>', 'utf16le')
    const user = userWith({ [SETTINGS]: utf16, [SCRIPT]: 'println 1' })
    expect((await user.login()).stderr).toContain('not created by Aether, so it was not replaced')
    expect(user.read(SETTINGS, 'utf16le')).toMatch(/^\ufeff.*Jürgen ✓.*<mirrorOf>external/s)
    expect(user.read(SCRIPT)).toBe('println 1')
  })
})
