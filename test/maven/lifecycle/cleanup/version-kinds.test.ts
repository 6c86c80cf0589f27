import { expect, test } from 'vitest'
import { isFinalRelease } from '../../../../src/maven/model/version.ts'
import { BUILT_IN } from '../../../../src/maven/repositories/repository.ts'
import { checkAdded } from '../../../../src/maven/repositories/settings.ts'
import { DAY_MINUTES, openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

async function open(...versions: string[]) {
  const core = await openLifecycle()
  for (const version of versions) await core.deploy(`g:a:${version}`)
  const preview = async (rules) => unwrap(await core.runCleanup(rules, { isDryRun: true }))
  const reasons = async (rules) =>
    Object.fromEntries((await preview(rules)).kept.map((it) => [it.artifact.slice(4), it.reason]))
  return { ...core, preview, reasons }
}

test('unknown qualifiers and commit hashes are final, and builds of branches are not', () => {
  const finals = ['33.0-jre', '5.3.RELEASE', '6.1.Final', '1-sp2', '1.0-a1b2c3d', '12.vb_a1b2c3d4']
  const others = ['2-rc1', '2.0.M3', '2b1', '2.2-pr14.1', '2-rc+5', '2-develop.3', '2-SNAPSHOT']
  expect([...finals, ...others, '2-rc1-a1b2c3d'].filter(isFinalRelease)).toEqual(finals)
})

test('pre-releases do not push out final releases, and the preview says why each stays', async () => {
  const { cleanUp, reasons } = await open('1', '2', '3-jre', '4-pr1', '4-pr2', '4-pr3')
  expect(await reasons({ keepVersions: 2 })).toEqual({
    2: 'among the 2 newest final releases',
    '3-jre': 'the newest final release',
    '4-pr2': 'among the 2 newest pre-releases',
    '4-pr3': 'the newest pre-release',
  })
  expect(await cleanUp({ keepVersions: 2 })).toEqual(['1', '4-pr1'])
})

test('keeps all final releases, and other builds for 30 days', async () => {
  const { cleanUp, deploy, pass, reasons } = await open('1-rc1', '1', '2-rc1', '2')
  pass(31 * DAY_MINUTES)
  await deploy('g:a:2-rc2')
  const rules = { keepFinalReleases: true, keepAge: '30d' }
  expect(await reasons(rules)).toMatchObject({
    1: 'a final release',
    '2-rc2': 'deployed within 30d',
  })
  expect(await cleanUp(rules)).toEqual(['1-rc1', '2-rc1'])
})

test('a pattern exempts versions and what they need, and is reported if it matches none', async () => {
  const { deployProjects, preview } = await open('1', '2-lts', '3', '4')
  await deployProjects({ 'g:b:1': { dependencies: ['g:a:3'] }, 'g:b:2': {} })
  const keepMatching = ['*-lts', 'g:b:1', '*-stl']
  expect(await preview({ keepVersions: 1, keepMatching })).toMatchObject({
    listed: [{ artifact: 'g:a:1' }],
    needed: [{ artifact: 'g:a:3' }],
    kept: expect.arrayContaining([{ artifact: 'g:a:2-lts', reason: 'matches *-lts' }]),
    warnings: ['keep-matching *-stl matches nothing yet.'],
  })
})

test('the grace period of a SNAPSHOT begins with its release', async () => {
  const { cleanUp, deploy, pass, reasons } = await open('1-SNAPSHOT', '2-SNAPSHOT')
  const rules = { dropReleasedSnapshots: true, releasedSnapshotGrace: '7d' }
  pass(30 * DAY_MINUTES)
  await deploy('g:a:1')
  pass(6 * DAY_MINUTES)
  expect(await reasons(rules)).toMatchObject({ '1-SNAPSHOT': 'released within 7d' })
  pass(DAY_MINUTES + 1)
  expect(await cleanUp(rules)).toEqual(['1-SNAPSHOT'])
})

test.each([
  [{ keepFinalReleases: true }, 'without a rule'],
  [{ keepMatching: ['*-lts'] }, 'without a rule'],
  [{ keepAge: '1d', releasedSnapshotGrace: '7d' }, 'without drop-released-snapshots'],
  [{ versions: 'release', snapshotBuildsMax: 3 }, 'does not accept'],
  [{ versions: 'snapshot', keepAge: '1d', keepFinalReleases: true }, 'does not accept'],
  [{ raw: true, keepAge: '1d' }, 'keep-files-age'],
  [{ quota: 0 }, 'set read-only'],
])('refuses %j when it is new, but not when it was stored before', (rules, advice) => {
  const settings = { type: 'hosted', versions: 'any', ...rules }
  expect(checkAdded('a', settings, BUILT_IN).error.detail).toContain(advice)
  expect(checkAdded('a', { ...settings, adminOnly: true }, { a: settings }).ok).toBe(true)
})

test.each(['.*-lts', '^1', '[1,2)', '1|2', 'g:1'])('refuses the pattern %s', (pattern) => {
  const settings = { type: 'hosted', versions: 'any', keepAge: '1d', keepMatching: [pattern] }
  expect(checkAdded('a', settings, BUILT_IN).error.detail).toContain('* stands for any text')
})
