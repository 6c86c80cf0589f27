import { hash } from 'node:crypto'
import { describe, expect, test } from 'vitest'
import { parseLayout } from '../../../../src/maven/model/layout.ts'
import { openLifecycle, unwrap } from '../../lifecycle-fixture.ts'

/** The main file, the POM or descriptor, and an attachment of a release in each layout. */
const LAYOUTS = {
  Maven: ['g/a/1.0/a-1.0.jar', 'g/a/1.0/a-1.0.pom', 'g/a/1.0/a-1.0-sources.jar'],
  'an sbt plugin': ['.jar', '.pom', '-sources.jar'].map((end) => `g/a_2.12_1.0/1.0/a-1.0${end}`),
  Ivy: ['jars/a.jar', 'ivys/ivy.xml', 'srcs/a-sources.jar'].map((name) => `c.g/a/1.0/${name}`),
  'an sbt plugin in Ivy': ['jars/a.jar', 'ivys/ivy.xml', 'docs/a-javadoc.jar'].map(
    (name) => `c.g/a/scala_2.12/sbt_1.0/1.0/${name}`,
  ),
  "Gradle's Ivy": ['a-1.0.jar', 'ivy-1.0.xml', 'a-1.0-sources.jar'].map((it) => `c.g/a/1.0/${it}`),
  "Gradle's Ivy with a plain organisation": ['a-1.0.jar', 'ivy-1.0.xml', 'a-1.0-sources.jar'].map(
    (name) => `g/a/1.0/${name}`,
  ),
}

const [JAR, POM, SOURCES] = LAYOUTS.Maven

/** A repository to which `ci` has sent these files, and from which `ci` downloads. */
async function openWith(paths: readonly string[], body = 'first') {
  const core = await openLifecycle()
  for (const path of paths) await core.put(path, body)
  const use = { principal: { name: 'ci' }, isDownload: true }
  const download = (path) => core.reader.file(core.repository, parseLayout(path), use)
  const trashed = async () => unwrap(await core.trash.list(() => true, 100)).latest
  return { ...core, download, trashed }
}

describe.each(Object.entries(LAYOUTS))('a release in the layout of %s', (_, paths) => {
  const [main, descriptor, attachment] = paths

  test.each(paths)('never changes after its publisher has downloaded %s', async (used) => {
    const { put, get, download } = await openWith(paths)
    await download(used)
    for (const path of paths) {
      expect(await put(`${path}.sha1`, hash('sha1', 'other'))).toBe('mismatch')
      expect(await put(path, 'other')).toBe('exists')
      expect(await put(path, 'first')).toBe('unchanged')
      expect(await get(path)).toBe('first')
    }
  })

  test('never changes an hour after its last file', async () => {
    const { put, pass } = await openWith(paths)
    pass(61)
    for (const path of paths) expect(await put(path, 'other')).toBe('exists')
  })

  test('keeps only the downloaded file while its main file is missing', async () => {
    const { put, download } = await openWith([descriptor, attachment])
    await download(descriptor)
    expect(await put(descriptor, 'other')).toBe('exists')
    expect(await put(descriptor, 'first')).toBe('unchanged')
    expect(await put(main, 'other')).toBe('created')
    expect(await put(attachment, 'other')).toBe('replaced')
    await download(descriptor)
    expect(await put(main, 'third')).toBe('exists')
  })

  test('takes a further file and a signature after a download', async () => {
    const { put, download } = await openWith([main, descriptor])
    await download(main)
    for (const path of [attachment, `${main}.asc`]) {
      expect(await put(path, 'late')).toBe('created')
      expect(await put(path, 'later')).toBe('exists')
    }
  })

  test('puts what a repeated deploy replaces into the trash', async () => {
    const { put, trashed } = await openWith(paths)
    for (const path of paths) expect(await put(path, 'rebuilt')).toBe('replaced')
    expect(await put(main, 'rebuilt')).toBe('unchanged')
    expect((await trashed()).map(({ path }) => path).sort()).toEqual(paths.toSorted())
  })
})

test.each([
  ['a raw file', 'tools/setup.sh', []],
  ['a raw file in a numbered folder', 'my.tools/cli/1.0/cli-1.0.zip', []],
  ['a site', 'sites/app/1.0/docs/app.zip', ['sites/app/1.0/index.html']],
  ["the site of Ivy's release", 'c.g/a/1.0/docs/index.html', LAYOUTS.Ivy],
  ["Ivy's SNAPSHOT", 'c.g/a/1.0-SNAPSHOT/jars/a.jar', ['c.g/a/1.0-SNAPSHOT/ivys/ivy.xml']],
])('%s stays replaceable, and fills no trash', async (_, path, others) => {
  const { put, download, pass, trashed, deployer, repository } = await openWith([path, ...others])
  for (const each of [path, ...others]) await download(each)
  await deployer.seal({ repository, path }, hash('sha256', 'first'))
  pass(61)
  expect(await put(path, 'other')).toBe('replaced')
  expect(await trashed()).toEqual([])
})

test('a wrong checksum still hides a file that is added to a used release', async () => {
  const { put, get, download, pass } = await openWith([JAR, POM])
  await download(JAR)
  pass(1)
  await put(SOURCES, 'damaged')
  await put(`${SOURCES}.sha1`, hash('sha1', 'intact'))
  expect(await get(SOURCES)).toBe('not-found')
  expect(await put(SOURCES, 'intact')).toBe('replaced')
})

test('a download that loses the race with a replacement serves nothing', async () => {
  const { put, download, store, get } = await openWith([JAR, POM])
  const changeFile = store.changeFile.bind(store)
  store.changeFile = async (...change) => {
    store.changeFile = changeFile
    await put(JAR, 'rebuilt')
    return changeFile(...change)
  }
  expect((await download(JAR)).error.kind).toBe('unavailable')
  expect(await get(JAR)).toBe('rebuilt')
})

test('a replacement that is refused leaves nothing in the trash', async () => {
  const { put, trashed, block } = await openWith([JAR])
  block(`sha256:${hash('sha256', 'other')}`)
  expect(await put(JAR, 'other')).toBe('blocked')
  expect(await trashed()).toEqual([])
})

test.each([10, 100_000])('a replaced file of %i bytes can be restored', async (sizeBytes) => {
  const first = 'a'.repeat(sizeBytes)
  const { put, get, purge, admin } = await openWith([JAR], first)
  await put(JAR, 'rebuilt')
  await purge(JAR)
  await admin('restore', { target: JAR })
  expect(await get(JAR)).toBe(first)
})
