import { expect, test } from 'vitest'
import { readSources, type SourceFile } from './source.ts'

/** The folders that know a service by its descriptor alone. A blueprint has sections that name them. */
const GENERIC = /^src\/(platform(?!\/blueprint\/)|node)\//

/** The bundled services, and the protocol that one of them speaks. Comments count too. */
const SERVICE_NAME = /\b(artifact-repo|http-routing|caching)\b|redis/i

function serviceNames(files: readonly SourceFile[]): string[] {
  return files
    .filter(({ path }) => GENERIC.test(path))
    .flatMap(({ path, text }) =>
      text.split('\n').flatMap((line, at) => {
        const name = SERVICE_NAME.exec(line)?.[0]
        return name === undefined ? [] : `${path}:${at + 1} names ${name}`
      }),
    )
}

test('platform and node name no service', () => {
  const files = readSources('src')
  expect(files.filter(({ path }) => GENERIC.test(path)).length).toBeGreaterThan(100)
  expect(serviceNames(files)).toEqual([])
})

test.each([
  ['src/platform/a.ts', "name === 'caching'", 1],
  ['src/node/a.ts', 'const CACHING = 1', 1],
  ['src/platform/launch/a.ts', "env['REDIS_URL']", 1],
  ['src/bootstrap/a.ts', "'artifact-repo'", 0],
  ['src/compat/a.ts', "'http-routing'", 0],
])('in %s, %s is found %i times', (path, text, count) => {
  expect(serviceNames([{ path, text }])).toHaveLength(count)
})
