import { basename } from 'node:path'
import { expect, test } from 'vitest'
import { fetchClosure } from '../../../src/maven/dependencies/closure/closure.ts'
import {
  compareGradleVersions,
  gradleRangeOf,
} from '../../../src/maven/dependencies/closure/gradle-versions.ts'

/** Artifacts are written as `name-version`, with the groupId `g`, or as coordinates. */
function gavOf(name: string) {
  const [groupId, artifactId, version = ''] = name.includes(':')
    ? name.split(':')
    : ['g', ...name.split('-')]
  return { groupId, artifactId, version }
}

function xmlOf(name: string): string {
  return Object.entries(gavOf(name))
    .map(([key, value]) => `<${key}>${value}</${key}>`)
    .join('')
}

/** A name may be followed by a space and further elements. */
function needs(...names: string[]): string {
  const elements = names.map((it) => `<dependency>${it.replace(/\S+/, xmlOf)}</dependency>`)
  return `<dependencies>${elements.join('')}</dependencies>`
}

const POM = '<packaging>pom</packaging>'
const POM_OF_MODULE = `<!-- published-with-gradle-metadata --><parent>${xmlOf('base-1')}</parent>`
const manages = (...names) =>
  `${POM}<dependencyManagement>${needs(...names)}</dependencyManagement>`
const requires = (module, version) => ({ group: 'g', module, version: { requires: version } })

/** `contents` has the inside of a POM, the variants of a module, or false for a missing version. */
async function closureOf(
  entries: string,
  contents,
  { boms = [], libraries = [], attachments = [], kind, under = [], uses = [], file } = {},
) {
  const fetched: string[] = []
  const contentOf = (path: string) => contents[basename(path).replace(/\.\w+$/, '')] ?? ''
  const repository = {
    read(path: string) {
      fetched.push(basename(path))
      return repository.peek(path)
    },
    readInJar: async (path) => Buffer.from(contents[basename(path)] ?? ''),
    async peek(path: string) {
      const content = contentOf(path)
      if (content === false) return undefined
      if (content instanceof Error) throw content
      if (path.endsWith('.xml')) return Buffer.from(content)
      if (path.endsWith('.module')) return Buffer.from(JSON.stringify({ variants: content }))
      const body = Array.isArray(content) ? POM_OF_MODULE : content
      return Buffer.from(`<project>${body}</project>`)
    },
    async fetch(path: string) {
      if (String(contentOf(path)).includes(POM)) return undefined
      fetched.push(basename(path))
      return true
    },
  }
  const site = {
    boms: boms.map(gavOf),
    libraries: libraries.map(gavOf),
    attachments,
  }
  const list = {
    entries: entries.split(' ').map((name) => ({ ...gavOf(name), ...file })),
    kind,
    under: under.map(gavOf),
    uses: uses.map(gavOf),
  }
  const { skipped, lines } = await fetchClosure(list, site, repository)
  expect(new Set(fetched).size).toBe(fetched.length)
  const names = (ending: string) =>
    fetched
      .filter((it) => it.endsWith(ending))
      .map((it) => it.replace(ending, ''))
      .sort()
      .join(' ')
  return { jars: names('.jar'), poms: names('.pom'), executables: names('.exe'), skipped, lines }
}

test('the nearest and the highest version get their jars, and losers only their POMs', async () => {
  const closure = await closureOf('a-1', {
    'a-1': needs('x-1', 'b-1', 'c-1', 't-1 <scope>test</scope>', 'o-1 <optional>true</optional>'),
    'b-1': `<parent>${xmlOf('p-1')}</parent>${needs('x-2', 'a-1')}`,
    'c-1': needs('x-3'),
    'x-2': needs('y-1'),
  })
  expect(closure).toMatchObject({
    jars: 'a-1 b-1 c-1 x-1 x-3',
    poms: 'a-1 b-1 c-1 p-1 x-1 x-2 x-3 y-1',
    executables: '',
    skipped: [],
  })
})

