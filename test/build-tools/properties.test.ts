import { expect, test } from 'vitest'
import { logicalLines, parseProperties } from '../../src/base/properties.ts'
import { readEmbeddedProjects } from '../../src/build-tools/jar.ts'
import { temporaryDirectory, writeJar } from '../cli/fixture.ts'

test.each([
  ['a value that ends in a backslash', 'home=C:\\\\\nb=2', { home: 'C:\\', b: '2' }],
  ['a comment that ends in a backslash', '# in C:\\\nb=2', { b: '2' }],
  ['a continued line', 'a=1,\\\n   2\nb=2', { a: '1,2', b: '2' }],
  ['a continued line after an escaped backslash', 'a=\\\\\\\n  n', { a: '\\n' }],
  ['a backslash at the end of the file', 'a=1\\', { a: '1' }],
  ['a byte order mark', '\uFEFFa=1\n', { a: '1' }],
  ['escapes and each separator', 'a\\:b : \\u00fc\n\nc d\ne', { 'a:b': 'ü', c: 'd', e: '' }],
])('reads %s, with each kind of line end', (_title, text, entries) => {
  for (const lineEnd of ['\n', '\r\n', '\r']) {
    const bytes = Buffer.from(text.replaceAll('\n', lineEnd))
    expect(Object.fromEntries(parseProperties(bytes))).toEqual(entries)
  }
})

test.each(['\n', '\r\n'])('splits lines that end with %j, and loses no character', (lineEnd) => {
  const lines = ['  a=1,\\\n  2\n', '\n', '# in C:\\\n', 'long\\\n  key=C:\\\\\n', 'b']
  const expected = lines.map((line) => line.replaceAll('\n', lineEnd))
  expect(logicalLines(expected.join(''))).toEqual(expected)
})

test('the pom.properties of a jar may have a byte order mark, spaces and empty values', async () => {
  const jar = await writeJar(temporaryDirectory(), 'app.jar', {
    'META-INF/maven/org.acme/app/pom.properties': '\uFEFFversion=1.0 \r\ngroupId=\r\n',
  })
  expect((await readEmbeddedProjects(jar)).value).toEqual([
    { groupId: 'org.acme', artifactId: 'app', version: '1.0' },
  ])
})
