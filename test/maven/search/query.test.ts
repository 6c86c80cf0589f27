import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { matchesWildcard } from '../../../src/maven/model/wildcard.ts'
import { parseQuery } from '../../../src/maven/search/query.ts'

const XML = `<!-- https://example.com/artifact/com.acme/app -->
<dependency>
  <exclusions><exclusion><groupId>x</groupId><artifactId>y</artifactId></exclusion></exclusions>
  <groupId> com.acme </groupId>\r
  <artifactId>app</artifactId>
  <version>1.2</version>
</dependency>`

test.each([
  'com.acme:app:1.2',
  '\ufeff com.acme:app:1.2\r\n',
  'com.acme:app:jar:1.2',
  'com.acme:app:jar:sources:1.2',
  'com.acme:app:1.2:sources@jar',
  '[INFO] |  +- com.acme:app:jar:1.2:compile',
  '+--- com.acme:app:1.2 (*)',
  'Could not find com.acme:app:1.2.',
  "implementation 'com.acme:app:1.2'",
  '// https://example.com/com.acme/app\ntestImplementation(platform("com.acme:app:1.2"))',
  'implementation(“com.acme:app:1.2”)',
  "compile group: 'com.acme', name: 'app', version: '1.2'",
  'app = { module = "com.acme:app", version = "1.2" }',
  'libraryDependencies += "com.acme" %% "app" % "1.2" % Test',
  'ivy"com.acme::app:1.2"',
  '<dependency org="com.acme" name="app" rev="1.2"/>',
  'pkg:maven/com.acme/app@1.2?type=jar',
  'https://repo.test/repository/public/com/acme/app/1.2/app-1.2.jar',
  'C:\\Users\\me\\.m2\\repository\\com\\acme\\app\\1.2\\app-1.2.pom',
  XML,
  XML.replaceAll('\n', ''),
])('reads the coordinates in %j', (text) => {
  const wanted = { groupId: 'com.acme', artifactId: 'app', version: '1.2' }
  expect(parseQuery(text)).toEqual({ kind: 'coordinates', ...wanted })
})

test.each([
  ['com.acme:', 'com.acme', '', undefined],
  [':app', '', 'app', undefined],
  ['com.acme:app:', 'com.acme', 'app', undefined],
  ['com.acme:app:1.+', 'com.acme', 'app', undefined],
  ['api "com.acme:app:$appVersion"', 'com.acme', 'app', undefined],
  ['"com.acme" % "app" % appVersion', 'com.acme', 'app', undefined],
  ['com.acme:app:1-20240102.030405-6', 'com.acme', 'app', '1-SNAPSHOT'],
  ['<artifactId>app</artifactId><version>\u0024{v}</version>', '', 'app', undefined],
  ['log4j-core:2.14.1', '', 'log4j-core', '2.14.1'],
  ['jakarta.inject-api:2.0', '', 'jakarta.inject-api', '2.0'],
  ['json:20240303', '', 'json', '20240303'],
  ['app:1-SNAPSHOT', '', 'app', '1-SNAPSHOT'],
  ['com.acme:2fa', 'com.acme', '2fa', undefined],
  ['junit:junit', 'junit', 'junit', undefined],
  ['log4j-1.2.17-sources.jar', '', 'log4j', '1.2.17'],
])('reads what there is of coordinates in %j', (text, groupId, artifactId, version) => {
  expect(parseQuery(text)).toEqual({ kind: 'coordinates', groupId, artifactId, version })
})

test.each([
  'com.acme.Cart',
  'import com.acme.Cart;',
  'import static com.acme.Cart.of;',
  'com/acme/Cart$Item.class',
  'Caused by: java.lang.NoClassDefFoundError: com/acme/Cart',
])('reads the class in %j', (text) => {
  const className = { name: 'cart', inPackage: 'com.acme' }
  expect(parseQuery(text)).toMatchObject({ kind: 'class', className })
})

test('reads checksums in any case, with a prefix or a file name', () => {
  const [sha1, sha256] = ['ab'.repeat(20), 'cd'.repeat(32)]
  expect(parseQuery(`${sha1.toUpperCase()}  app.jar`)).toEqual({ kind: 'checksum', hex: sha1 })
  expect(parseQuery(`sha256:${sha256}`)).toEqual({ kind: 'checksum', hex: sha256 })
  expect(parseQuery(`${sha1}a`).kind).toBe('words')
})

test('takes everything else as words', () => {
  expect(parseQuery(' Jackson  databind')).toEqual({
    kind: 'words',
    words: ['jackson', 'databind'],
  })
  expect(parseQuery('')).toEqual({ kind: 'words', words: [] })
})

test('reads any text', async () => {
  const piece = fc.constantFrom(
    ...'aA1.:/"\'%<>@$ \n-é',
    '<groupId>',
    'pkg:maven/',
    'name=',
    '.jar',
  )
  await fc.assert(
    fc.property(fc.string({ unit: piece, maxLength: 40 }), (text) => {
      expect(['words', 'class', 'coordinates']).toContain(parseQuery(text).kind)
    }),
  )
})

test('a star in a pattern of Nexus stands for any text', async () => {
  const textOf = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 6 })
  await fc.assert(
    fc.property(textOf('ab*'), textOf('ab'), (pattern, text) => {
      expect(matchesWildcard(pattern, text)).toBe(
        new RegExp(`^${pattern.replaceAll('*', '.*')}$`).test(text),
      )
    }),
    { numRuns: 1_000 },
  )
})
