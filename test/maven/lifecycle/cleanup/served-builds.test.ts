/** A cleanup keeps the dependencies of the SNAPSHOT build that downloads resolve to. */
import { expect, test } from 'vitest'
import { pomOf } from '../../dependencies/poms.ts'
import { openLifecycle } from '../../lifecycle-fixture.ts'

const DIRECTORY = 'g/lib/1-SNAPSHOT'
const [FIRST, SECOND, THIRD] = [1, 2, 3].map((number) => `1-20230101.00000${number}-${number}`)

const needing = (version) => ({ dependencies: [`g:core:${version}`] })

async function openWorld() {
  const opened = await openLifecycle()
  const { put, get, cleanUp, deployProjects } = opened
  await deployProjects({ 'g:core:1': {}, 'g:core:2': {}, 'g:core:3': {} })
  return {
    ...opened,
    async upload(build, project, endings = ['.pom', '.jar']) {
      for (const ending of endings) {
        const body = ending === '.pom' ? pomOf('g:lib:1-SNAPSHOT', project) : build
        expect(await put(`${DIRECTORY}/lib-${build}${ending}`, body)).toBe('created')
      }
    },
    finish(build) {
      const [, timestamp, number] = build.split('-')
      const snapshot = `<snapshot><timestamp>${timestamp}</timestamp><buildNumber>${number}</buildNumber></snapshot>`
      const metadata = `<metadata><versioning>${snapshot}</versioning></metadata>`
      return put(`${DIRECTORY}/maven-metadata.xml`, metadata)
    },
    async expectServed(project, version = '1-SNAPSHOT') {
      expect(await get(`${DIRECTORY}/lib-${version}.pom`)).toBe(pomOf('g:lib:1-SNAPSHOT', project))
    },
    removable: () => cleanUp({ keepVersions: 1 }, { isDryRun: true }),
  }
}

test('keeps the dependencies of a blocked build and of its substitute', async () => {
  const { upload, block, expectServed, removable } = await openWorld()
  await upload(FIRST, needing(1))
  await upload(SECOND, needing(2))
  expect(await removable()).toEqual(['1'])
  block(`g:lib:${SECOND}`)
  await expectServed(needing(1))
  expect(await removable()).toEqual([])
  block()
  expect(await removable()).toEqual(['1'])
})

test('reads the POM of an interrupted deploy only once the deploy has finished', async () => {
  const { upload, finish, expectServed, removable } = await openWorld()
  await upload(FIRST, needing(1))
  await upload(SECOND, needing(2), ['.pom'])
  await expectServed(needing(1))
  expect(await removable()).toEqual(['2'])
  await finish(SECOND)
  await expectServed(needing(2))
  expect(await removable()).toEqual(['1'])
})

test("orders builds by arrival if a client's clock is ahead", async () => {
  const { upload, pass, expectServed, removable } = await openWorld()
  await upload('1-20990101.000000-1', needing(1))
  pass(5)
  await upload('1-20980101.000000-2', needing(2))
  await expectServed(needing(2))
  expect(await removable()).toEqual(['1'])
})

test('takes properties from the build of a parent that is named by its timestamp', async () => {
  const { upload, deployProjects, removable } = await openWorld()
  await upload(FIRST, { packaging: 'pom', properties: { v: '1' } }, ['.pom'])
  await upload(SECOND, { packaging: 'pom', properties: { v: '2' } }, ['.pom'])
  await deployProjects({ 'g:app:1': { parent: `g:lib:${FIRST}`, ...needing(`\${v}`) } })
  for (const run of ['parsed', 'cached']) expect(await removable(), run).toEqual(['2'])
})

test('reads the inherited POM of a build that only adds a classifier', async () => {
  const { upload, finish, deployProjects, expectServed, removable } = await openWorld()
  await upload(FIRST, needing(1))
  await upload(SECOND, {}, ['-linux.jar'])
  await finish(SECOND)
  await upload(THIRD, needing(3))
  await deployProjects({ 'g:app:1': { dependencies: [`g:lib:${SECOND}`] } })
  await expectServed(needing(1), SECOND)
  expect(await removable()).toEqual(['2'])
})