test('an exclusion holds only if every path has it', async () => {
  const without = (...names) =>
    `<exclusions>${names.map((it) => `<exclusion>${xmlOf(it)}</exclusion>`).join('')}</exclusions>`
  const { jars } = await closureOf('a-1', {
    'a-1': needs(`c-1 ${without('x-1', 'y-1')}`, `b-1 ${without('y-1')}`),
    'b-1': needs('c-1'),
    'c-1': needs('x-1', 'y-1'),
  })
  expect(jars).toBe('a-1 b-1 c-1 x-1')
})

test('an entry is resolved alone, under each BOM, and under two together', async () => {
  const contents = {
    'a-1': needs('x-2'),
    'x-1': needs('y-1'),
    'first-1': manages('x-1', 'unused-1'),
    'second-1': manages('y-2'),
  }
  const { jars } = await closureOf('a-1', contents, { boms: ['first-1', 'second-1'] })
  expect(jars).toBe('a-1 x-1 x-2 y-1 y-2')
})

test("a parent brings the site's libraries and plugins in its versions", async () => {
  const plugins = `<plugin>${xmlOf('tool-2')}</plugin><plugin>${xmlOf('other-2')}</plugin>`
  const contents = {
    'p-2': `${manages('x-2', 'unused-2')}<build><pluginManagement><plugins>${plugins}</plugins></pluginManagement></build>`,
    'tool-2': `<packaging>maven-plugin</packaging>${needs('o-1 <optional>true</optional>')}`,
  }
  expect(await closureOf('p-2', contents, { libraries: ['x-1', 'tool-1'] })).toMatchObject({
    jars: 'o-1 plexus-utils-1.1 tool-2 x-2',
    skipped: [],
  })
})

test('a plugin marker leads through modules to the JVM variants only', async () => {
  const at = (usage, platform, module) => ({
    attributes: { 'org.gradle.usage': usage, 'org.jetbrains.kotlin.platform.type': platform },
    'available-at': { group: 'g', module, version: '1' },
  })
  const urls = ['jvm-1-gradle8.jar', '../2/jvm-2.jar', '../../secret/1/secret-1.jar']
  const { jars, poms } = await closureOf('id.gradle.plugin-1', {
    'id.gradle.plugin-1': POM + needs('lib-1'),
    'lib-1': [
      at('java-api', 'jvm', 'jvm'),
      at('kotlin-api', 'js', 'js'),
      at('java-api', 'androidJvm', 'android'),
    ],
    'jvm-1': [
      { files: urls.map((url) => ({ url })), dependencies: [requires('x', '1')] },
      { attributes: { 'org.gradle.category': 'documentation' }, files: [{ url: 'jvm-1-doc.jar' }] },
    ],
  })
  expect(jars).toBe('jvm-1-gradle8 jvm-2 x-1')
  expect(poms).toBe('base-1 id.gradle.plugin-1 jvm-1 jvm-2 lib-1 x-1')
})

test("a module's platform supplies versions, and raises the site's libraries", async () => {
  const platform = { ...requires('bom', '2'), attributes: { 'org.gradle.category': 'platform' } }
  const contents = {
    'a-2': [{ dependencies: [platform, requires('x')] }],
    'bom-2': manages('x-2', 'used-2', 'newer-2', 'unused-2'),
  }
  const { jars, poms } = await closureOf('a-2', contents, { libraries: ['used-1', 'newer-3'] })
  expect(jars).toBe('a-2 used-2 x-2')
  expect(poms).toBe('a-2 base-1 bom-2 newer-2 used-2 x-2')
})

test('ranges, relocations and the profiles of old and new JDKs are followed', async () => {
  const on = (jdk, name) =>
    `<profile><activation><jdk>${jdk}</jdk></activation>${needs(name)}</profile>`
  const versions = [1, 2, 3].map((it) => `<version>${it}</version>`).join('')
  const { jars, skipped } = await closureOf('a-1', {
    'a-1': `${needs('r-[1,3)', 'old-1', 'u-${u}')}<profiles>${on('1.8', 'j-8')}${on('[9,)', 'j-9')}</profiles>`,
    'old-1': `${POM}<distributionManagement><relocation>${xmlOf('new-1')}</relocation></distributionManagement>`,
    'maven-metadata': `<metadata><versioning><versions>${versions}</versions></versioning></metadata>`,
  })
  expect(jars).toBe('a-1 j-8 j-9 new-1 r-2')
  expect(skipped).toMatchObject([{ name: 'g:u:${u}', kind: 'unresolvable' }])
})

