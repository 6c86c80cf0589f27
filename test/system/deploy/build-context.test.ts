import { readFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from './tools.ts'

/** The rest of `lib/java` is build output. */
const JAVA_SOURCES = ['lib/java/pom.xml', 'lib/java/src']

const read = (name: string) => readFileSync(join(ROOT, name), 'utf8')

// npm omits a missing file without a warning.
test('a Docker build gets everything that a package contains', () => {
  const admitted = [...read('.dockerignore').matchAll(/^!(.*)/gm)].map(([, pattern]) => pattern)
  const isAdmitted = (file: string) =>
    admitted.some((pattern) => matchesGlob(file, `${pattern}{,/**}`))
  const { files } = JSON.parse(read('package.json'))
  const shipped = files.flatMap((path) => (path === 'lib/java' ? JAVA_SOURCES : path))
  expect(shipped.filter((path) => !isAdmitted(path))).toEqual([])
})
