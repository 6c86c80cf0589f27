import { expect, test } from 'vitest'
import { dependencySnippets } from '../../src/console/developer/artifact/dependency-snippets.ts'
import { showSchema } from '../../src/console/developer/reference/openapi.ts'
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

test('knows BOMs, plugins and libraries for Scala', () => {
  const [maven, kotlin] = textsOf({ packaging: 'pom' })
  expect(maven).toContain('<type>pom</type>')
  expect(kotlin).toBe('implementation(platform("com.acme:app:1.0"))')
  expect(textsOf({ packaging: 'maven-plugin' })[0]).toMatch(/^<plugin>/)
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

test.each([
  [3_000, 'just now'],
  [-90_000, '90 s ago'],
  [-3 * 3_600_000, '3 h ago'],
  [45 * 86_400_000, 'in 45 days'],
])('shows a time %i ms from now as %s', (offsetMs, text) => {
  expect(showRelativeTime(offsetMs, 0)).toBe(text)
})
