import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { defaultsOfInstallation } from '../../../../src/build-tools/maven-defaults.ts'
import { createProject } from '../../../system/clients/air-gap-projects.ts'
import { Publisher, Side } from './sides.ts'

let central: Publisher
let outside: Side
let inside: Side
let mavenHome: string

const tag = (path: string, ...content: string[]) =>
  path.split('/').reduceRight((inner, name) => `<${name}>${inner}</${name}>`, content.join(''))

const gav = (coordinates: string) =>
  coordinates
    .split(':')
    .map((part, at) => tag(['groupId', 'artifactId', 'version'][at], part))
    .join('')

const needs = (...all: string[]) =>
  tag('dependencies', ...all.map((it) => tag('dependency', gav(it))))

const POM = tag('packaging', 'pom')
const CLEAN = 'org.apache.maven.plugins:maven-clean-plugin'

function mavenCore(version: number): Promise<Buffer> {
  const zip = new ZipFile()
  const phases = ['clean', 'install', 'deploy'].map((name) =>
    tag(name, `org.apache.maven.plugins:maven-${name}-plugin:${version}:${name}`),
  )
  zip.addBuffer(Buffer.from(phases.join('')), 'META-INF/plexus/components.xml')
  zip.end()
  return buffer(zip.outputStream)
}

beforeAll(async () => {
  ;[central, outside, inside] = await Promise.all([Publisher.start(), Side.start(), Side.start()])
  await outside.json('repo', 'add', 'central', '--url', central.upstream.url)
  const bom = central.artifact(
    'org.had:bom:1',
    POM + tag('dependencyManagement', needs('org.x:managed:7')),
  )
  const lib = central.artifact('org.had:lib:1', needs('org.had:loser:1'))
  const boot = central.artifact(
    'org.had:boot-dependencies:1',
    POM +
      tag('properties', tag('loser.version', '1'), tag('unused.version', '1')) +
      tag(
        'dependencyManagement',
        needs('org.had:loser:${loser.version}', 'org.x:unused:${unused.version}'),
      ),
  )
  const loser = central.artifact('org.had:loser:1')
  await outside.record('site', bom.pom, boot.pom, lib.jar, loser.pom)
  await inside.import(await outside.export('site'))
  mavenHome = createProject({
    files: { 'bin/mvn': '', 'lib/maven-core-3.jar': await mavenCore(2) },
  })
})

afterAll(() => Promise.all([outside.stop(), inside.stop(), central.upstream.close()]))

