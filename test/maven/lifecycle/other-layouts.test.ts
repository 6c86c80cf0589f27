import { expect, test } from 'vitest'
import { parseLayout } from '../../../src/maven/model/layout.ts'
import { pomOf } from '../dependencies/poms.ts'
import { DAY_MINUTES, openLifecycle } from '../lifecycle-fixture.ts'

const pluginFile = (name, version, extension) =>
  `g/${name}_2.12_1.0/${version}/${name}-${version}.${extension}`

async function deployPlugin({ put }, name, version, dependencies = []) {
  await put(pluginFile(name, version, 'jar'), 'jar')
  await put(pluginFile(name, version, 'pom'), pomOf(`g:${name}:${version}`, { dependencies }))
}

test.each([
  ['com.acme:lib:1.0', 'com/acme/lib/1.0/docs/2/page.html', 'blocked'],
  ['com.acme:lib:1.0', 'com.acme/lib/1.0/jars/lib.jar', 'blocked'],
  ['com.acme:lib:Final', 'com/acme/lib/Final/jars/lib.jar', 'blocked'],
  ['com.acme:lib', 'com/acme/lib/other/1.0/dist.zip', 'served'],
])('with a block on %s, %s is %s', async (target, path, outcome) => {
  const { put, get, block } = await openLifecycle()
  await put(path, 'served')
  block(target)
  expect(await get(path)).toBe(outcome)
})

test('a delete by coordinates takes a version in the layout of Ivy, and no group below it', async () => {
  const { put, get, admin } = await openLifecycle()
  const paths = ['g/lib/1.0/jars/lib.jar', 'g/lib/1.0/ivys/ivy.xml', 'g/lib/other/1.0/jars/a.jar']
  for (const path of paths) await put(path, 'kept')
  expect(await admin('delete', { target: 'g:lib', dryRun: true })).toMatchObject({ files: 2 })
  expect(await admin('delete', { target: 'g:lib' })).toMatchObject({ files: 2 })
  expect(await get(paths[2])).toBe('kept')
  expect(await admin('restore', { target: 'g:lib:1.0' })).toMatchObject({ files: 2 })
})

test('a file of a complete release takes only the same bytes again, whatever its name', async () => {
  const { put, deploy } = await openLifecycle()
  await put('g/a/1/dist.zip', 'first')
  expect(await put('g/a/1/dist.zip', 'second')).toBe('replaced')
  await deploy('g:a:1')
  expect(await put('g/a/1/dist.zip', 'second')).toBe('unchanged')
  expect(await put('g/a/1/dist.zip', 'thirds')).toBe('exists')
})

test('a clean-up leaves numbered directories, and versions whose needs only Ivy knows', async () => {
  const { put, cleanUp, pass } = await openLifecycle()
  for (const number of [1, 2]) {
    await put(`site/reports/${number}/index.html`, 'page')
    await put(`g/lib/${number}/jars/lib.jar`, 'jar')
  }
  pass(DAY_MINUTES)
  expect(await cleanUp({ keepVersions: 1 })).toEqual([])
})

test('a clean-up keeps the sbt plugins that are downloaded, or that another plugin needs', async () => {
  const opened = await openLifecycle()
  for (const version of [1, 2, 3, 4]) await deployPlugin(opened, 'base', version)
  await deployPlugin(opened, 'user', 1, ['g:base:1'])
  await opened.flushDownloads()
  opened.pass(10 * DAY_MINUTES)
  const use = { principal: { name: 'bob' }, isDownload: true }
  await opened.reader.file(
    opened.repositories.find('r').value,
    parseLayout(pluginFile('base', 2, 'jar')),
    use,
  )
  expect(await opened.cleanUp({ keepUsed: '7d' })).toEqual(['3'])
})
