/** The repository of a standalone node, while programs with other bundled versions are installed. */
import { cpSync, globSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ROOT } from '../../../scripts/packages.ts'
import { NEEDS_BUNDLED } from '../../../src/node/start-check.ts'
import { Admin } from '../../backup/fixture.ts'
import { freePort } from '../../support/fixture/port.ts'
import { type Server, startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { writeServiceJar } from '../../support/fixture/service-jar.ts'
import { run } from '../../system/clients/maven.ts'

const NAME = 'artifact-repo'

/** Makes version 1.0.0 keep older ones out, as it would for a setting that they ignore. */
const REQUIRES_ITSELF = `slice.start = ((start) => async (context) => {
  await start.call(slice, context)
  await context.hosting.requireVersion('1.0.0')
})(slice.start)`

async function installation(firstVersion: string, firstCode = '') {
  const home = temporaryDirectory()
  for (const part of ['bin', 'dist', 'lib', 'package.json']) {
    cpSync(join(ROOT, part), join(home, part), { recursive: true })
  }
  symlinkSync(join(ROOT, 'node_modules'), join(home, 'node_modules'))
  const launcher = join(home, 'bin/aether.mjs')
  const options = { launcher, cwd: home, data: join(home, 'data'), port: await freePort() }
  let server: Server | undefined

  async function unpack(version: string, code: string) {
    rmSync(globSync(join(home, `lib/infra/${NAME}-*`))[0])
    await writeServiceJar(join(home, 'lib/infra'), NAME, version, code)
  }

  const check = () =>
    run(process.execPath, [launcher, 'start', '--check', '--port', '0'], { cwd: home })

  /** Restarts the node from a program with this version of the repository. */
  async function install(version: string, code = '') {
    await server?.terminate()
    await unpack(version, code)
    server = await startServer(options)
  }

  await install(firstVersion, firstCode)
  const admin = new Admin(server.url, server.token, home)
  const stored = () => admin.text(`/repository/infra/dev/aether/infra/${NAME}/maven-metadata.xml`)
  await expect.poll(stored).toContain(firstVersion)
  const listed = async () => (await admin.json('infra', 'list')).services[0]
  const running = async () => (await listed()).version
  const doctor = async () => (await admin.run('doctor')).stdout.replace(/\s+/g, ' ')
  return { admin, unpack, check, install, stored, listed, running, doctor }
}

test('a refused or failing version is not used, and doctor says why', async () => {
  const { install, stored, running, doctor } = await installation('1.0.0', REQUIRES_ITSELF)
  await install('1.1.0', "slice.start = async () => { throw new Error('a bad release') }")
  expect(await running()).toBe('1.0.0')
  expect(await doctor()).toMatch(/1\.1\.0 .*a bad release/)

  await install('0.99.0')
  expect(await running()).toBe('1.0.0')
  expect(await doctor()).toMatch(/ 1\.0\.0\b.* 0\.99\.0: .*aether infra upgrade/)

  await install('1.2.0')
  expect(await running()).toBe('1.2.0')
  await expect.poll(stored).toContain('1.2.0')
  expect(await doctor()).not.toContain('infra upgrade')
})

test('a named version stays until a bare infra upgrade', async () => {
  const { admin, install, listed, running, doctor } = await installation('1.0.0')
  await admin.json('infra', 'upgrade', NAME, '1.0.0')
  await install('1.1.0')
  expect(await running()).toBe('1.0.0')
  expect(await listed()).toMatchObject({ isPinned: true, newer: '1.1.0' })
  expect(await doctor()).toMatch(/ 1\.0\.0\b.* 1\.1\.0 .*aether infra upgrade/)
  await admin.json('infra', 'upgrade')
  expect(await running()).toBe('1.1.0')
  await install('1.0.0')
  expect(await running()).toBe('1.0.0')
  expect(await doctor()).not.toContain('infra upgrade')
})

test('a deployed version stays', async () => {
  const { admin, install, listed, running, doctor } = await installation('1.0.0')
  await admin.json('infra', 'install', await writeServiceJar(admin.home, NAME, '1.0.5'))
  await admin.json('cluster', 'rolling-restart')
  await admin.json('infra', 'upgrade')
  expect(await listed()).toMatchObject({ isPinned: true, version: '1.0.5' })
  expect(await doctor()).toMatch(/ 1\.0\.5\b.*aether infra upgrade artifact-repo 1\.0\.0/)
  await install('1.1.0')
  expect(await running()).toBe('1.0.5')
})

test('a version that crashes the node twice is rolled back', async () => {
  const { install, running } = await installation('1.0.0')
  const start = () => install('1.1.0', 'slice.start = async () => process.exit(9)')
  await expect(start()).rejects.toThrow('exit 9')
  await expect(start()).rejects.toThrow('exit 9')
  await start()
  expect(await running()).toBe('1.0.0')
})

test('a setting of the new version can be added with the upgrade', async () => {
  const { admin, unpack, check, install, running } = await installation('1.0.0')
  const withSetting = `{
    const { names, schema: { '~standard': standard } } = slice.settings
    const validate = ({ novelty, ...others }) => standard.validate(others)
    slice.settings = { names: [...names, 'novelty'], schema: { '~standard': { ...standard, validate } } }
  }`
  writeFileSync(join(admin.home, 'aether.toml'), 'novelty = true')
  expect(await check()).toEqual({ code: 2, output: expect.stringContaining('novelty') })
  await unpack('1.1.0', withSetting)
  expect(await check()).toEqual({ code: 0, output: expect.stringContaining(NEEDS_BUNDLED) })
  await install('1.1.0', withSetting)
  expect(await running()).toBe('1.1.0')
})
