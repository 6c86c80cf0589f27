import { expect, test } from 'vitest'
import { GradleMetadata } from '../../../src/maven/dependencies/gradle-metadata.ts'
import { listedClassPath } from '../../../src/maven/dependencies/listed-class-path.ts'
import { formatCoordinates } from '../../../src/maven/index.ts'
import { sourceOf } from './poms.ts'

const APP = { groupId: 'com.acme', artifactId: 'app', version: '7' }

function locked(...names) {
  return names.map((name) => `${name}=runtimeClasspath\n`).join('')
}

/** The repository has the jar of each POM whose packaging is not `pom`, unless it `lacksJar`. */
async function classPathOf(list, projects = {}) {
  const has = async ({ groupId, artifactId, version }) => {
    const { packaging, lacksJar } = projects[`${groupId}:${artifactId}:${version}`] ?? {}
    return packaging !== 'pom' && !lacksJar
  }
  const file = { name: 'gradle.lockfile', bytes: Buffer.from(list) }
  const resolved = await listedClassPath(APP, file, { ...sourceOf(projects), has })
  if (!resolved.ok) return resolved.error.detail
  const { jars, warnings } = resolved.value
  return [...jars.map(({ file }) => formatCoordinates(file)), ...warnings]
}

test('takes the listed versions, whatever the POMs say, and no BOM', async () => {
  const projects = {
    'com.acme:app:7': { dependencies: ['org.x:text:1'] },
    'org.x:text:1': { dependencies: ['org.x:lang:1', 'org.x:excluded:1'] },
    'org.x:bom:1': { packaging: 'pom' },
  }
  const list = locked('org.x:bom:1', 'org.x:lang:2', 'org.x:text:1')
  expect(await classPathOf(list, projects)).toEqual(['org.x:lang:2', 'org.x:text:1'])
  const asPowerShellWritesIt = Buffer.from(`\ufeff${list.replaceAll('\n', '\r\n')}`, 'utf16le')
  expect(await classPathOf(asPowerShellWritesIt, projects)).toHaveLength(2)
})

test('adds the modules of the build and the classifiers, which a lock file lacks', async () => {
  const projects = {
    'com.acme:app:7': { dependencies: ['com.acme:core:7', 'com.acme:fixtures:7 scope=test'] },
    'com.acme:core:7': { dependencies: ['com.acme:model:7', 'org.x:net:1'] },
    'org.x:net:1': { dependencies: ['org.x:epoll:1 classifier=linux'] },
  }
  expect(await classPathOf(locked('org.x:epoll:2', 'org.x:net:1'), projects)).toEqual([
    'com.acme:core:7',
    'com.acme:model:7',
    'org.x:epoll:2',
    'org.x:epoll:jar:linux:2',
    'org.x:net:1',
  ])
})

test('needs only the jar of a multiplatform library that Gradle has fetched', async () => {
  const projects = { 'org.x:http:5': { lacksJar: true } }
  const list = locked('org.x:http-jvm:5', 'org.x:http:5')
  expect(await classPathOf(list, projects)).toEqual(['org.x:http-jvm:5'])
})

test('warns of a list that is older than the POM', async () => {
  const projects = { 'com.acme:app:7': { dependencies: ['org.x:lang:3', 'org.x:new:1'] } }
  expect(await classPathOf(locked('org.x:lang:2'), projects)).toEqual([
    'org.x:lang:2',
    'gradle.lockfile has org.x:lang:2, but the POM declares 3. Check whether gradle.lockfile is out of date.',
    'gradle.lockfile is missing org.x:new, which the POM declares. Check whether gradle.lockfile is out of date.',
  ])
})

test.each([
  [locked('org.x:lang:1', 'org.x:lang:2'), 'multiple versions of org.x:lang (1 and 2)'],
  ['\n', 'gradle.lockfile is empty'],
  ['org.x:lang:1=compileClasspath', 'has no runtimeClasspath configuration'],
  ['org.x:lang:1\nlang-2.jar', 'gradle.lockfile, line 2'],
])('refuses %j', async (list, reason) => {
  expect(await classPathOf(list)).toContain(reason)
})

test.each([
  ['com.acme:app:7', true, /^it was built by Gradle.*classpath = "gradle.lockfile"$/],
  ['org.x:http:5', false, /^Gradle reads module metadata instead of the POM for org.x:http:5/],
  ['org.x:http:5', true, /^$/],
])("warns of Gradle's metadata for %s; Maven has packed it: %s", async (name, isOfMaven, text) => {
  const xml = '<!-- do_not_remove: published-with-gradle-metadata -->'
  const source = new GradleMetadata(sourceOf({ [name]: { xml } }))
  const http = { groupId: 'org.x', artifactId: 'http', version: '5' }
  await Promise.all([source.pom(APP), source.pom(http)])
  expect(source.warningsOf(APP, [http], isOfMaven).join()).toMatch(text)
})
