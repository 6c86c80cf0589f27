import { globSync, readFileSync } from 'node:fs'
import { basename, delimiter, join, relative } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { readEmbeddedPom } from '../../../src/maven/compare/archive.ts'
import { SHORT_LIVED } from '../../support/fixture/jvm.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { run } from '../../system/clients/maven.ts'
import { indexed, openTestNode } from '../advisories/osv/fixture.ts'
import { pomOf, stemOf } from '../search/on-nodes/fixture.ts'
import { APPLICATIONS, buildCompany, DOWNLOADS } from './company.ts'
import { archiveOf } from './fixture.ts'
import { fetchJars } from './real-releases.ts'

/**
 * Upgrades with known breaks, the applications in which the JVM throws a linkage error, and the
 * others that are named, each with the library whose broken code it never runs.
 */
const UPGRADES = [
  [
    'org.yaml:snakeyaml:2.0',
    ['orders', 'importer'],
    { catalog: 'spring-boot', search: 'spring-boot' },
  ],
  ['com.google.guava:guava:25.1-jre', ['reports', 'locks'], {}],
  ['org.slf4j:slf4j-api:1.7.36', ['legacy'], {}],
  [
    'org.slf4j:slf4j-api:2.0.16',
    ['audit'],
    { orders: 'logback', catalog: 'logback', search: 'logback', legacy: 'jcl-over-slf4j' },
  ],
]

const FEW_PATCHES = [
  ['org.slf4j:slf4j-api', '1.7.35', '1.7.36'],
  ['com.fasterxml.jackson.core:jackson-core', '2.18.1', '2.18.2'],
  ['com.google.guava:guava', '33.3.0-jre', '33.3.1-jre'],
  ['org.apache.logging.log4j:log4j-api', '2.17.0', '2.17.1'],
  ['org.jetbrains.kotlinx:kotlinx-coroutines-core-jvm', '1.8.0', '1.8.1'],
]

/** Each was chosen before it was compared. */
const PATCHES = rounds(FEW_PATCHES, [
  ...FEW_PATCHES,
  ['ch.qos.logback:logback-classic', '1.2.11', '1.2.12'],
  ['org.springframework:spring-core', '5.3.27', '5.3.31'],
  ['org.springframework:spring-context', '5.3.30', '5.3.31'],
  ['org.jetbrains.kotlin:kotlin-stdlib', '2.0.20', '2.0.21'],
  ['com.squareup.okhttp3:okhttp', '4.9.2', '4.9.3'],
  ['com.google.code.gson:gson', '2.10', '2.10.1'],
  ['commons-io:commons-io', '2.16.0', '2.16.1'],
])

/** Two of them do break declarations: public classes of a shaded copy, and some `@PublishedApi`. */
const ACCEPTED = {
  'com.fasterxml.jackson.core:jackson-core': 'com.fasterxml.jackson.core.internal',
  'org.jetbrains.kotlinx:kotlinx-coroutines-core-jvm':
    'kotlinx.coroutines.ChildContinuation,kotlinx.coroutines.selects',
}

const LINKAGE_ERROR =
  /java\.lang\.(?:NoSuch(?:Method|Field)|NoClassDefFound|AbstractMethod|IllegalAccess|IncompatibleClassChange|Instantiation|Verify)Error/

const GUAVA = { groupId: 'com.google.guava', artifactId: 'guava' }

const NAMES = Object.keys(APPLICATIONS)

let node: Awaited<ReturnType<typeof openTestNode>>
let upstream: Upstream
let company: Awaited<ReturnType<typeof buildCompany>>

const classPathOf = (name) =>
  readFileSync(join(company.released, name, 'class-path'), 'utf8').split(delimiter)
const nextJarOf = (name) => join(company.next, name, 'target', `${name}-2.0.jar`)
const artifactOf = (jar) => basename(jar).replace(/-\d.*/, '')

beforeAll(async () => {
  company = await buildCompany()
  upstream = await Upstream.start()
  upstream.serve(DOWNLOADS)
  const patches = PATCHES.flatMap(([artifact, ...versions]) =>
    versions.map((it) => `${artifact}:${it}`),
  )
  const names = [...new Set([...UPGRADES.map(([name]) => name), ...patches])]
  const downloaded = new Set(globSync('**/*.pom', { cwd: DOWNLOADS }))
  for (const [index, jar] of (await fetchJars(names)).entries()) {
    const stem = stemOf(names[index])
    upstream.answer(`${stem}.jar`, { body: readFileSync(jar) })
    if (downloaded.has(`${stem}.pom`)) continue
    // Guava's patch is also compared as a local jar, whose POM has dependencies.
    const archive = patches.includes(names[index]) && (await archiveOf(readFileSync(jar)))
    const embedded = archive && (await readEmbeddedPom(archive, GUAVA))
    upstream.answer(`${stem}.pom`, { body: embedded || pomOf(names[index]) })
  }

  node = await openTestNode()
  await node.json('repo', 'add', 'central', '--url', upstream.url)
  const jars = NAMES.flatMap(classPathOf).filter((jar) => jar.startsWith(DOWNLOADS))
  for (const path of new Set([...downloaded, ...jars.map((jar) => relative(DOWNLOADS, jar))])) {
    expect((await node.send('GET', `/repository/public/${path}`)).status, path).toBe(200)
  }
  const cwd = join(company.released, 'deployed')
  for (const path of globSync('**/*.{jar,pom}', { cwd }).sort()) {
    const sent = await node.send(
      'PUT',
      `/repository/releases/${path}`,
      readFileSync(join(cwd, path)),
    )
    expect(sent.status, sent.text).toBe(201)
  }
  await indexed(node)
}, 1_200_000)