test('a dependency may have the version of Maven that its plugin requires', async () => {
  const pom = `<prerequisites><maven>3</maven></prerequisites>${needs('x-${project.prerequisites.maven}')}`
  expect(await closureOf('a-1', { 'a-1': pom })).toMatchObject({ jars: 'a-1 x-3', skipped: [] })
})

test('an outage fails the closure, instead of counting as a missing file', async () => {
  const contents = { 'a-1': needs('b-1'), 'b-1': new Error('down') }
  await expect(closureOf('a-1', contents)).rejects.toThrow('down')
})

test("an entry without a version takes that of the list's BOM, and never another", async () => {
  const contents = { 'bom-1': manages('x-2', 'unused-1'), 'old-1': manages('y-1') }
  expect(await closureOf('x y bom-1', contents, { boms: ['old-1'] })).toMatchObject({
    jars: 'x-2',
    skipped: [{ name: 'g:y', kind: 'unresolvable' }],
  })
})

test('a parent brings the plugins that its children run, but a BOM does not', async () => {
  const plugin = `<plugin>${xmlOf('tool-1')}${needs('rules-1')}</plugin>`
  const pom = `${POM}<build><plugins>${plugin}</plugins></build>`
  expect((await closureOf('p-1', { 'p-1': pom })).jars).toBe('rules-1 tool-1')
  expect((await closureOf('bom-1', { 'bom-1': pom })).jars).toBe('')
})

test.each([{ extension: 'zip', classifier: 'bin' }, { extension: 'zip' }, { classifier: 'all' }])(
  'a distribution %o does not bring the plugins that have built it',
  async (file) => {
    const contents = {
      'p-1': `${POM}<build><plugins><plugin>${xmlOf('tool-1')}</plugin></plugins></build>`,
    }
    expect((await closureOf('p-1', contents, { file })).jars).not.toContain('tool-1')
    expect((await closureOf('p-1', contents, { file: { extension: 'pom' } })).jars).toBe('tool-1')
  },
)

test("a parent's profile brings its plugins, unless it needs a flag", async () => {
  const profiles = ['user.home', '!skip', 'release'].map(
    (name, at) => `<profile><activation><property><name>${name}</name></property></activation>
      <build><plugins><plugin>${xmlOf(`tool-${at}`)}</plugin></plugins></build></profile>`,
  )
  const { jars } = await closureOf('p-1', {
    'p-1': `${POM}<profiles>${profiles.join('')}</profiles>`,
  })
  expect(jars).toBe('tool-0 tool-1')
})

test('a newer version gets the companions and classifiers of the older one', async () => {
  const site = {
    libraries: ['tool-1', 'agent-1', 'dropped-1', 'unrelated-5'],
    attachments: [{ ...gavOf('agent-1'), classifier: 'runtime', extension: 'jar' }],
  }
  expect(await closureOf('tool-2', { 'dropped-2': false }, site)).toMatchObject({
    jars: 'agent-2 agent-2-runtime tool-2',
    skipped: [],
  })
})

test.each([
  ['org.apache.maven.plugins:maven-failsafe-plugin:3', 'surefire-junit-platform-3'],
  ['junit:junit:4', 'surefire-junit4-2'],
  ['org.junit.platform:junit-platform-engine:6', 'junit-platform-launcher-6'],
  ['org.jetbrains.kotlin:kotlin-gradle-plugin:2', 'kotlin-build-tools-impl-2'],
  ['io.quarkus:quarkus-rest:3', 'quarkus-rest-deployment-3 quarkus-rest-kotlin-3'],
  ['com.google.protobuf:protoc:4', 'protoc-4-windows-x86_64'],
])('the first use of %s brings %s', async (entry, companion) => {
  const contents = {
    'quarkus-rest-3': needs('io.quarkus:quarkus-rest-kotlin:3 <optional>true</optional>'),
  }
  const libraries = ['org.apache.maven.plugins:maven-surefire-plugin:2']
  const { jars, executables } = await closureOf(entry, contents, { libraries })
  expect(jars + executables).toContain(companion)
})

