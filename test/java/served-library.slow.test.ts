import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, test } from 'vitest'
import { libraryFileNames } from '../../src/base/java-library.ts'
import { VERSION } from '../../src/base/program-version.disk.ts'
import { startNode } from '../backup/fixture.ts'
import { startServer } from '../support/fixture/server.ts'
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

const DIRECTORY = `dev/aether/aether-slice/${VERSION}`
const JAR = `${DIRECTORY}/${libraryFileNames(VERSION).jar}`

test('deploys it only for its own files in releases, again after a delete, and audits that', async () => {
  const node = await startNode()
  const deploys = async () => (await node.text('/api/v1/audit')).split('was missing').length - 1
  for (const path of [`snapshots/${JAR}`, `releases/${JAR.replace(/jar$/, 'module')}`]) {
    expect(await node.digest(`/repository/${path}`)).toBe(404)
  }
  expect(await node.digest('/repository/releases/dev/')).toBe(404)
  const served = await node.digest(`/repository/public/${JAR}`)
  if (!existsSync(LIBRARY_JAR)) return expect(await deploys()).toBe(0)
  await node.json('delete', `dev.aether:aether-slice:${VERSION}`)
  expect(await node.digest(`/repository/public/${JAR}`)).toBe(served)
  await expect.poll(deploys).toBe(2)
})

test('a server that has only served the library takes a restore', async () => {
  const node = await startNode()
  await node.digest(`/repository/public/${JAR}`)
  // This writes the download counts.
  await node.text('/api/v1/services/artifact-repo/usage?artifact=dev.aether:aether-slice')
  const begin = () =>
    node.send('PUT', '/api/v1/backup/restore?backup=20260101T000000000Z-5f1c0a9be247')
  const other = '/repository/releases/dev/aether/aether-slice/0.1/aether-slice-0.1.jar'
  await node.deploy(other, Buffer.from('deployed by a user'))
  expect(await (await begin()).text()).toContain('is not empty')
  await node.json('delete', 'dev.aether:aether-slice:0.1')
  const begun = await begin()
  expect(begun.ok, await begun.text()).toBe(true)
})

test.each(['lib/java', 'examples/order-system/place-order', 'examples/shipping'])(
  'the POM of %s names the library in the version of the program',
  (folder) => {
    const pom = readFileSync(join(import.meta.dirname, '../..', folder, 'pom.xml'), 'utf8')
    expect(/aether-slice<\/artifactId>\s*<version>([^<]+)/.exec(pom)?.[1]).toBe(VERSION)
  },
)
