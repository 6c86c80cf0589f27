/** `aether stage run` with a script as the build. Maven and Gradle are in `test/system/clients`. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { saveToken } from '../../../../src/cli/session/kept-tokens.ts'
import { chainOf, uploadsOf } from '../../../maven/stages/release.ts'
import { Actor, pomPath, startCompany } from '../../../node/access/fixture.ts'
import { startServer, temporaryDirectory } from '../../../support/fixture/server.ts'

let company: Awaited<ReturnType<typeof startCompany>>
let ci: Actor

beforeAll(async () => {
  company = await startCompany()
  await company.admin.ok('repo add payroll --type hosted --no-public')
  ci = await company.admin.createToken('ci --role deploy --group com.shop')
})
afterAll(() => company.server.stop())

/** Deploys `staged` to the stage, `marked` to repositories, `direct` with a stored token. */
function run(flags: string[], staged = {}, { marked = {}, direct = {}, last = '' } = {}) {
  const routes = Object.entries(marked).map(([path, projects]) => [path, uploadsOf(projects)])
  const script = `
    async function deploy(url, uploads, token = process.env.AETHER_TOKEN) {
      const headers = { Authorization: 'Bearer ' + token }
      for (const [path, body] of uploads) {
        if (!(await fetch(url + '/' + path, { method: 'PUT', headers, body })).ok) process.exit(9)
      }
    }
    for (const [path, uploads] of ${JSON.stringify(routes)}) await deploy('${ci.url}' + path, uploads)
    await deploy(process.env.AETHER_STAGE_URL, ${JSON.stringify(uploadsOf(staged))})
    await deploy('${ci.url}/repository/releases', ${JSON.stringify(uploadsOf(direct))}, '${ci.token}')
    ${last}`
  writeFileSync(join(ci.home, 'build.mjs'), script)
  return ci.run(['stage', 'run', ...flags, '--', process.execPath, 'build.mjs'].join(' '))
}

const releaseOf = (version: string) => chainOf('com.shop', version, 2)
const statusOf = (version: string) => ci.status(`public/${pomPath(`com.shop:m1:${version}`)}`)
const newestStage = async () => (await ci.json('stage list --all')).stages[0]

test('a build that fails publishes nothing, and can simply be run again', async () => {
  const failed = await run([], releaseOf('1'), { last: 'process.exit(7)' })
  expect(failed).toMatchObject({ exitCode: 7, stdout: expect.stringContaining('not published') })
  expect([await statusOf('1'), (await newestStage()).state]).toEqual([404, 'dropped'])
  const repeated = await run(['--json'], releaseOf('1'))
  expect(JSON.parse(repeated.stdout)).toMatchObject({ state: 'published', files: 5 })
  expect([repeated.exitCode, await statusOf('1')]).toEqual([0, 200])
})

test('--hold keeps the release at the URL that it prints', async () => {
  const { exitCode, stdout } = await run(['--hold', '--with', 'user:alice'], releaseOf('2'))
  expect([exitCode, await statusOf('2')]).toEqual([0, 404])
  const { pathname } = new URL(/^URL: (.*)/m.exec(stdout)[1])
  expect(await ci.status(`${pathname}/${pomPath('com.shop:m1:2')}`)).toBe(200)
  expect(stdout).toContain('user:alice')
  await ci.ok(/aether (stage publish .*)/.exec(stdout)[1])
  expect(await statusOf('2')).toBe(200)
})

test('faults keep the stage open, so that it can be published without another build', async () => {
  const release = { 'com.shop:m1:3': { dependencies: ['org.other:lib:1-SNAPSHOT'] } }
  expect(await run(['--hold'], release)).toMatchObject({ exitCode: 1 })
  const { exitCode, stderr } = await run([], release)
  expect([exitCode, await statusOf('3')]).toEqual([1, 404])
  await ci.ok(/aether (stage publish .* --allow-snapshots)/.exec(stderr)[1])
  expect(await statusOf('3')).toBe(200)
})

test.each([
  ['deploys nothing', {}],
  ['deploys elsewhere', releaseOf('4')],
])('a build that %s is a failure', async (_, direct) => {
  const { exitCode, stderr } = await run(['--hold'], {}, { direct })
  expect([exitCode, (await newestStage()).state]).toEqual([1, 'dropped'])
  expect(stderr).toMatch(/deployed nothing to the stage.*bypassed/)
})

test('a module that goes around the stage is named, and the others are not published', async () => {
  const direct = { 'com.shop.tools:cli:5': { parent: 'com.shop:parent:5' } }
  const { exitCode, stderr } = await run([], releaseOf('5'), { direct })
  expect(stderr).toMatch(/bypassed it.*\n.*com.shop.tools:cli:5/)
  expect([exitCode, await statusOf('5')]).toEqual([1, 404])
})

test('the command for the remaining modules keeps the advisory gate', async () => {
  const gate = '--fail-on high --allow-unchecked'
  const direct = { 'com.shop.tools:cli:5.1': { parent: 'com.shop:parent:5.1' } }
  const { stderr } = await run([gate], releaseOf('5.1'), { direct })
  expect(stderr).toContain(`aether stage publish ${(await newestStage()).id} ${gate}`)
})

test('a held stage keeps its advisory gate', async () => {
  await run(['--hold', '--fail-on high'], releaseOf('5.3'))
  const { id, failOn } = await newestStage()
  expect(failOn).toBe('high')
  expect((await ci.run(`stage publish ${id}`)).stderr).toContain('No advisories are loaded')
  expect(await statusOf('5.3')).toBe(404)
})