test('native jars come for Linux, Windows and macOS', async () => {
  const on = (family) =>
    `<profile><activation><os><family>${family}</family></os></activation><properties><s>${family}</s></properties></profile>`
  const { jars, skipped } = await closureOf('a-1', {
    'a-1': needs('b-1', 'n-1 <classifier>${os.detected.classifier}</classifier>'),
    'b-1': `${needs('${s}-1')}<profiles>${['windows', 'unix', 'mac'].map(on).join('')}</profiles>`,
  })
  const expected = ['mac-1', 'unix-1', 'windows-1', 'n-1-osx-aarch_64', 'n-1-windows-x86_64']
  expect([jars.split(' '), skipped]).toEqual([expect.arrayContaining(expected), []])
})

test("a range brings both Maven's and Gradle's choice", async () => {
  const versions = ['1.9', '2-beta'].map((it) => `<version>${it}</version>`).join('')
  const { jars } = await closureOf('a-1', {
    'a-1': needs('r-[1,2)'),
    'maven-metadata': `<metadata><versioning><versions>${versions}</versions></versioning></metadata>`,
  })
  expect(jars).toBe('a-1 r-1.9 r-2-beta')
})

test.each([
  [['4'], [], 'r-3'],
  [['4'], ['[3,4)'], 'r-2'],
])('a range leaves out what its module (%j) or another (%j) rejects', async (own, other, jar) => {
  const versions = [1, 2, 3, 4].map((it) => `<version>${it}</version>`).join('')
  const rejecting = (version) => ({ group: 'g', module: 'r', version })
  const { jars } = await closureOf('a-1', {
    'a-1': [{ dependencies: [rejecting({ requires: '[1,)', rejects: own }), requires('b', '1')] }],
    'b-1': [{ dependencyConstraints: [rejecting({ rejects: other })] }],
    'maven-metadata': `<metadata><versioning><versions>${versions}</versions></versioning></metadata>`,
  })
  expect(jars).toBe(`a-1 ${jar}`)
})

test("Gradle's versions have their own order and brackets", () => {
  const ascending = '1-dev 1-M1 1-alpha 1-jre 1-RC1 1.Final 1-sp 1 1.0 1.2 1.10'.split(' ')
  expect(ascending.toReversed().sort(compareGradleVersions)).toEqual(ascending)
  expect(ascending.filter(gradleRangeOf(']1, 1.10['))).toEqual(['1.0', '1.2'])
})

test("the version that wins only on Gradle's compile class path gets its jar", async () => {
  const variant = (usage, version) => ({
    attributes: { 'org.gradle.usage': usage },
    dependencies: [requires('y', version)],
  })
  const { jars } = await closureOf('a-1', {
    'a-1': needs('x-2 <scope>runtime</scope>', 'b-1', 'm-1'),
    'b-1': needs('x-1'),
    'm-1': [variant('java-api', '1'), variant('java-runtime', '2')],
  })
  expect(jars).toBe('a-1 b-1 m-1 x-1 x-2 y-1 y-2')
})

test("a list is resolved under its projects' BOMs, which it does not request", async () => {
  const contents = {
    'a-1': needs('x-9'),
    'ours-1': manages('x-2', 'unused-1'),
    'company-1': manages('x-3'),
  }
  const site = { boms: ['company-1'], under: ['ours-1'] }
  expect(await closureOf('a-1', contents, { ...site, kind: 'projects' })).toMatchObject({
    jars: 'a-1 x-2 x-3 x-9',
    poms: 'a-1 x-2 x-3 x-9',
  })
})

test("a new BOM brings what the list's projects use, and not the rest of the site", async () => {
  const contents = { 'bom-2': manages('x-2', 'y-2'), 'lib-1': needs('x-1') }
  const site = { kind: 'projects', libraries: ['x-1', 'y-1'], uses: ['lib-1'] }
  expect(await closureOf('bom-2', contents, site)).toMatchObject({ jars: 'x-2', poms: 'bom-2 x-2' })
})

test('a BOM of the projects that is not available is reported', async () => {
  const { skipped } = await closureOf('a-1', { 'gone-1': false }, { under: ['gone-1'] })
  expect(skipped).toMatchObject([{ name: 'g:gone:1', kind: 'missing' }])
})

