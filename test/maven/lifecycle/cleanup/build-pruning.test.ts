import { expect, onTestFinished, test } from 'vitest'
import { ok } from '../../../../src/base/result.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'
import { indexOf, pruningOf } from '../../pruning-fixture.ts'

const DIRECTORY = 'g/lib/1-SNAPSHOT'
const versionOf = (build) => `1-20240101.00000${build}-${build}`
const nameOf = (build) => `g:lib:${versionOf(build)}`
const dependencyOn = (build) =>
  `<dependencies><dependency><groupId>g</groupId><artifactId>lib</artifactId><version>${versionOf(build)}</version></dependency></dependencies>`

async function open() {
  const core = await openLifecycle({ snapshotBuildsMax: 2 })
  const index = indexOf(core)
  index.open()
  onTestFinished(() => index.close())
  async function build(numbers, endings = ['.jar', '.pom']) {
    for (const number of numbers) {
      for (const ending of endings) {
        await core.put(`${DIRECTORY}/lib-${versionOf(number)}${ending}`, '<project/>')
      }
      const snapshot = `<timestamp>20240101.00000${number}</timestamp><buildNumber>${number}</buildNumber>`
      const metadata = `<metadata><versioning><snapshot>${snapshot}</snapshot></versioning></metadata>`
      await core.put(`${DIRECTORY}/maven-metadata.xml`, metadata)
    }
  }
  async function stored() {
    const { files } = unwrap(await core.facts.of('r', 'g/lib'))
    return [...new Set(files.map(({ fileVersion }) => Number(fileVersion.at(-1))))].sort()
  }
  return { core, index, build, stored }
}

test('keeps builds that run, or that a release has named just before', async () => {
  const { core, index, build, stored } = await open()
  await expect.poll(() => index.isComplete()).toBe(true)
  await build([1, 2, 3, 4, 5])
  await core.deployProjects({ 'g:app:1': { dependencies: [nameOf(1)] } }, 'staging')
  await pruningOf(core, { index, inUse: [nameOf(3)] }).finish()
  expect(await stored()).toEqual([1, 3, 4, 5])

  await core.admin('delete', { target: 'g:app:1' })
  await build([6])
  await pruningOf(core, { index }).finish()
  expect(await stored()).toEqual([5, 6])
})

test('keeps the files that a named build inherits', async () => {
  const { core, index, build, stored } = await open()
  await build([1, 2])
  await build([3], ['-linux.jar'])
  await build([4, 5])
  await core.deployProjects({ 'g:app:1': { dependencies: [nameOf(3)] } })
  await pruningOf(core, { index }).finish()
  expect(await stored()).toEqual([2, 3, 4, 5])
})

test('deletes nothing while the index is being rebuilt', async () => {
  const { core, build, stored } = await open()
  await build([1, 2, 3])
  const { promise: resumed, resolve: resume } = Promise.withResolvers()
  const index = indexOf(core, { pause: () => resumed })
  const pruning = pruningOf(core, { index })
  expect(await pruning.runOnce()).toEqual(ok('unfinished'))
  expect(await stored()).toEqual([1, 2, 3])
  resume()
  await pruning.finish()
  expect(await stored()).toEqual([2, 3])
})

test('the preview warns of an unprotected build before it exceeds the limit', async () => {
  const { core, index, build } = await open()
  await build([1, 2])
  const ids = '<groupId>g</groupId><artifactId>bom</artifactId><version>1</version>'
  const managed = `<dependencyManagement>${dependencyOn(1)}</dependencyManagement>`
  await core.deploy('g:bom:1', { pom: `${ids}<packaging>pom</packaging>${managed}` })
  await expect.poll(() => index.isComplete()).toBe(true)
  const { warnings } = unwrap(await core.runCleanup({}, { isDryRun: true }))
  expect(warnings).toEqual([expect.stringContaining(`no dependent for them: ${nameOf(1)}.`)])
})

test('the preview names the needed builds that a deploy would delete', async () => {
  const { core, index, build } = await open()
  await build([1, 2, 3, 4])
  const ids = '<groupId>g</groupId><artifactId>app</artifactId><version>1</version>'
  await core.deploy('g:app:1', { pom: ids + dependencyOn(1) })
  const managed = `<dependencyManagement>${dependencyOn(2)}</dependencyManagement>`
  await core.deploy('g:bom:1', {
    pom: `${ids.replace('app', 'bom')}<packaging>pom</packaging>${managed}`,
  })
  await expect.poll(() => index.isComplete()).toBe(true)
  const { needed, warnings } = unwrap(await core.runCleanup({}, { isDryRun: true }))
  expect(needed.map(({ artifact }) => artifact)).toEqual([nameOf(1), nameOf(2)])
  expect(warnings).toEqual([expect.stringContaining(`no dependent for them: ${nameOf(2)}.`)])
})