test('the command that --hold prints keeps the options of the checks', async () => {
  const release = { 'com.shop:m1:5.2': { dependencies: ['org.other:lib:1-SNAPSHOT'] } }
  const { stdout } = await run(['--hold', '--allow-snapshots'], release)
  await ci.ok(/aether (stage publish .*)/.exec(stdout)[1])
  expect(await statusOf('5.2')).toBe(200)
})

test('another project may release the same version meanwhile', async () => {
  const direct = { 'com.shop:other:6': {} }
  expect(await run([], releaseOf('6'), { direct })).toMatchObject({ exitCode: 0 })
})

test('a build that cannot be started leaves no open stage', async () => {
  const { exitCode, stderr } = await ci.run('stage run -- no-such-program')
  expect([exitCode, (await newestStage()).state]).toEqual([1, 'dropped'])
  expect(stderr).toContain('no-such-program cannot be started')
})

test("a script with the run's token is staged for the repository that it names", async () => {
  const marked = { '/artifactory/payroll': releaseOf('7') }
  const held = JSON.parse((await run(['--hold', '--json'], {}, { marked })).stdout)
  expect(held).toMatchObject({ repository: 'payroll', files: 5, releasedOutside: [] })
  const pom = `payroll/${pomPath('com.shop:m1:7')}`
  expect(await ci.status(pom)).toBe(404)
  await ci.ok(`stage publish ${held.id}`)
  expect([await ci.status(pom), await statusOf('7')]).toEqual([200, 404])
})

test('a run lists what a --with token released outside the stage', async () => {
  const plugin = await company.admin.createToken('plugin --role deploy')
  const uploads = JSON.stringify(uploadsOf({ 'com.shop:of-plugin:7.5': {} }))
  const last = `await deploy('${ci.url}/repository/releases', ${uploads}, '${plugin.token}')`
  const { stderr } = await run(['--hold', '--with', 'plugin'], {}, { last })
  expect(stderr).toMatch(/outside the stage.*\n {2}com.shop:of-plugin:7.5 in releases/)
})

test('a failed run lists only what its caller released outside the stage meanwhile', async () => {
  await ci.deploy('com.shop:earlier:8')
  const other = JSON.stringify(uploadsOf({ 'com.shop:of-admin:8': {} }))
  const { stdout, stderr } = await run(['--json'], releaseOf('8'), {
    direct: { 'com.shop:escaped:8': {} },
    marked: { '/repository/snapshots': { 'com.shop:next:9-SNAPSHOT': {} } },
    last: `await deploy('${ci.url}/repository/releases', ${other}, '${company.admin.token}')
      process.exit(7)`,
  })
  expect(stderr).toMatch(/outside the stage.*\n {2}com.shop:escaped:8 in releases/)
  expect(JSON.parse(stdout)).toMatchObject({
    exitCode: 7,
    releasedOutside: [{ repository: 'releases', artifact: 'com.shop:escaped:8' }],
  })
})

test.each([
  ['releases', '', ''],
  ['payroll', '', ' --repository payroll'],
  ['payroll', ' --repository payroll', ''],
])('aether deploy is staged for %s with run%s and deploy%s', async (repository, outer, inner) => {
  writeFileSync(join(ci.home, 'notes.txt'), 'notes')
  const aether = `${process.execPath} ${join(import.meta.dirname, '../../../../bin/aether.mjs')}`
  const deploy = `deploy notes.txt --group com.shop --artifact notes --version 1 --token ${ci.token}`
  const held = await ci.ok(`stage run --hold --json${outer} -- ${aether} ${deploy}${inner}`)
  expect(JSON.parse(held)).toMatchObject({ repository, files: 2, releasedOutside: [] })
})

test('a build whose settings cannot be read is not started', async () => {
  const { exitCode, stderr } = await ci.run('stage run -- mvn -s nosuch.xml deploy')
  expect([exitCode, (await newestStage()).state]).toEqual([1, 'dropped'])
  expect(stderr).toMatch(/nosuch.xml.*was not started/s)
})

test('stage test needs an open stage, and a build that uses it', async () => {
  const { id } = JSON.parse((await run(['--hold', '--json'], releaseOf('10'))).stdout)
  const command = `stage test ${id} -- ${process.execPath} -e process.exit(4)`
  const unused = expect.stringContaining('Neither Maven nor Gradle downloaded')
  expect(await ci.run(command)).toMatchObject({ exitCode: 4, stderr: unused })
  const mvn = join(temporaryDirectory(), 'mvn')
  writeFileSync(mvn, '#!/bin/sh\n', { mode: 0o755 })
  expect(await ci.run(`stage test ${id} -- ${mvn}`)).toMatchObject({ exitCode: 1, stderr: unused })
  await ci.ok(`stage drop ${id}`)
  expect((await ci.run(command)).stderr).toContain(`no open stage ${id}`)
})

test("on loopback, builds without a token fill the stage of the node's own user", async () => {
  const local = await startServer()
  onTestFinished(() => local.stop())
  const user = new Actor(local.url)
  saveToken(local.url, local.token, user.env)
  const own = await user.json('stage open')
  expect(await user.deploy('com.shop:a:1', `stage-${own.id}`)).toBe(201)
  const other = await (await user.createToken('ci --role deploy')).json('stage open')
  expect(await user.deploy('com.shop:a:1', `stage-${other.id}`)).toBe(401)
})
