import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { libraryFileNames } from '../../src/base/java-library.ts'
import { VERSION } from '../../src/node/program-version.ts'
import { startServer } from '../fixture/server.ts'
import { LIBRARY_JAR } from './fixture.ts'

test('a node serves the Java library once it is asked for, or says why it has none', async () => {
  const server = await startServer()
  const get = (path) => fetch(`${server.url}/repository/public/dev/aether/aether-slice/${path}`)
  expect((await get('0.0.1/aether-slice-0.0.1.jar')).status).toBe(404)
  expect((await fetch(`${server.url}/repository/releases/dev/`)).status).toBe(404)
  const names = Object.values(libraryFileNames(VERSION))
  const answers = await Promise.all(names.map((name) => get(`${VERSION}/${name}`)))
  if (existsSync(LIBRARY_JAR)) {
    for (const [at, name] of names.entries()) {
      const built = readFileSync(join(dirname(LIBRARY_JAR), name))
      expect(built.equals(await answers[at].bytes()), name).toBe(true)
    }
    expect(await (await get('maven-metadata.xml')).text()).toContain(`<release>${VERSION}<`)
  } else {
    expect(answers[0].status).toBe(404)
    expect(await answers[0].text()).toContain('built without a JDK')
  }
  await server.stop()
})

test.each(['lib/java', 'examples/order-system/place-order', 'examples/shipping'])(
  'the POM of %s names the library in the version of the program',
  (folder) => {
    const pom = readFileSync(join(import.meta.dirname, '../..', folder, 'pom.xml'), 'utf8')
    expect(/aether-slice<\/artifactId>\s*<version>([^<]+)/.exec(pom)?.[1]).toBe(VERSION)
  },
)