afterAll(() => Promise.all([node?.close(), upstream?.close()]))

function start(name: string, classPath: readonly string[]) {
  const all = ['target/classes', ...classPath].join(delimiter)
  const args = [...SHORT_LIVED, '-cp', all, `com.acme.${name}.Main`]
  return run('java', args, { cwd: join(company.released, name) })
}

/** Runs the applications with these jars in place of their own versions. */
async function crashingWith(jars: readonly string[]): Promise<string[]> {
  const crashing = []
  for (const name of NAMES) {
    const classPath = classPathOf(name).map(
      (old) => jars.find((jar) => artifactOf(jar) === artifactOf(old)) ?? old,
    )
    const isUser = classPath.some((jar) => jars.includes(jar))
    if (isUser && LINKAGE_ERROR.test((await start(name, classPath)).output)) crashing.push(name)
  }
  return crashing
}

/** Returns why each application is named. */
function reasonsIn({ dependents: { releases, thirdParty } }): Record<string, string> {
  const reasons = {}
  for (const { dependent, status } of releases) {
    const name = dependent.split(':')[1]
    const libraries = thirdParty.filter((it) => it.dependents.includes(dependent))
    const reason =
      status === 'unaffected' ? libraries.map((it) => it.library.split(':')[1]).join() : status
    if (reason && NAMES.includes(name)) reasons[name] = reason
  }
  return reasons
}

test('every application runs before any upgrade', async () => {
  for (const name of NAMES) expect(await start(name, classPathOf(name))).toMatchObject({ code: 0 })
}, 300_000)

test.each([
  [['money'], 6],
  [['money', 'money-json'], 5],
])(
  'a release of %j names exactly the applications that crash',
  async (modules, count) => {
    const jars = modules.map(nextJarOf)
    const crashing = await crashingWith(jars)
    expect(crashing).toHaveLength(count)
    const result = await node.json('diff', ...jars)
    const expected = Object.fromEntries(crashing.map((name) => [name, 'affected']))
    expect(reasonsIn(result.comparisons?.[0] ?? result)).toEqual({
      ...expected,
      agent: 'not-checked',
    })
  },
  300_000,
)

test.each(UPGRADES)(
  'an upgrade to %s names every application that crashes',
  async (library, crashing, others) => {
    expect(await crashingWith(await fetchJars([library]))).toEqual(crashing)
    const reasons = reasonsIn(await node.json('diff', library, '--from-used'))
    expect(Object.keys(reasons).sort()).toEqual([...crashing, ...Object.keys(others)].sort())
    for (const [name, caller] of Object.entries(others)) expect(reasons[name]).toContain(caller)
  },
  300_000,
)

test.each(PATCHES)(
  '%s %s to %s passes --fail-on',
  async (artifact, from, to) => {
    const [jar] = await fetchJars([`${artifact}:${to}`])
    const gate = (target, ...flags) =>
      node.run('diff', `${artifact}:${from}`, target, '--fail-on', ...flags)
    const accepted = ACCEPTED[artifact]
    expect(await gate(to, 'dependents')).toMatchObject({ exitCode: 0 })
    expect(await gate(jar, 'breaking')).toMatchObject({ exitCode: accepted ? 1 : 0 })
    if (accepted) expect((await gate(jar, 'breaking', '--ignore', accepted)).exitCode).toBe(0)
  },
  300_000,
)

test("Kotlin's internal declarations are API only with @PublishedApi", async () => {
  const { api } = await node.json('diff', nextJarOf('rules'))
  const names = api.breaking.map(({ className, memberId }) =>
    [className.split('.').at(-1), memberId?.split(':')[0]].join(' ').trim(),
  )
  expect(names.sort()).toEqual([
    'ApiEngineOld',
    'Facade apiInPartOld',
    'Rule apiCreateOld',
    'Rule apiInlinedOld',
    'Rule apiInlinedOld$default',
    'Rule getApiCountOld',
    'Rule getApiLimitOld',
    'Rule getApiLimitOld$annotations',
    'Rule$Companion apiCreateOld',
    'RulesKt apiOverloaded',
    'RulesKt apiWithdrawn',
  ])
})
