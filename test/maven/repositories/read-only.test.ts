import { expect, test } from 'vitest'
import {
  CleanupSchedule,
  DAILY_RULES,
  HOURLY_LIMIT,
} from '../../../src/maven/lifecycle/cleanup/cleanup-schedule.ts'
import { deployerNamed } from '../fixture.ts'
import { openLifecycle, unwrap } from '../lifecycle-fixture.ts'

async function open() {
  const core = await openLifecycle()
  for (const version of [1, 2, 3]) await core.deploy(`g:a:${version}`, { to: 'staging' })
  const setReadOnly = (readOnly) => {
    const rules = { keepVersions: 1, snapshotBuildsMax: 2 }
    const settings = { type: 'hosted', versions: 'any', adminOnly: false, readOnly, ...rules }
    core.repositories.use([{ name: 'staging', settings }])
  }
  return { ...core, setReadOnly }
}

test('nothing enters or leaves a read-only repository, but it can be read and promoted from', async () => {
  const { admin, deploy, put, jar, runCleanup, setReadOnly } = await open()
  await admin('delete', { target: 'g:a:1' })
  await deploy('g:b:1')
  setReadOnly(true)
  for (const path of ['g/a/4/a-4.jar', 'g/a/2/a-2.jar.sha1', 'g/a/maven-metadata.xml', 'x.txt']) {
    expect(await put(path, 'x', 'staging')).toBe('read-only')
  }
  const refusals = [
    await admin('delete', { target: 'g:a:2' }),
    await admin('restore', { target: 'g:a:1' }),
    await admin('promote', { artifact: 'g:b:1', from: 'r', to: 'staging' }),
    (await runCleanup({}, { of: 'staging' })).error,
  ]
  expect(refusals.map(({ kind }) => kind)).toEqual(Array(4).fill('read-only'))
  expect(await jar('g:a:2', 'staging')).toBe('jar of g:a:2')
  await admin('promote', { artifact: 'g:a:2', from: 'staging', to: 'r' })
  expect(await jar('g:a:2')).toBe('jar of g:a:2')
  setReadOnly(false)
  expect(await put('x.txt', 'x', 'staging')).toBe('created')
})

test('an upload that began before the repository became read-only is not stored', async () => {
  const { deployer, repositories, setReadOnly } = await open()
  const repository = unwrap(repositories.find('staging'))
  const request = { repository, path: 'x.txt', sizeBytes: 1, actor: deployerNamed('ci') }
  const upload = unwrap(await deployer.begin(request))
  setReadOnly(true)
  expect((await upload.receive(ReadableStream.from([Buffer.from('x')]))).error.kind).toBe(
    'read-only',
  )
})

test('no scheduled cleanup runs for a read-only repository', async () => {
  const { store, repositories, setReadOnly } = await open()
  const ran = []
  const run = async ({ name }) => ({ ok: true, value: ran.push(name) })
  for (const readOnly of [true, false]) {
    setReadOnly(readOnly)
    for (const plan of [DAILY_RULES, HOURLY_LIMIT]) {
      await new CleanupSchedule({ store, repositories, run }, plan).poll(() => false)
    }
    expect(ran).toHaveLength(readOnly ? 0 : 2)
  }
})
