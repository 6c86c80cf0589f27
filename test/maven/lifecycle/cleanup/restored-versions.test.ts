import { expect, test } from 'vitest'
import { pomOf } from '../../dependencies/poms.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

const RULES = { keepVersions: 1 }

async function open() {
  const core = await openLifecycle()
  await core.deployProjects({ 'g:a:1': {}, 'g:a:2': {}, 'g:a:3': {} })
  const latestDeletion = async () => (await core.admin('trash', {})).items[0].deletion
  return { ...core, latestDeletion }
}

test('a version restored by name stays until it is deleted, and the preview says so', async () => {
  const { admin, cleanUp, runCleanup, latestDeletion } = await open()
  await cleanUp(RULES)
  expect((await admin('restore', { target: 'g:a:1' })).note).toContain('until someone deletes it')
  expect(unwrap(await runCleanup(RULES, { isDryRun: true }))).toMatchObject({
    versions: 0,
    needed: [{ artifact: 'g:a:1', reason: 'restored by name, and stays until someone deletes it' }],
  })
  expect(await cleanUp(RULES, { isScheduled: true })).toEqual([])
  await admin('delete', { target: 'g:a:1' })
  await admin('restore', { deletion: await latestDeletion() })
  expect(await cleanUp(RULES)).toEqual(['1'])
})

test('undoing a whole cleanup says that the rules still apply', async () => {
  const { admin, cleanUp, latestDeletion } = await open()
  await cleanUp(RULES)
  const { note } = await admin('restore', { deletion: await latestDeletion() })
  expect(note).toContain('rules still apply')
  expect(await cleanUp(RULES)).toEqual(['1', '2'])
})

test.each([
  ['g:a:1', ['2']],
  ['g:a', ['1', '2']],
])('undoing the delete of %s leaves %j to cleanup', async (target, removed) => {
  const { admin, cleanUp } = await open()
  await admin('delete', { target })
  await admin('restore', { target })
  expect(await cleanUp(RULES)).toEqual(removed)
})

test('the promoted copy of a restored version is not exempt', async () => {
  const { admin, cleanUp, deployProjects } = await open()
  await cleanUp(RULES)
  await admin('restore', { target: 'g:a:1' })
  await admin('promote', { artifact: 'g:a:1', from: 'r', to: 'staging' })
  await deployProjects({ 'g:a:3': {} }, 'staging')
  expect(await cleanUp(RULES, { of: 'staging' })).toEqual(['1'])
})

test('builds restored by name stay, with what they need', async () => {
  const { admin, put, runCleanup } = await open()
  async function build(number) {
    const pom = pomOf('g:b:1-SNAPSHOT', { packaging: 'pom', dependencies: [`g:a:${number}`] })
    await put(`g/b/1-SNAPSHOT/b-1-20230101.00000${number}-${number}.pom`, pom)
  }
  for (const number of [1, 2]) await build(number)
  await runCleanup({ snapshotBuildsMax: 1 })
  await admin('restore', { target: 'g:b:1-SNAPSHOT' })
  await build(3)
  expect(unwrap(await runCleanup({ ...RULES, snapshotBuildsMax: 1 }))).toMatchObject({
    listed: [{ artifact: 'g:a:2' }],
    surplus: { builds: 1 },
    needed: [{ artifact: 'g:a:1' }, { artifact: 'g:b:1-20230101.000001-1' }],
  })
})

test('an sbt plugin restored by name stays too', async () => {
  const { admin, put, runCleanup } = await openLifecycle()
  for (const version of [1, 2]) {
    for (const extension of ['jar', 'pom']) {
      await put(`g/tool_2.12_1.0/${version}/tool-${version}.${extension}`, '<project/>')
    }
  }
  await admin('delete', { target: 'g:tool_2.12_1.0:1' })
  await admin('restore', { target: 'g:tool_2.12_1.0:1' })
  expect(unwrap(await runCleanup(RULES))).toMatchObject({ versions: 0, neededVersions: 1 })
})
