import { hash } from 'node:crypto'
import { expect, test } from 'vitest'
import { POM_BYTES_MAX } from '../../../../src/base/pom-limit.ts'
import { pomOf, profilesOf } from '../../dependencies/poms.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

const RULES = { keepVersions: 1 }
const APP = 'g/app/1/app-1'
const NEEDS = { dependencies: ['g:lib:2'] }

const namesOf = (listed) => listed.map(({ artifact }) => artifact).sort()
const pomWith = (xml) => pomOf('g:app:1', { ...NEEDS, xml })

/** Has three versions of `g:lib`, which needs `g:base`, and two of two unrelated artifacts. */
async function open() {
  const core = await openLifecycle()
  for (const v of [1, 2, 3]) {
    await core.deployProjects({ [`g:lib:${v}`]: { dependencies: ['g:base:1'] } })
  }
  for (const name of ['g:base', 'g:lib-extra', 'other.org:tool']) {
    await core.deployProjects({ [`${name}:1`]: {}, [`${name}:2`]: {} })
  }
  const preview = async () => unwrap(await core.runCleanup(RULES, { isDryRun: true }))
  return { ...core, preview }
}

const UNRELATED = ['g:lib-extra:1', 'other.org:tool:1']

test.each([
  ['a control character', pomWith('<description>\u001b[0m\0\ufffe</description>')],
  ['attributes without a space', pomWith('<name a="1"b="2">x</name>')],
  ['a byte order mark', `\ufeff<?xml version="1.0" encoding="ISO-8859-1"?>${pomWith('')}`],
  [
    'another root',
    pomWith('<modelVersion>4.0.0</modelVersion>').replace(/(<\/?)project/g, '$1model'),
  ],
  ['a deep configuration', pomWith(`<build>${'<x>'.repeat(150)}${'</x>'.repeat(150)}</build>`)],
])('reads a POM with %s, as Maven does', async (_, pom) => {
  const { put, preview } = await open()
  await put(`${APP}.pom`, pom)
  const { listed, unreadable } = await preview()
  expect([namesOf(listed), unreadable]).toEqual([['g:lib:1', ...UNRELATED].sort(), []])
})

test('reads 105 profiles over a BOM of 10,000 entries', async () => {
  const { deployProjects, preview } = await open()
  const managed = Array.from({ length: 10_000 }, (_, at) => `org.example.library:part-${at}:1.0`)
  const profiles = Array.from({ length: 105 }, (_, at) => [
    '<jdk>8</jdk>',
    at === 104 ? NEEDS : { properties: { at } },
  ])
  await deployProjects({
    'g:bom:1': { packaging: 'pom', managed },
    'g:app:1': { imports: ['g:bom:1'], xml: profilesOf(...profiles) },
  })
  const { listed, unreadable } = await preview()
  expect([namesOf(listed), unreadable]).toEqual([['g:lib:1', ...UNRELATED].sort(), []])
})

test.each([
  ['malformed POM', '.pom', pomWith('<name>R & D</name>')],
  ['malformed plugin', '.pom', pomWith('<build><plugins>R & D</plugins></build>')],
  ['large POM', '.pom', pomWith(' '.repeat(POM_BYTES_MAX))],
  ['malformed module file', '.module', '{"variants": [{"module": "lib"'],
])('keeps and names what a %s may need, with their needs', async (_, ending, body) => {
  const { put, preview } = await open()
  await put(APP + ending, body)
  for (const run of ['first run', 'second run']) {
    const { listed, unreadable, warnings } = await preview()
    expect([namesOf(listed), namesOf(unreadable)], run).toEqual([UNRELATED, ['g:app:1']])
    expect(warnings).toEqual([expect.stringContaining('every artifact that g:app:1 may need')])
  }
})

test('keeps the builds of an artifact that an unreadable POM mentions', async () => {
  const { put, runCleanup } = await openLifecycle()
  for (const name of ['lib', 'tool']) {
    for (const build of [1, 2]) {
      const pom = pomOf(`g:${name}:1-SNAPSHOT`, { packaging: 'pom' })
      await put(`g/${name}/1-SNAPSHOT/${name}-1-20230101.00000${build}-${build}.pom`, pom)
    }
  }
  await put(`${APP}.pom`, pomWith('<name>R & D</name>'))
  const { surplus } = unwrap(await runCleanup({ snapshotBuildsMax: 1 }))
  expect(namesOf(surplus.listed)).toEqual(['g:tool:1-SNAPSHOT'])
})

test("keeps a POM's organisation if the file cannot even be searched", async () => {
  const { put, preview, deployProjects } = await open()
  await put('other/org/app/1/app-1.pom', pomWith(' '.repeat(8 * POM_BYTES_MAX)))
  await deployProjects({ 'g:app:1': NEEDS })
  expect(namesOf((await preview()).listed)).toEqual(['g:lib-extra:1', 'g:lib:1'])
})

test('a missing parent keeps a dependency whose group it defines, and is not unreadable', async () => {
  const { deployProjects, preview } = await open()
  await deployProjects({ 'g:app:1': { parent: 'x:parent:1', dependencies: [`\${group}:lib:2`] } })
  const { listed, unreadable } = await preview()
  expect([namesOf(listed), unreadable]).toEqual([UNRELATED, []])
})

test.each(['.jar', '.pom', '-sources.jar'])(
  'a release with a quarantined %s does not displace the last good one',
  async (ending) => {
    const { deploy, put, cleanUp, versions } = await openLifecycle()
    for (const version of [1, 2]) await deploy(`g:a:${version}`)
    for (const each of ['.jar', '-sources.jar', '.pom']) {
      await put(`g/a/3/a-3${each}`, '<project/>')
      if (each === ending) await put(`g/a/3/a-3${each}.sha1`, hash('sha1', 'other'))
    }
    expect(await cleanUp(RULES)).toEqual(['1'])
    expect(await versions('g:a')).toEqual(['2'])
  },
)
