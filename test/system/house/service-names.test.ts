import { expect, test } from 'vitest'
import { readSources, type SourceFile } from './source.ts'

/** The folders that know a service by its descriptor alone. A blueprint has sections that name them. */
const GENERIC = /^src\/(platform(?!\/blueprint\/)|node)\//

/**
 * The bundled services, and the protocols that only they speak. Comments count too. `files` is an
 * everyday word, so it counts where it stands as a service does. S3 is left out: the node is a
 * client of it.
 */
const SERVICE_NAME = new RegExp(
  [
    /\b(artifact-repo|http-routing|caching)\b|redis|messaging|kafka/,
    /\b(services?\W+|service[\w.]*\([^)]*'|name [!=]== ')files\b|\bfiles\W? service\b/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'i',
)

/** It refuses a backup into the cluster's own `files`, which only that service's secret shows. */
const EXCEPTION = /^src\/node\/backup\/outside-store\.ts:\d+ names .*files/

/** The control key under which the placement of the caches is stored. */
const STORED_KEY = /^src\/platform\/state\/records\.ts:\d+ names caching/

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
  const isAllowed = (found: string) => EXCEPTION.test(found) || STORED_KEY.test(found)
  expect(serviceNames(files).filter((found) => !isAllowed(found))).toEqual([])
})

test.each([
  ['src/platform/a.ts', "name === 'caching'", 1],
  ['src/node/a.ts', 'const CACHING = 1', 1],
  ['src/platform/launch/a.ts', "env['REDIS_URL']", 1],
  ['src/node/a.ts', "env['MESSAGING_URL']", 1],
  ['src/node/a.ts', '// For Kafka clients.', 1],
  ['src/node/a.ts', "name === 'files'", 1],
  ['src/node/a.ts', "services.get('files')", 1],
  ['src/node/a.ts', "serviceSecretOf(key, 'files')", 1],
  ['src/node/a.ts', 'in [services.files]', 1],
  ['src/platform/a.ts', "join(home, 'files')", 0],
  ['src/bootstrap/a.ts', "'artifact-repo'", 0],
])('in %s, %s is found %i times', (path, text, count) => {
  expect(serviceNames([{ path, text }])).toHaveLength(count)
})
