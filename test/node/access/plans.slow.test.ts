/** Actions that carry the plan of their preview, and what the audit log says of changes. */
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, test } from 'vitest'
import { type Actor, pomPath, startCompany } from './fixture.ts'

let admin: Actor

beforeAll(async () => {
  ;({ admin } = await startCompany())
})

async function call(method: string, input: object) {
  const path = `/api/v1/services/artifact-repo/${method}`
  const headers = { 'Content-Type': 'application/json' }
  return JSON.parse((await admin.send('POST', path, JSON.stringify(input), headers)).text)
}

const OUTDATED = { status: 409, kind: 'outdated-plan' }

test('a cleanup checks the old builds of its plan', async () => {
  await admin.ok('repo add builds --type hosted')
  for (let build = 1; build <= 3; build++) await admin.deploy('com.acme:app:1-SNAPSHOT', 'builds')
  await admin.ok('repo set builds --snapshot-builds-max 2')
  const shown = await call('clean-up', { repository: 'builds', dryRun: true })
  await admin.ok('repo set builds --snapshot-builds-max 1')
  expect(await call('clean-up', { repository: 'builds', plan: shown.plan })).toMatchObject(OUTDATED)
  const { plan } = await call('clean-up', { repository: 'builds', dryRun: true })
  expect((await call('clean-up', { repository: 'builds', plan })).surplus.builds).toBe(2)
})

test('a file that expires after the preview neither outdates the plan nor is removed', async () => {
  await admin.ok('repo add files --type hosted --raw --keep-files-age 1s')
  await admin.send('PUT', 'files/old.txt', 'old')
  await sleep(1_100)
  await admin.ok('repo set files --keep-files-age 1d')
  const none = await call('clean-up', { repository: 'files', dryRun: true })
  await admin.ok('repo set files --keep-files-age 1s')
  expect(await call('clean-up', { repository: 'files', plan: none.plan })).toMatchObject(OUTDATED)
  const { plan } = await call('clean-up', { repository: 'files', dryRun: true })
  await admin.send('PUT', 'files/new.txt', 'new')
  await sleep(1_100)
  const { expired } = await call('clean-up', { repository: 'files', plan })
  expect(expired.listed).toEqual([{ artifact: 'old.txt', bytes: 3 }])
})

test('new rules are stored only with the plan of their current preview', async () => {
  await admin.ok('repo add ruled --type hosted')
  for (const version of [1, 2]) await admin.deploy(`com.ruled:app:${version}`, 'ruled')
  const settings = { keepVersions: 1 }
  const preview = () => call('clean-up', { repository: 'ruled', dryRun: true, settings })
  const save = ({ plan }) => call('change-repository', { name: 'ruled', settings, plan })
  const shown = await preview()
  await admin.deploy('com.ruled:app:3', 'ruled')
  expect(await save(shown)).toMatchObject(OUTDATED)
  expect(await save(await preview())).toMatchObject(settings)
})

test('a stage is dropped only with its current plan, and that can be repeated', async () => {
  const { id } = await admin.json('stage open')
  const shown = await call('stage', { id })
  await admin.deploy('com.staged:app:1', `stage-${id}`)
  expect(await call('drop-stage', { id, plan: shown.plan })).toMatchObject(OUTDATED)
  const { plan } = await call('stage', { id })
  expect(await call('drop-stage', { id, plan })).toMatchObject({ state: 'dropped' })
  expect(await call('drop-stage', { id, plan })).toMatchObject({ state: 'dropped' })
})

test('an exceeded limit is described in plain words', async () => {
  const detailOf = async (method: string, input: object) => (await call(method, input)).detail
  expect(await detailOf('trash', { limit: 10_001 })).toContain('limit: must be at most 10000')
  expect(await detailOf('stage', { id: '' })).toContain('id: must have a length of at least 1')
  const settings = { keepVersions: 0 }
  expect(await detailOf('change-repository', { name: 'releases', settings })).toMatch(
    /must be a whole number (of at least 1|from 1 to \d{1,7})\b/,
  )
})

test('a delete notices a replaced file, and deletes a single file by its plan', async () => {
  await admin.ok('repo add docs --type hosted --raw')
  await admin.send('PUT', 'docs/a/read.me', 'one')
  const input = { repository: 'docs', target: 'a/read.me' }
  const shown = await call('delete', { ...input, dryRun: true })
  await call('delete', input)
  await admin.send('PUT', 'docs/a/read.me', 'two')
  expect(await call('delete', { ...input, plan: shown.plan })).toMatchObject(OUTDATED)
  const { plan } = await call('delete', { ...input, dryRun: true })
  expect(await call('delete', { ...input, plan })).toMatchObject({ files: 1 })
})

test('aether delete asks again if something has changed during its question', async () => {
  await admin.deploy('com.lib:base:1')
  const parent = '<groupId>com.lib</groupId><artifactId>base</artifactId><version>1</version>'
  const pom = `<project><modelVersion>4.0.0</modelVersion><parent>${parent}</parent><artifactId>user</artifactId></project>`
  await admin.send('PUT', `releases/${pomPath('com.lib:user:1')}`, pom)
  const statusOf = (version: string) =>
    admin.status(`releases/${pomPath(`com.lib:base:${version}`)}`)
  const deployAndAgree = (version: string) => () =>
    admin.deploy(`com.lib:base:${version}`).then(() => 'y')

  const declined = await admin.answer('delete com.lib:base', deployAndAgree('2'), async () => 'n')
  expect(declined.stderr).toMatch(/base:1\n.*changed since the preview.*base:2\n/s)
  expect([declined.exitCode, await statusOf('1'), await statusOf('2')]).toEqual([1, 200, 200])

  const agreed = await admin.answer('delete com.lib:base', deployAndAgree('3'), async () => 'y')
  expect([agreed.exitCode, await statusOf('1'), await statusOf('3')]).toEqual([0, 404, 404])
})

test('the audit log has old and new settings, and no secret', async () => {
  await admin.ok('repo add vendor --url http://127.0.0.1:9/a --username u --password', 'first-pw')
  await admin.ok('repo set vendor --url http://127.0.0.1:9/b --password', 'second-pw')
  await admin.ok('repo set snapshots --keep-versions 5')
  await admin.ok('repo set snapshots --keep-versions 1')
  await admin.ok('user add ann --member-of dev')
  await admin.ok('user set ann --member-of dev,ops')
  const { entries } = await admin.json('audit --by token:admin -n 6')
  expect(entries.map(({ detail }) => detail)).toEqual([
    'groups: dev -> dev, ops',
    undefined,
    'keep_versions: 5 -> 1',
    'keep_versions: not set -> 5',
    'url: http://127.0.0.1:9/a -> http://127.0.0.1:9/b; password: changed',
    expect.stringContaining('username: not set -> u'),
  ])
  expect(JSON.stringify(entries)).not.toContain('-pw')
})
