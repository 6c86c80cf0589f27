import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { parseSelector } from '../../../../src/migration/nexus/content-selector.ts'
import { matchOfRegex } from '../../../../src/migration/nexus/path-patterns.ts'

test.each([
  ['format == "maven2"', [''], 'exact'],
  ['format == "npm" and path =~ "(?!x).*"', [], 'exact'],
  ['format == "maven2" and path =^ "/com/acme/"', ['com.acme'], 'exact'],
  [`path =^ '/com/acme'`, ['com.acme'], 'open-ended'],
  ['path =^ "com/acme/"', [], 'unknown'],
  ['path =~ "^/com/(a|b)(/.*)?$" or path == "/com/"', ['com.a', 'com.b'], 'exact'],
  ['path =~ "^(/|/org/|/org/lib/.*)$"', ['org.lib'], 'exact'],
  ['(path =^ "/a/" or path =^ "/b/") and path =^ "/a/c/"', ['a.c'], 'exact'],
  ['path =^ "/a/" or path =^ "/b/" and format == "raw"', ['a'], 'exact'],
  ['path =^ "/a/" and path != "/a/secret/1/secret-1.jar"', [], 'unknown'],
  ['path =^ "/a/" or coordinate.groupId == "b"', ['a'], 'unknown'],
  ['path =^ "/a/" and not (path =^ "/a/b/")', [], 'unknown'],
  ['path =^ "/a/" and path !~ ".*secret.*"', [], 'unknown'],
  ['path =~ "/com/acme/.*/public/.*"', [], 'unknown'],
  ['', [], 'unknown'],
])('the selector %s', (expression, directories, fit) => {
  expect(parseSelector(expression)).toEqual({ directories, fit })
})

test('an expression matches all below its directories, and nothing else if they fit exactly', async () => {
  const pieces = '/ /a /b a b .* .+ ( ) (?: )? | ^ $ \\/ . ? * (/a|/b) (/.*)? /.* /a/.*'.split(' ')
  const files = ['a', 'b', 'ab', 'a/a', 'a/b', 'b/a', 'a/ab', 'a/b/a'].map((it) => `/${it}/1/x.jar`)
  const expression = fc.array(fc.constantFrom(...pieces), { minLength: 1, maxLength: 5 })
  const property = fc.property(expression, (parts) => {
    const regex = compiled(parts.join(''))
    fc.pre(regex !== undefined)
    const { directories, fit } = matchOfRegex(parts.join(''))
    const prefixes = directories.map((it) => (it === '' ? '/' : `/${it.replaceAll('.', '/')}/`))
    for (const file of files) {
      const isBelow = prefixes.some((prefix) => file.startsWith(prefix))
      if (isBelow || fit === 'exact') expect(regex.test(file), file).toBe(isBelow)
    }
  })
  await fc.assert(property, { numRuns: 3_000 })
})

function compiled(source: string): RegExp | undefined {
  try {
    return new RegExp(`^(?:${new RegExp(source).source})$`)
  } catch {
    return undefined
  }
}
