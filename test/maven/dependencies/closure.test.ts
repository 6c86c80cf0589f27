import { basename } from 'node:path'
import { expect, test } from 'vitest'
import { fetchClosure } from '../../../src/maven/dependencies/closure/closure.ts'

/** Artifacts are written as `name-version`, and all have the groupId `g`. */
function gavOf(name: string) {
  const [artifactId, version] = name.split('-')
  return { groupId: 'g', artifactId, version }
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

/** Every version exists. `contents` has the inside of its POM, or the variants of its module. */
async function closureOf(entry: string, contents, { boms = [], libraries = [] } = {}) {
  const fetched: string[] = []
  const contentOf = (path: string) => contents[basename(path).replace(/\.\w+$/, '')] ?? ''
  const repository = {
    async read(path: string) {
      fetched.push(basename(path))
      const content = contentOf(path)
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
  const site = { boms: boms.map(gavOf), libraries: libraries.map(gavOf) }
  const skipped = await fetchClosure([gavOf(entry)], site, repository)
  expect(new Set(fetched).size).toBe(fetched.length)
  const names = (ending: string) =>
    fetched
      .filter((it) => it.endsWith(ending))
      .map((it) => it.replace(ending, ''))
      .sort()
      .join(' ')
  return { jars: names('.jar'), poms: names('.pom'), skipped }
}

test('the nearest and the highest version get their jars, and losers only their POMs', async () => {
  const closure = await closureOf('a-1', {
    'a-1': needs('x-1', 'b-1', 'c-1', 't-1 <scope>test</scope>', 'o-1 <optional>true</optional>'),
    'b-1': `<parent>${xmlOf('p-1')}</parent>${needs('x-2', 'a-1')}`,
    'c-1': needs('x-3'),
    'x-2': needs('y-1'),
  })
  expect(closure).toEqual({
    jars: 'a-1 b-1 c-1 x-1 x-3',
    poms: 'a-1 b-1 c-1 p-1 x-1 x-2 x-3 y-1',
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
    'p-2': `${manages('x-2', 'unused-2')}<build><plugins>${plugins}</plugins></build>`,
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
  expect(poms).toBe('base-1 id.gradle.plugin-1 jvm-1 lib-1 x-1')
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
