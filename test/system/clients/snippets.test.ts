import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { findCentral } from '../../../src/build-tools/maven-central.ts'
import { dependencySnippets } from '../../../src/console/developer/artifact/dependency-snippets.ts'
import { clientOf, fileOf } from '../../maven/advisories/osv/fixture.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { gradle } from './gradle.ts'
import { isInstalled, Maven, missingMaven } from './maven.ts'

const missing = missingMaven()
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'
if (missing !== undefined) console.log(`skipped: ${missing}, so no snippet is resolved`)

/** Each has the files that an earlier build has fetched besides the POM, if they matter. */
const LIBRARIES = {
  jar: ['org.slf4j:slf4j-api:2.0.17'],
  bundle: ['com.google.guava:failureaccess:1.0.1'],
  bom: ['com.fasterxml.jackson:jackson-bom:2.17.2'],
  bomByContent: ['org.springframework.boot:spring-boot-dependencies:3.5.0'],
  parent: ['org.sonatype.oss:oss-parent:9'],
  pomWithLibraries: ['org.apache.jena:apache-jena-libs:3.17.0'],
  war: ['org.jolokia:jolokia-war:1.7.2'],
  distribution: ['org.apache.maven.wrapper:maven-wrapper-distribution:3.3.2', '-bin.zip'],
  mavenPlugin: ['org.codehaus.mojo:build-helper-maven-plugin:3.6.0'],
  gradlePlugin: [
    'io.spring.dependency-management:io.spring.dependency-management.gradle.plugin:1.1.7',
  ],
}

/** The files that the snippets stand for. The BOMs choose the last two versions. */
const RESOLVED = [
  'slf4j-api-2.0.17.jar',
  'failureaccess-1.0.1.jar',
  'jena-core-3.17.0.jar',
  'jolokia-war-1.7.2.war',
  'maven-wrapper-distribution-3.3.2-bin.zip',
  'jackson-jr-objects-2.17.2.jar',
  'jspecify-1.0.0.jar',
]

const RECORDED = { timeout: 30_000 }

const MANAGED = ['com.fasterxml.jackson.jr:jackson-jr-objects', 'org.jspecify:jspecify']

describe.skipIf(missing !== undefined && !isRequired)('The snippets of real libraries', () => {
  const directory = temporaryDirectory()
  let server: Server
  let maven: Maven
  let snippets: { label: string; text: string }[]

  beforeAll(async () => {
    expect(missing).toBeUndefined()
    server = await startServer()
    maven = new Maven(directory, server.url)
    const node = clientOf(() => server.url, server.token)
    const central = await findCentral(process.env, server.url)
    await node.json('repo', 'add', 'central', '--url', central.value.url)
    const get = async (path) => {
      const { status, text } = await node.send('GET', path)
      expect(status, path).toBe(200)
      return text
    }
    /** Fetches a POM with its parents, as a build does, and returns what the console loads. */
    const describePom = async (name) => {
      await get(fileOf('public', name, '.pom'))
      const path = `/api/v1/artifacts/${name.replace(/:([^:]+)$/, '/versions/$1')}`
      // A fetched file is served before it is recorded.
      await vi.waitUntil(async () => (await node.send('GET', path)).status === 200, RECORDED)
      const { parent } = JSON.parse(await get(`${path}/pom`))
      if (parent !== undefined) await describePom(parent)
      return { ...JSON.parse(await get(path)), pom: JSON.parse(await get(`${path}/pom`)) }
    }
    const all = Object.values(LIBRARIES).map(async ([name, ending]) => {
      if (ending !== undefined) await get(fileOf('public', name, ending))
      return dependencySnippets(await describePom(name))
    })
    snippets = (await Promise.all(all)).flat()
  }, 300_000)

  afterAll(() => server.stop())

  const textsOf = (label, start) =>
    snippets.filter((it) => it.label === label && it.text.startsWith(start)).map(({ text }) => text)

  it('Maven resolves them', async () => {
    const imports = textsOf('Maven', '<dependencyManagement>').map((text) =>
      text.replace(/<\/?dependenc(?:yManagement|ies)>/g, ''),
    )
    const managed = MANAGED.map((name) => name.split(':')).map(
      ([group, artifact]) =>
        `<dependency><groupId>${group}</groupId><artifactId>${artifact}</artifactId></dependency>`,
    )
    const body = `${textsOf('Maven', '<parent>').join('')}
      <dependencyManagement><dependencies>${imports.join('')}</dependencies></dependencyManagement>
      <dependencies>${[...textsOf('Maven', '<dependency>'), ...managed].join('')}</dependencies>
      <build><plugins>${textsOf('Maven', '<plugin>').join('')}</plugins></build>`
    const project = maven.project({
      'pom.xml': maven.pom({ artifactId: 'user', version: '1', body }),
    })
    const settings = join(project, 'settings.xml')
    const mirror = `<mirror><id>node</id><mirrorOf>*</mirrorOf><url>${server.url}/repository/public</url></mirror>`
    writeFileSync(settings, `<settings><mirrors>${mirror}</mirrors></settings>`)
    const goals = [
      'build-helper:parse-version',
      'org.apache.maven.plugins:maven-dependency-plugin:2.8:build-classpath',
    ]
    const flags = ['-s', settings, '-gs', settings]
    const { code, output } = await maven.mvn(
      project,
      [...flags, ...goals],
      join(directory, 'local'),
    )
    expect(code, output).toBe(0)
    expect(output).toMatch(/build-helper(?:-maven-plugin)?:3\.6\.0/)
    const classPath = output.slice(output.indexOf('Dependencies classpath'))
    for (const file of RESOLVED) expect(classPath).toContain(file)
  })

  it.skipIf(!isInstalled('gradle-current', '--version') && !isRequired)(
    'so does Gradle',
    async () => {
      const repositories = `repositories { maven { url = '${server.url}/repository/public' } }`
      const label = 'Gradle (Groovy)'
      const project = maven.project({
        'settings.gradle': `pluginManagement { ${repositories} }`,
        'build.gradle': `${textsOf(label, 'plugins').join('\n')}
        apply plugin: 'java'
        ${repositories}
        dependencyManagement { applyMavenExclusions = false }
        dependencies {
          ${[...textsOf(label, 'implementation'), ...MANAGED.map((it) => `implementation '${it}'`)].join('\n')}
        }
        def files = configurations.runtimeClasspath
        task show { doLast { files.each { println it.name } } }`,
      })
      const { code, output } = await gradle(
        project,
        'show',
        join(directory, 'gradle'),
        'gradle-current',
      )
      expect(code, output).toBe(0)
      // Unlike Maven, Gradle takes the highest version that any BOM names.
      const files = RESOLVED.map((file) => file.replace('2.17.2', '2.19.0'))
      for (const file of files) expect(output).toContain(file)
    },
  )
})
