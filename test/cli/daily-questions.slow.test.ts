/** An administrator's small changes and obvious questions, on a real node. */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { DirectoryLock } from '../../src/backup/lock.disk.ts'
import { DiskStorage } from '../../src/backup/storage.disk.ts'
import { Actor, startCompany } from '../node/access/fixture.ts'
import { type Server, startServer } from '../support/fixture/server.ts'
import { Upstream } from '../support/fixture/upstream.ts'

let server: Server
let admin: Actor
let upstream: Upstream

beforeAll(async () => {
  ;[{ server, admin }, upstream] = await Promise.all([startCompany(), Upstream.start()])
  for (const name of ['one', 'two']) await admin.ok(`repo add ${name} --url ${upstream.url}${name}`)
})

afterAll(() => Promise.all([server.stop(), upstream.close()]))

test('a group gains and loses members, and keeps the others in their order', async () => {
  await admin.ok('repo add team --members two,releases')
  expect(await admin.json('repo set team --add-member one --add-member snapshots')).toMatchObject({
    members: ['two', 'releases', 'one', 'snapshots'],
    addedMembers: ['one', 'snapshots'],
    removedMembers: [],
  })
  expect(await admin.ok('repo set team --add-member two')).toMatch(/same members.*two, releases,/s)
  expect(await admin.ok('repo set team --remove-member releases,one')).toMatch(
    /^Removed from team: releases, one\.\n.*two, snapshots/s,
  )
  expect(await admin.ok('repo set team --members releases')).toMatch(
    /^Removed from team: two, snapshots\.\nAdded to team: releases\.\n/,
  )
})

test('simultaneous additions to a list all take effect', async () => {
  await admin.ok('repo add crowd --members releases')
  await admin.ok(`repo add patient --url ${upstream.url}patient --no-public`)
  const members = ['one', 'snapshots', 'two']
  const exempt = members.map((name) => `org.lib:${name}:1`)
  await Promise.all([
    ...members.map((name) => admin.ok(`repo set crowd --add-member ${name}`)),
    ...exempt.map((version) => admin.ok(`repo set patient --min-age-exempt ${version}`)),
  ])
  const stored = async (name: string) => (await admin.json(`repo status ${name}`)).repository
  expect((await stored('crowd')).members.slice(1).sort()).toEqual(members)
  expect((await stored('patient')).minAgeExempt.sort()).toEqual(exempt)
  for (const name of ['crowd', 'patient']) await admin.ok(`repo remove ${name}`)
})

test('public keeps the members that joined by themselves', async () => {
  const { members } = await admin.json('repo set public --remove-member one')
  expect(members).toEqual(['releases', 'snapshots', 'two'])
  expect((await admin.json('repo set public --add-member one')).members).toEqual([
    ...members,
    'one',
  ])
})

test.each([
  ['public --remove-member relases', 'is not a member of public\n  Did you mean releases?'],
  ['public --add-member nowhere', 'nowhere'],
  ['public --add-member ,', 'the member name is missing'],
  ['public --remove-member releases,snapshots,one,two', 'would have no members'],
  ['public --add-member one --members two', 'cannot be used with'],
  ['releases --add-member one', 'releases is not a group'],
])('repo set %s changes nothing, and says why', async (words, reason) => {
  const before = (await admin.json('repo status public')).repository.members
  const { exitCode, stderr } = await admin.run(`repo set ${words}`)
  expect([exitCode > 0, stderr]).toEqual([true, expect.stringContaining(reason)])
  expect((await admin.json('repo status public')).repository.members).toEqual(before)
})

test('repo status shows one repository, and the upstreams behind it', async () => {
  await admin.ok('repo add inner --members two')
  await admin.ok('repo add outer --members releases,inner')
  const remotesOf = async (name: string, actor = admin) =>
    (await actor.json(`repo status ${name}`)).remotes.map((remote) => remote.name)
  expect(await remotesOf('one')).toEqual(['one'])
  expect(await remotesOf('outer')).toEqual(['two'])
  expect(await admin.ok('repo status outer')).toMatch(/^outer +group +releases, inner.*^two +\w/ms)
  expect(await admin.ok('repo status releases')).toMatch(/^releases +hosted/m)
  expect(await admin.run('repo status relases')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('Did you mean releases?'),
  })
  expect(await remotesOf('one', await admin.createToken('reader'))).toEqual(['one'])
})

/** Returns the commands that the error for `guess` names. */
const hintsFor = async (guess: string, actor = admin) =>
  [...(await actor.run(guess)).stderr.matchAll(/: aether (.*)/g)].map(([, command]) => command)

test('the hints list the files of a version, preview a cleanup, and free the space', async () => {
  await admin.deploy('com.acme:demo:1.0')
  const [hint] = await hintsFor('asset list com.acme:demo:1.0')
  const listFiles = hint.replace('<group:artifact:version>', 'com.acme:demo:1.0')
  expect(await admin.ok(listFiles)).toContain('demo-1.0.pom')
  const [cleanup] = await hintsFor('cleanup-policy create --repository releases --older-than 30d')
  expect(await admin.ok(cleanup)).toContain('Nothing was changed')
  await admin.ok('delete com.acme:demo:1.0')
  const [preview, purge] = await hintsFor('compact')
  expect(await admin.ok(preview)).toContain('com.acme:demo:1.0')
  expect(await admin.ok(purge)).toContain('Purged 1 item')
})

test('the hints for anonymous access work on a default node, and name what keeps it open', async () => {
  const local = await startServer()
  onTestFinished(() => local.stop())
  const owner = new Actor(local.url, local.token)
  expect(await hintsFor('access revoke anonymous read', owner)).toEqual(['access require-tokens'])
  expect(await owner.ok('access list anonymous')).toContain('aether access check anonymous read')
  for (const command of await hintsFor('anonymous disable', owner)) await owner.ok(command)
  expect(await new Actor(local.url).status('releases/a/b/1/b-1.pom')).toBe(401)
})

test('revoking a grant that anonymous lacks names anonymous_read', async () => {
  const open = await startCompany('anonymous_read = true')
  onTestFinished(() => open.server.stop())
  expect((await open.admin.run('access revoke anonymous read')).stderr).toContain('anonymous_read')
})

test('cache clear names the command for a proxy', async () => {
  expect((await admin.run('cache clear one')).stderr).toContain('aether repo reset one')
})

test("whoami and status name a release token's blueprint", async () => {
  const pipeline = await admin.createToken('pipeline --role release --blueprint shop --all-groups')
  expect(await pipeline.ok('whoami')).toContain('release the blueprint shop')
  expect(await pipeline.ok('status')).toContain('release the blueprint shop')
})

test('backup list says whether a backup is running', async () => {
  await admin.ok('backup create out')
  expect(await admin.json('backup list out')).toMatchObject({ isRunning: false, backups: [{}] })
  const lock = await DirectoryLock.acquire(new DiskStorage(join(admin.home, 'out')))
  expect(await admin.json('backup list out')).toMatchObject({ isRunning: true, backups: [{}] })
  expect(await admin.ok('backup list out')).toContain('A backup is running')
  await lock.release()
})
