import { mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { gradleScript } from '../../../src/mirror/gradle-script.ts'
import { Side } from '../../cli/commands/mirror/sides.ts'
import { MAVEN_OPTS } from '../../support/fixture/jvm.ts'
import { PREVIOUS_RELEASE, unpackReleasedProgram } from '../../support/fixture/released.ts'
import { rounds } from '../../support/fixture/seed.ts'
import { startServer, temporaryDirectory } from '../../support/fixture/server.ts'
import { Upstream } from '../../support/fixture/upstream.ts'
import { Machine, missingForMachines } from '../hosts/network.ts'
import {
  applyChange,
  createProject,
  downloadFilesOf,
  GRADLE_PROJECT,
  MAVEN_PROJECT,
} from './air-gap-projects.ts'
import { GRADLE_OPTS } from './gradle.ts'
import { run } from './maven.ts'

const missing = missingForMachines(['mvn', 'gradle-current'])
if (missing !== undefined) console.log(`skipped the air gap: ${missing}`)

const JVM_OPTIONS = { GRADLE_OPTS, MAVEN_OPTS }

/** How many changes are made between two transfers. */
const BATCH_SIZE = rounds(3, 1)

test.skipIf(missing !== undefined).each([
  ['Maven', MAVEN_PROJECT],
  ['Gradle', GRADLE_PROJECT],
])('one transfer fixes the changes to a %s project inside the air gap', async (_, project) => {
  const outside = await recordOutside(project)
  const inside = await startInside(project)
  await inside.mirror('trust', (await outside.json('mirror', 'key')).publicKey)
  const allParts = [...(await outside.export('site'))]
  await inside.mirror('import', ...allParts)
  expect(await inside.build()).toMatchObject({ code: 0 })
  const list = join(temporaryDirectory(), 'wanted.txt')

  const changes = Object.keys(project.changes)
  while (changes.length > 0) {
    const batch = changes.splice(0, BATCH_SIZE)
    for (const change of batch) applyChange(project, change, inside.directory)
    expect((await inside.build()).code, `${batch}`).toBe(1)
    writeFileSync(list, await inside.mirror('wanted', '.'))
    // The list foresees versions that no build here requests. This upstream lacks them, so the
    // command exits with 1 after it has recorded the rest.
    const fetched = await outside.run(['--json', 'mirror', 'fetch', '--closure', 'site', list])
    expect(JSON.parse(fetched.stdout).files, fetched.stderr).toBeGreaterThan(0)
    const parts = await outside.export('site')
    await inside.mirror('import', ...parts)
    allParts.push(...parts)
    const { code, stdout, stderr } = await inside.build()
    expect(code, `${batch}\n${stdout}${stderr}`).toBe(0)
  }
  expect(JSON.parse(await inside.mirror('wanted', '--json')).wanted).toEqual([])

  const launcher = join(
    unpackReleasedProgram(PREVIOUS_RELEASE, temporaryDirectory()),
    'bin/aether.mjs',
  )
  const old = await startServer({ launcher })
  onTestFinished(() => old.stop())
  const env = { AETHER_SERVER: old.url, AETHER_TOKEN: old.token }
  const args = [launcher, 'mirror', 'import', '--allow-untrusted', ...allParts]
  const imported = await run(process.execPath, args, { cwd: inside.directory, env })
  expect(imported.code, imported.output).toBe(0)
})

async function recordOutside(project): Promise<Side> {
  const upstream = await Upstream.start()
  upstream.serve(await downloadFilesOf(project))
  const outside = await Side.start()
  onTestFinished(() => Promise.all([outside.stop(), upstream.close()]))
  await outside.json('repo', 'add', 'central', '--url', upstream.url)
  const recorded = await outside.run(['mirror', 'record', 'site', '--', ...project.command], {
    cwd: createProject(project),
    env: { ...process.env, ...JVM_OPTIONS },
  })
  expect(recorded).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('warning') })
  return outside
}

/** A server and a developer, whose caches are kept, on a machine that has only loopback. */
async function startInside(project) {
  const home = temporaryDirectory()
  const machine = new Machine('inside', 1, home, {})
  onTestFinished(() => machine.close())
  await machine.started()
  writeFileSync(join(home, 'etc/hosts'), '127.0.0.1 localhost inside\n')
  expect(await machine.administer('ip route')).toBe('')
  const server = await startServer({ within: machine.prefix })
  const url = `${server.url}/repository/public`
  const mirror = `<mirror><id>inside</id><url>${url}</url><mirrorOf>*</mirrorOf></mirror>`
  mkdirSync(join(home, '.m2'))
  writeFileSync(join(home, '.m2/settings.xml'), `<settings><mirrors>${mirror}</mirrors></settings>`)
  writeFileSync(join(home, 'init.gradle'), gradleScript(url, server.token))
  const env = {
    AETHER_SERVER: server.url,
    AETHER_TOKEN: server.token,
    GRADLE_OPTS,
    GRADLE_USER_HOME: home,
    MAVEN_OPTS: `${MAVEN_OPTS} -Duser.home=${home}`,
  }
  const directory = createProject(project)
  const exec = (...words) => machine.run(['env', '-C', directory, ...words], { asRoot: true, env })
  return {
    directory,
    build: () => exec(...project.command),
    async mirror(...args): Promise<string> {
      const ran = await exec(process.execPath, resolve('bin/aether.mjs'), 'mirror', ...args)
      expect(ran.code, ran.stderr).toBe(0)
      return ran.stdout
    },
  }
}
