/** What new users get wrong, and what a real node and the command then tell them. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Actor, startCompany } from '../node/access/fixture.ts'
import type { Server } from '../support/fixture/server.ts'
import { appJar, writeJar } from './fixture.ts'

let server: Server
let admin: Actor

beforeAll(async () => {
  ;({ server, admin } = await startCompany())
})

afterAll(() => server.stop())

test('a deploy outside the group of its token names the right to deploy', async () => {
  const ci = await admin.createToken('ci --role deploy --group com.acme')
  const { stderr } = await ci.run(`deploy ${await appJar()}`)
  expect(stderr).toContain('needs permission to deploy org.acme in releases')
  expect(await admin.ok('access list token:ci')).toContain('also has the permissions of its role')
})

test('coordinates after the jar are refused before anything is stored', async () => {
  const { exitCode, stderr } = await admin.run(`deploy ${await appJar()} com.acme:lib:2.0`)
  expect(exitCode).toBe(1)
  expect(stderr).toContain('--group com.acme --artifact lib --version 2.0')
  expect(await admin.status('releases/org/acme/app/1.0/app-1.0.jar')).toBe(404)
})

test.each([
  ['2.0-snapshot', true],
  ['2.0.SNAPSHOT', true],
  ['2.0-SNAPSHOT', false],
])('a deploy of %s warns that it is a release: %s', async (version, isWarned) => {
  await writeJar(admin.home, 'lib.jar', { 'a.txt': version })
  const ran = await admin.run(`deploy lib.jar --group org.lib --artifact lib --version ${version}`)
  expect([ran.exitCode, ran.stderr.includes('is a release')]).toEqual([0, isWarned])
})

test('resolve tells a missing file from a missing version', async () => {
  await admin.deploy('org.parent:parent:1.0')
  const errorFor = async (text) => (await admin.run(`resolve org.parent:parent:${text}`)).stderr
  const [, command] = /has no file parent-1.0.jar .*\n.*aether (.*)/.exec(await errorFor('1.0'))
  expect(await admin.ok(command)).toContain('parent-1.0.pom')
  expect(await errorFor('1.0:sources')).toContain('/repository/public/org/parent/parent/1.0/\n')
  expect(await errorFor('2.0')).toContain('aether versions org.parent:parent')
})

test.each(['--snapshot-builds-max 2', '--drop-released-snapshots'])(
  'a repository of releases refuses %s',
  async (flag) => {
    expect(await admin.run(`repo add a --type hosted --versions release ${flag}`)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringContaining('is for SNAPSHOT versions'),
    })
  },
)

test.each([
  ['one --type hosted --snapshot-builds-max 1', 'running jobs'],
  ['c --type hosted --quota 10', 'quota 10 is read as bytes'],
])('repo add %s gets a warning', async (flags, warning) => {
  expect(await admin.run(`repo add ${flags}`)).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(warning),
  })
})
