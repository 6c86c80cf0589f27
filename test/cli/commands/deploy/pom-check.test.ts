import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { pomOf } from '../../../maven/dependencies/poms.ts'
import { aether, descriptor, startServer, temporaryDirectory, writeJar } from '../../fixture.ts'

const CHILD = pomOf('g:app:1', { parent: 'g:root:1', dependencies: ['g:lib'] })
const ROOT = pomOf('g:root:1', { packaging: 'pom', managed: ['g:lib:1'] })
const STORED = '/repository/releases/g/app/1/app-1.pom'

async function prepare(pom: string) {
  const [server, cwd] = [await startServer(), temporaryDirectory()]
  const entries = { ...descriptor('g', 'app', '1'), 'META-INF/maven/g/app/pom.xml': pom }
  await writeJar(cwd, 'app-1.jar', entries)
  writeFileSync(join(cwd, 'pom.xml'), ROOT)
  const deploy = (files = ['app-1.jar'], options = {}) =>
    aether(['deploy', ...files, '--server', server.url], { cwd, ...options })
  return { server, deploy }
}

test.each([
  [CHILD, 'no repository has the parent g:root:1'],
  [pomOf('g:app:1', { imports: ['g:bom:1'] }), 'no repository has the BOM g:bom:1'],
])('a script needs a flag for a POM that the server cannot complete (%#)', async (pom, reason) => {
  const { server, deploy } = await prepare(pom)
  const { exitCode, stderr } = await deploy()
  expect([exitCode, server.files.size]).toEqual([1, 0])
  expect(stderr).toContain(reason)
  expect(stderr).toContain('--allow-missing-parent')
  expect((await deploy(['app-1.jar', '--allow-missing-parent'])).exitCode).toBe(0)
  expect(server.files.has(STORED)).toBe(true)
})

test("a large publisher's parent needs the flag only if the server lists its other versions", async () => {
  const { server, deploy } = await prepare(pomOf('g:app:1', { parent: 'org.apache:apache:999' }))
  const list = '/repository/public/org/apache/apache/maven-metadata.xml'
  const versions = '<versioning><versions><version>1</version></versions></versioning>'
  server.files.set(list, Buffer.from(`<metadata>${versions}</metadata>`))
  expect((await deploy()).exitCode).toBe(1)
  server.files.delete(list)
  expect(await deploy()).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('parent') })
})

test.each([
  [pomOf('g:app:1', { parent: `g:root:\${revision}` }), 'flatten-maven-plugin'],
  [pomOf('g:app:1', { dependencies: ['g:lib'] }), 'its dependency g:lib has no version'],
  [pomOf('g:app:1', { dependencies: [`g:lib:\${lib}`] }), `g:lib, \${lib}, uses a property`],
  ['<project><parent/><artifactId>app</artifactId></project>', '<parent> is missing coordinates'],
  [pomOf('g:app:1').replace('>4.0.0<', '>4.1.0<'), 'modelVersion 4.1.0'],
])('a script gets a warning with the way out, and succeeds (%#)', async (pom, reason) => {
  const { server, deploy } = await prepare(pom)
  const { exitCode, stderr } = await deploy()
  expect([exitCode, server.files.has(STORED)]).toEqual([0, true])
  expect(stderr).toContain(reason)
  expect(stderr).toContain('--pom')
})

test('on a terminal nothing is stored without a yes', async () => {
  const { server, deploy } = await prepare(CHILD)
  const answer = (stdin: string) => deploy(undefined, { stdin, isTyped: true })
  expect(await answer('\n')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('[y/N]'),
  })
  expect(server.files.size).toBe(0)
  expect((await answer('y\n')).exitCode).toBe(0)
  expect(server.files.has(STORED)).toBe(true)
  expect(await answer('')).toMatchObject({ exitCode: 0, stderr: '' })
})

test('says nothing if the server has the parent, or the same command deploys it', async () => {
  const proxied = await prepare(CHILD)
  proxied.server.files.set('/repository/public/g/root/1/root-1.pom', Buffer.from(ROOT))
  expect(await proxied.deploy()).toMatchObject({ exitCode: 0, stderr: '' })
  const together = await prepare(CHILD)
  expect(await together.deploy(['app-1.jar', 'pom.xml'])).toMatchObject({ exitCode: 0, stderr: '' })
})
