import { expect, test } from 'vitest'
import { mentions } from '../../src/console/code/compare/mentions.ts'
import { dependencySnippets } from '../../src/console/developer/artifact/dependency-snippets.ts'
import { showSchema } from '../../src/console/developer/reference/openapi.ts'
import { TOOL_LABELS } from '../../src/console/developer/tool-labels.ts'
import { showRelativeTime } from '../../src/console/format.ts'

const textsOf = (more) =>
  dependencySnippets({ groupId: 'com.acme', artifactId: 'app', version: '1.0', ...more }).map(
    ({ text }) => text.replace(/\n */g, ''),
  )

test('declares a dependency for each build tool', () => {
  expect(textsOf({ packaging: 'bundle' })).toEqual([
    '<dependency><groupId>com.acme</groupId><artifactId>app</artifactId><version>1.0</version></dependency>',
    'implementation("com.acme:app:1.0")',
    "implementation 'com.acme:app:1.0'",
    'libraryDependencies += "com.acme" % "app" % "1.0"',
  ])
})

test('labels the build tools as the setup page does, since both store the selected label', () => {
  const snippets = dependencySnippets({ groupId: 'com.acme', artifactId: 'app', version: '1.0' })
  expect(snippets.map(({ label }) => label).sort()).toEqual(Object.values(TOOL_LABELS).sort())
})

const pomWith = (more) => ({ pom: { packaging: 'pom', dependencies: [], ...more } })

test.each([
  [
    'a BOM',
    pomWith({ managesVersions: true, dependencies: [{ scope: 'test' }] }),
    /^<dependencyManagement>.*<type>pom<\/type><scope>import<\/scope>/,
    'implementation(platform("com.acme:app:1.0"))',
  ],
  [
    'a POM that brings libraries',
    pomWith({ managesVersions: true, dependencies: [{ scope: 'compile' }] }),
    /^<dependency>.*<type>pom<\/type><\/dependency>/,
    'implementation("com.acme:app:1.0")',
  ],
  [
    'a parent that manages versions',
    { artifactId: 'app-parent', ...pomWith({ managesVersions: true }) },
    /^<parent>/,
    'implementation(platform("com.acme:app-parent:1.0"))',
  ],
  ['any other parent', pomWith({}), /^<parent>/, undefined],
  [
    'a distribution',
    { ...pomWith({}), files: [{ extension: 'pom' }, { extension: 'zip', classifier: 'bin' }] },
    /<type>zip<\/type><classifier>bin<\/classifier>/,
    'implementation("com.acme:app:1.0:bin@zip")',
  ],
  ['a war', { packaging: 'war' }, /<type>war</, 'implementation("com.acme:app:1.0@war")'],
  ['a Maven plugin', pomWith({ packaging: 'maven-plugin' }), /^<plugin>/, undefined],
  ['an archetype', { packaging: 'maven-archetype' }, /^mvn archetype:generate/, undefined],
  [
    'a Gradle plugin',
    { artifactId: 'com.acme.gradle.plugin', ...pomWith({}) },
    /^plugins {id\("com.acme"\) version "1.0"}$/,
    "plugins {id 'com.acme' version '1.0'}",
  ],
])('declares %s', (_, dependency, first, second) => {
  expect(textsOf(dependency)[0]).toMatch(first)
  expect(textsOf(dependency)[1]).toBe(second)
})

test.each([
  [[{ extension: 'jar', classifier: 'all' }], '"com.acme:app:1.0:all@jar"'],
  [[{ extension: 'pom' }, { extension: 'dll' }], '"com.acme:app:1.0@dll"'],
  [[{ extension: 'jar', classifier: 'all' }, { extension: 'jar' }], '"com.acme:app:1.0"'],
  [[{ extension: 'jar', classifier: 'sources' }, { extension: 'pom.asc' }], '"com.acme:app:1.0"'],
])('names a file that exists among %j', (files, notation) => {
  expect(textsOf({ files })[1]).toContain(notation)
  expect(textsOf({ files, upstream: 'https://repo.test' })[1]).toContain('"com.acme:app:1.0"')
})

test('knows libraries for Scala', () => {
  expect(textsOf({ artifactId: 'app_2.13' })[3]).toContain('"com.acme" %% "app" %')
})

test('keeps odd characters of a version from becoming code', () => {
  expect(textsOf({ version: `<&'"\${x}` })).toEqual([
    expect.stringContaining(`<version>&#60;&#38;'"\${x}</version>`),
    `implementation("com.acme:app:<&'\\"\\\${x}")`,
    `implementation 'com.acme:app:<&\\'"\${x}'`,
    `libraryDependencies += "com.acme" % "app" % "<&'\\"\${x}"`,
  ])
})

test('writes a schema that refers to itself', () => {
  const properties = {
    kinds: { type: 'array', items: { enum: ['a', 'b'] } },
    limit: { type: 'integer', default: 30 },
    parent: { $ref: '#/schemas/Node' },
  }
  const document = { schemas: { Node: { type: 'object', properties, required: ['kinds'] } } }
  expect(showSchema({ $ref: '#/schemas/Node' }, document)).toBe(
    '{\n  kinds: ("a" | "b")[]\n  limit?: integer = 30\n  parent?: the same as above\n}',
  )
})

test('puts a union in parentheses if it begins with an empty object', () => {
  const items = { anyOf: [{ type: 'object' }, { type: 'string' }] }
  expect(showSchema({ type: 'array', items }, {})).toBe('({} | string)[]')
})

test.each([
  [3_000, 'just now'],
  [-90_000, '90 s ago'],
  [-3 * 3_600_000, '3 h ago'],
  [45 * 86_400_000, 'in 45 d'],
  [-90 * 86_400_000, '3 months ago'],
  [-1_100 * 86_400_000, '3 years ago'],
])('shows a time %i ms from now as %s', (offsetMs, text) => {
  expect(showRelativeTime(offsetMs, 0)).toBe(text)
})

test("a comparison's filter finds a result by its label, and a name with its dashes", () => {
  const row = { answer: 'would-break', via: ['org.far:cash-api:1'] }
  const found = ['would break', 'cash-api', 'may break'].map((text) => mentions(row, text))
  expect(found).toEqual([true, true, false])
})
