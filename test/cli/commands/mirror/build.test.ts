import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { redirectBuild as prepare } from '../../../../src/mirror/build.ts'
import { temporaryDirectory } from '../../fixture.ts'

const RECORDED = { baseUrl: 'http://127.0.0.1', repository: 'public', token: 'aether_secret' }

async function redirected(words, env, ...rest) {
  const prepared = await prepare(words, { ...env, MAVEN_OPTS: `-Duser.home=${env.HOME}` }, ...rest)
  expect(prepared.error).toBeUndefined()
  return prepared.value
}

test('a script that names its own settings is not run with others', async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'ci.sh'), 'curl -s x\nmvn -B \\\n  -s ci.xml verify')
  const { error } = await prepare(['./ci.sh'], { HOME: directory }, RECORDED, directory, directory)
  expect(error.message).toContain('script passes a settings file to Maven with -s')
})

test('Maven keeps the settings of the user, except for mirrors and proxies', async () => {
  const home = temporaryDirectory()
  mkdirSync(join(home, '.m2'))
  writeFileSync(
    join(home, '.m2', 'settings.xml'),
    `<settings><!-- <mirrors> <mirror/> </mirrors> --><offline>true</offline>
      <mirrors><mirror><id>old</id></mirror></mirrors><proxies/>
      <servers><server><id>mine</id></server></servers><profiles><profile><id>p</id></profile></profiles></settings>`,
  )
  const directory = temporaryDirectory()
  const { words } = await redirected(['mvn', 'verify'], { HOME: home }, RECORDED, directory)
  expect(words).toEqual([
    ...['mvn', '-s', join(directory, 'settings.xml'), '-gs', join(directory, 'global.xml')],
    '-Dmaven.build.cache.skipCache=true',
    ...[`-Dmaven.repo.local=${join(directory, 'repository')}`, 'verify'],
  ])
  const settings = readFileSync(join(directory, 'settings.xml'), 'utf8')
  expect(settings).not.toMatch(/old|offline|proxies|<!--/)
  expect(settings).toMatch(/<id>mine<.*<id>p<.*<mirrorOf>external:\*<.*public/s)
  expect(settings).toContain('Bearer aether_secret')
})

test('scripts pass the settings on to the Maven that they start, and Gradle has a home of its own', async () => {
  const home = temporaryDirectory()
  const directory = temporaryDirectory()
  const build = await redirected(['make', 'all'], { HOME: home }, RECORDED, directory)
  expect(build.words).toEqual(['make', 'all'])
  expect(build.env['MAVEN_ARGS']).toContain(join(directory, 'settings.xml'))
  expect(build.env['GRADLE_USER_HOME']).toBe(join(directory, 'gradle'))
})

test.each([
  ['UTF-8', 'utf8', '\ufeff'],
  ['UTF-16', 'utf16le', '\ufeff'],
  ['ISO-8859-1', 'latin1', ''],
] as const)('settings in %s with an empty list of servers hold', async (name, encoding, mark) => {
  const directory = temporaryDirectory()
  const own = join(directory, 'own.xml')
  const text = `<settings><servers/><profiles><profile><id>Müller</id></profile></profiles></settings>`
  writeFileSync(own, `${mark}<?xml version="1.0" encoding="${name}"?>\r\n${text}`, encoding)
  await redirected(['mvn', '-s', own], { HOME: directory }, RECORDED, directory)
  const settings = readFileSync(join(directory, 'settings.xml'), 'utf8')
  expect(settings).toMatch(/^\s*<settings>.*Müller/)
  expect(settings.match(/<servers/g)).toHaveLength(1)
})

test('settings that the project names hold, and further goals get only its flags', async () => {
  const [project, directory] = [temporaryDirectory(), temporaryDirectory()]
  mkdirSync(join(project, '.mvn'))
  writeFileSync(join(project, '.mvn', 'maven.config'), '# ours\r\n--settings\r\nci.xml\r\n')
  writeFileSync(join(project, 'ci.xml'), '<settings><pluginGroups/></settings>')
  const words = 'mvn -o -f a/pom.xml -pl web -fae -Pci -D x=1 deploy'.split(' ')
  const build = await redirected(words, { HOME: directory }, RECORDED, directory, project)
  expect(readFileSync(join(directory, 'settings.xml'), 'utf8')).toContain('pluginGroups')
  expect(build.words).not.toContain('-o')
  expect(build.maven?.slice(7)).toEqual(['-f', 'a/pom.xml', '-Pci', '-D', 'x=1'])
})

test("the build's own flags hold, except for its settings and its local repository", async () => {
  const directory = temporaryDirectory()
  writeFileSync(join(directory, 'ci.xml'), '<settings/>')
  const env = { HOME: directory, MAVEN_ARGS: '-B -s ci.xml -Pfast' }
  const words = ['mvn', '-Dmaven.repo.local=.m2', '--settings=ci.xml', 'verify']
  const maven = await redirected(words, env, RECORDED, directory, directory)
  expect(maven.words.slice(7)).toEqual(['verify'])
  expect(maven.env['MAVEN_ARGS']).toBe('-B -Pfast')
  const script = await redirected(['make'], env, RECORDED, directory, directory)
  expect(script.env['MAVEN_ARGS']).toMatch(/^-s .*repository -B -Pfast$/)
})

test.each([
  ['./gradlew', 'http://127.0.0.1/repository/gradle', true],
  ['./gradlew', 'http://127.0.0.1:81/repository/gradle', false],
  ['./gradlew', 'https://127.0.0.1/repository/gradle', false],
  ['./gradlew', 'http://127.0.0.1.example.com', false],
  ['./gradlew', 'http://127.0.0.1@example.com', false],
  ['gradlew', 'http://127.0.0.1/repository/gradle', false],
  ['make', 'http://127.0.0.1/repository/gradle', false],
])('%s with a distribution at %s gets the token: %s', async (program, url, hasToken) => {
  const [project, directory] = [temporaryDirectory(), temporaryDirectory()]
  mkdirSync(join(project, 'gradle/wrapper'), { recursive: true })
  const properties = `distributionUrl=${url.replaceAll(':', '\\:')}/gradle.zip\r\n`
  writeFileSync(join(project, 'gradle/wrapper/gradle-wrapper.properties'), properties)
  writeFileSync(join(project, 'gradlew'), '')
  writeFileSync(join(project, 'gradle.properties'), 'own=1')
  const own = { HOME: project, GRADLE_USER_HOME: project, GRADLE_OPTS: '-Xmx1g' }
  const { env } = await redirected([program], own, RECORDED, directory, project)
  const used = readFileSync(join(env.GRADLE_USER_HOME, 'gradle.properties'), 'utf8')
  expect(used).toMatch(/^own=1$/m)
  expect(used.includes('wrapperPassword=aether_secret')).toBe(hasToken)
  expect(readFileSync(join(project, 'gradle.properties'), 'utf8')).toBe('own=1')
  expect(env.GRADLE_OPTS).toMatch(/^-Xmx1g -Dorg.gradle.daemon=false/)
})