test("other lists guess a limited number of the site's libraries", async () => {
  const names = Array.from({ length: 300 }, (_, at) => `x${at}`)
  const contents = { 'bom-2': manages(...names.map((name) => `${name}-2`)) }
  const { jars } = await closureOf('bom-2', contents, { libraries: names.map((it) => `${it}-1`) })
  expect(jars.split(' ')).toHaveLength(250)
})

test('an optional feature comes only if its capability is requested', async () => {
  const feature = (name, module) => ({
    capabilities: [{ group: 'g', name }],
    dependencies: [requires(module, '1')],
  })
  const asking = { ...requires('lib', '1'), requestedCapabilities: [{ name: 'lib-json' }] }
  const contents = {
    'lib-1': [feature('lib', 'core'), feature('lib-json', 'json'), feature('lib-db', 'db')],
    'a-1': [{ dependencies: [requires('lib', '1'), asking] }],
  }
  expect((await closureOf('lib-1', contents)).jars).toBe('core-1 lib-1')
  expect((await closureOf('a-1', contents)).jars).toBe('a-1 core-1 json-1')
})

test.each([
  ['org.jacoco:org.jacoco.agent:1', 'org.jacoco.ant-1'],
  ['net.sourceforge.pmd:pmd-java:7', 'pmd-ant-7'],
  ['org.apache.groovy:groovy:5', 'groovy-groovydoc-5'],
  ['org.scala-lang:scala3-library_3:3', 'scala3-sbt-bridge-3'],
  ['org.scala-lang:scala-library:2', 'scala-compiler-2'],
])('the entry %s brings %s, but a library that depends on it does not', async (entry, tool) => {
  expect((await closureOf(entry, {})).jars).toContain(tool)
  expect((await closureOf('a-1', { 'a-1': needs(entry) })).jars).not.toContain(tool)
})

test("Scala's compiler brings its test dependencies, and Zinc its bridge", async () => {
  const contents = { 'scala3-compiler_3-3': needs('t-1 <scope>test</scope>'), 't-1': needs('u-1') }
  const entries = 'org.scala-lang:scala3-library_3:3 org.scala-sbt:zinc_2.13:1'
  const { jars } = await closureOf(entries, contents)
  expect(jars).toContain('t-1 u-1')
  expect(jars).toContain('compiler-bridge_2.13-1-sources')
})

test('Surefire brings the engines in the version that its jar names, if any', async () => {
  const entry = 'org.apache.maven.plugins:maven-surefire-plugin:3'
  const { jars } = await closureOf(entry, { 'maven-surefire-common-3.jar': 'junit.version=5\n' })
  expect(jars).toMatch(/junit-jupiter-engine-5 junit-vintage-engine-5 .*testng-engine-1.1.0/)
  expect((await closureOf(entry, {})).jars).not.toContain('engine')
})

test('every version knows the lines that have brought it', async () => {
  const contents = { 'a-1': needs('x-1'), 'b-1': needs('x-1', 'y-1'), 'bom-1': manages('b-1') }
  const { lines } = await closureOf('a-1 b bom-1', contents)
  expect([lines.get('g:x:1'), lines.get('g:y:1')]).toEqual([['g:a:1', 'g:b'], ['g:b']])
})

test('a BOM that depends on its whole stack brings only the entries that it manages', async () => {
  const stack = Array.from({ length: 40 }, (_, at) => `x${at}-1`)
  const contents = { 'stack-1': manages(...stack) + needs(...stack, 't-1 <scope>test</scope>') }
  expect(await closureOf('stack-1 x7', contents)).toMatchObject({ jars: 'x7-1', skipped: [] })
  expect((await closureOf('stack-1', contents)).jars).toContain('x39-1')
})

test("a parent brings the managed plugins that an extension's lifecycle runs", async () => {
  const plugins = ['tool-1', 'shade-2', 'other-2'].map((it) => `<plugin>${xmlOf(it)}</plugin>`)
  const { jars } = await closureOf('p-1 tool', {
    'p-1': `${POM}<build><pluginManagement><plugins>${plugins.join('')}</plugins></pluginManagement></build>`,
    'tool-1.jar': '<package>g:tool:jar,\n g:shade:shade</package>',
  })
  expect(jars).toBe('shade-2 tool-1')
})