async function wantedBy(files, side = inside) {
  const cwd = createProject({ files })
  const ran = await side.run(['mirror', 'wanted', '.'], {
    cwd,
    env: { PATH: join(mavenHome, 'bin') },
  })
  const lines = ran.stdout.match(/^[^#\n].*/gm) ?? []
  return { ...ran, cwd, lines, others: lines.filter((it) => !it.startsWith('org.apache.maven')) }
}

test('lists what all modules declare and the site lacks, and stores nothing', async () => {
  const configuration = tag(
    'configuration',
    tag('annotationProcessorPaths/path', gav('org.x:processor:${v}')),
    tag('protocArtifact', 'org.x:protoc:${v}:exe:${os.detected.classifier}'),
    tag('excludes/exclude', 'org.x:banned:1'),
  )
  const { lines, others, stderr } = await wantedBy({
    '.mvn/extensions.xml': tag('extensions/extension', gav('org.x:core:1')),
    '.mvn/maven.config': '-Drevision=5',
    'pom.xml': tag(
      'project',
      gav('com.acme:all:${revision}'),
      POM,
      tag('properties/v', '3'),
      tag('profiles/profile/modules/module', 'app'),
      tag(
        'dependencyManagement/dependencies/dependency',
        gav('org.had:bom:1'),
        tag('type', 'pom'),
        tag('scope', 'import'),
      ),
      tag('build/extensions/extension', gav('org.x:extension:1')),
    ),
    'app/pom.xml': tag(
      'project',
      tag('parent', gav('com.acme:all:${revision}')),
      tag('artifactId', 'app'),
      POM,
      needs('org.had:lib:1', 'org.x:managed', 'org.x:open:[1,)'),
      tag('profiles/profile', needs('org.x:profiled:${project.version}')),
      tag('build/plugins/plugin', gav('org.x:plugin:1'), needs('org.x:rules:1'), configuration),
    ),
  })
  expect(others).toEqual([
    'org.had:loser:1',
    'org.x:core:1',
    'org.x:extension:1',
    'org.x:managed:7',
    'org.x:plugin:1',
    'org.x:processor:3',
    'org.x:profiled:5',
    'org.x:protoc:exe:linux-x86_64:3',
    'org.x:rules:1',
  ])
  expect(lines).toContain(`${CLEAN}:2`)
  expect(stderr).toMatch(/no exact version.*\n {2}org.x:open\n$/)
  expect((await inside.json('mirror', 'wanted')).wanted).toEqual([])
})

test("one round brings what a missing parent manages, and the plugins of the wrapper's Maven", async () => {
  central.artifact('org.n:parent:1', POM + tag('dependencyManagement', needs('org.n:lib:2')))
  central.file('org/apache/maven/maven-core/9/maven-core-9.jar', await mavenCore(9))
  const expected = ['org.n:lib:2', `${CLEAN}:9`]
  const jars = expected.map((name) => central.artifact(name).jar)
  const files = {
    '.mvn/wrapper/maven-wrapper.properties':
      'distributionUrl=https://repo.example/org/apache/maven/apache-maven/9/apache-maven-9-bin.zip',
    'pom.xml': tag(
      'project',
      tag('parent', gav('org.n:parent:1')),
      gav('com.acme:app:1'),
      needs('org.n:lib'),
    ),
  }
  const { others, stdout, cwd } = await wantedBy(files)
  expect(others).toEqual(['org.n:lib', 'org.n:parent:1'])
  writeFileSync(join(cwd, 'list'), stdout)
  const fetched = await outside.run(['mirror', 'fetch', '--closure', 'site', join(cwd, 'list')])
  expect(fetched.exitCode, 'this upstream lacks the other plugins').toBe(1)
  await inside.import(await outside.export('site'))
  expect(await Promise.all(jars.map((jar) => inside.get(jar)))).toEqual(expected)
  expect((await wantedBy(files)).others).toEqual([])
})

test("names its organization's artifacts only on stderr, and blocked ones nowhere", async () => {
  await inside.json('block', 'io.github.acme:bad:1', '--reason', 'malware')
  const { others, stderr } = await wantedBy({
    'base/pom.xml': tag('project', gav('uk.co.sister:base:1'), POM),
    'pom.xml': tag(
      'project',
      tag('parent', gav('uk.co.sister:base:1'), tag('relativePath', 'base')),
      gav('io.github.acme.shop:app:1'),
      POM,
      needs(
        'io.github.acme.radar:api:1',
        'io.github.acme:bad:1',
        'io.github.other:lib:1',
        'uk.co.other:lib:1',
      ),
    ),
  })
  expect(others).toEqual(['io.github.other:lib:1', 'uk.co.other:lib:1'])
  expect(stderr).toMatch(/add its line by hand:\n {2}io.github.acme.radar:api:1\n$/)
})

test("a Gradle property that overrides a BOM's version lists the libraries that it changes", async () => {
  const { lines } = await wantedBy({
    'gradle.properties': 'unused.version=3\npatched=2',
    'build.gradle': `group = 'com.acme.shop'
      ext['loser.version'] = patched
      dependencyManagement { imports { mavenBom 'org.had:boot-dependencies:1' } }
      dependencies { implementation 'org.had:lib:1' }`,
  })
  expect(lines).toEqual(['org.had:loser:2'])
})

test("reads Gradle's version catalog and the coordinates in its scripts", async () => {
  const { lines, stderr } = await wantedBy({
    'gradle.properties': 'libVersion=4',
    'gradle/libs.versions.toml': `[versions]
      v = { strictly = "[1,3)", prefer = "2" }
      [libraries]
      a = { module = "org.g:a", version.ref = "v" }
      b = "org.g:b:1"
      managed = { group = "org.x", name = "managed" }
      [plugins]
      p = { id = "org.p", version = "1" }`,
    'build.gradle': `plugins { id 'org.q' version '2' }
      group = 'com.acme.shop' // it's ours
      def login = 'jo.doe:secret', url = 'https://example.org/*'
      dependencies {
        api platform('org.had:bom:1')
        api group: 'org.g', name: 'c', version: libVersion
        // api 'org.g:old:1'
        api 'com.acme.radar:api:1', 'com.acme.shop:app:1'
      }`,
    'app/build.gradle.kts': 'dependencies { implementation("org.g:d:$libVersion:linux@zip") }',
    'app/src/test/resources/sample/build.gradle': "api 'org.g:sample:1'",
  })
  expect(lines).toEqual([
    'org.g:a:2',
    'org.g:b:1',
    'org.g:c:4',
    'org.g:d:zip:linux:4',
    'org.p:org.p.gradle.plugin:1',
    'org.q:org.q.gradle.plugin:2',
    'org.x:managed:7',
  ])
  expect(stderr).toMatch(/:\n {2}com.acme.radar:api:1\n$/)
})

test('names what a project builds under, if a bundle has brought it through a proxy', async () => {
  const imports = (...all: string[]) =>
    tag(
      'dependencyManagement/dependencies',
      ...all.map((it) => tag('dependency', gav(it), tag('type', 'pom'), tag('scope', 'import'))),
    )
  const poms = [
    central.artifact('org.u:inner:1', POM),
    central.artifact('org.u:frame:1', POM + imports('org.u:inner:1')),
    central.artifact('org.u:blocked:1', POM),
  ]
  await outside.record('site', ...poms.map(({ pom }) => pom))
  await inside.import(await outside.export('site'))
  await inside.json('block', 'org.u:blocked:1', '--reason', 'old')
  await inside.client.send('PUT', '/repository/releases/net/secret/base/1/base-1.pom', {
    headers: { Authorization: `Bearer ${inside.server.token}` },
    body: tag('project', gav('net.secret:base:1'), POM, imports('org.u:frame:1')),
  })
  const { stdout } = await wantedBy({
    'pom.xml': tag(
      'project',
      gav('com.acme:app:1'),
      POM,
      imports('net.secret:base:1', 'org.u:inner:1', 'org.u:blocked:1', 'org.u:missing:1'),
      needs('org.had:lib:1'),
    ),
  })
  expect(stdout.match(/^#\w.*/gm)).toEqual([
    '#list=projects',
    '#under=org.u:frame:1',
    '#uses=org.had:lib:1',
  ])
  expect(stdout).not.toMatch(/secret|u:blocked/)
})

test('reads the default plugins of Maven 3.10 from their properties', async () => {
  const zip = new ZipFile()
  const versions = 'maven-clean-plugin=3.5.0\r\nmaven-install-plugin=3.2.0'
  zip.addBuffer(Buffer.from(versions), 'org/apache/maven/plugin-versions.properties')
  zip.end()
  const home = createProject({ files: { 'lib/maven-core-3.jar': await buffer(zip.outputStream) } })
  expect([...(await defaultsOfInstallation(home)).values()]).toEqual(['3.5.0', '3.2.0'])
})

test.each([
  [tag('modelVersion', '4.1.0'), ['org.x:web:1']],
  [tag('modelVersion', '4.1.0') + tag('subprojects'), []],
  [tag('modelVersion', '4.0.0'), []],
])('follows Maven 4 in discovering the subprojects of %s', async (head, expected) => {
  const { others } = await wantedBy({
    'pom.xml': tag('project', head, gav('com.acme:all:1'), POM),
    'web/pom.xml': tag('project', '<parent/>', tag('artifactId', 'web'), needs('org.x:web:1')),
    'docs/index.md': '',
  })
  expect(others).toEqual(expected)
})

test('warns about the modules and names that it cannot read', async () => {
  const modules = ['a\\${m}', 'gone'].map((name) => tag('module', name))
  const { others, stderr } = await wantedBy({
    'pom.xml': tag(
      'project',
      gav('com.acme:all:1'),
      tag('properties/m', 'b'),
      tag('modules', ...modules),
    ),
    'a/b/pom.xml': tag(
      'project',
      gav('com.acme:b:1'),
      needs('org.x:b:1', 'org.x:spark_${scala}:1', 'com.ACME:old:1'),
    ),
  })
  expect(others).toEqual(['org.x:b:1'])
  expect(stderr).toMatch(/gone cannot be read.*com.ACME:old:1.*org.x:spark_\$\{scala\}/s)
})

test.each([
  [{ 'build.sbt': '' }, 'is not a Maven or Gradle project'],
  [{ 'pom.xml': tag('project/modules/module', 'a'), 'a/pom.xml': '<project' }, 'not a valid POM'],
  [{ 'build.gradle': '', 'gradle/libs.versions.toml': '\n[oops' }, 'libs.versions.toml, line 2'],
  [{ 'build.gradle': "api 'org.g:a:1'" }, 'has no offline proxy'],
])('prints no list for %j outside', async (files, why) => {
  expect(await wantedBy(files, outside)).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: expect.stringContaining(why),
  })
})
